import { expect, test } from '@jest/globals';
import { RpcError } from 'maelstate';
import { LocalRequests } from '../../src/service/local-requests.ts';

function startingNode() {
  const node = { isAtWork: false };
  const requests = new LocalRequests('n0', (_, hear) => {
    if (!node.isAtWork) throw new RpcError('temporarily-unavailable', 'not at work yet');
    hear({ type: 'read_ok' });
  });
  return { node, requests };
}

test('a request that comes while its node starts is answered once that is at work', async () => {
  const { node, requests } = startingNode();
  const reply = requests.ask({ type: 'read' });
  node.isAtWork = true;
  requests.open();
  expect(await reply).toEqual({ type: 'read_ok' });
});

test('a request is refused if its node does not start', async () => {
  await expect(startingNode().requests.ask({ type: 'read' })).rejects.toThrow('not at work yet');
});
