import { expect, test } from '@jest/globals';
import { RpcError } from 'maelstate';
import { LocalRequests } from '../../src/service/common/local-requests.ts';

function createStartingNode() {
  const node = { isRunning: false };
  const requests = new LocalRequests('n0', (_, onReply) => {
    if (!node.isRunning) throw new RpcError('temporarily-unavailable', 'not running yet');
    onReply({ type: 'read_ok' });
  });
  return { node, requests };
}

test('a request that arrives during startup is answered once the node is running', async () => {
  const { node, requests } = createStartingNode();
  const reply = requests.ask({ type: 'read' });
  node.isRunning = true;
  requests.open();
  expect(await reply).toEqual({ type: 'read_ok' });
});

test('a request is rejected if the node never starts', async () => {
  await expect(createStartingNode().requests.ask({ type: 'read' })).rejects.toThrow(
    'not running yet',
  );
});

test('a timeout is reported in whole milliseconds', async () => {
  const requests = new LocalRequests('n0', () => {});
  requests.open();
  expect(await requests.ask({ type: 'read' }, undefined, 2.045)).toMatchObject({
    text: 'The node did not respond within 2 ms',
  });
});
