import { describe, expect, it } from '@jest/globals';
import { startNode } from 'maelstate/testing';
import gSet from '../../../machines/g-set/g-set.ts';

const listDestinations = ({ sent }: { sent: { dest: string }[] }) => [
  ...new Set(sent.splice(0).map(({ dest }) => dest)),
];

describe.each([
  { role: 'hub', id: 'n0', peer: 'n1', connectMs: 300 },
  { role: 'follower', id: 'n1', peer: 'n0', connectMs: 0 },
])('after init, a gossip $role', ({ id, peer, connectMs }) => {
  const start = () => startNode(gSet, { nodeIds: [id, peer], disk: 'keep' });

  it('is silent for 5 s if it receives nothing', async () => {
    const node = start();
    await node.pass(4999);
    expect(node.sent).toEqual([]);
    await node.pass(1 + connectMs);
    expect(listDestinations(node)).toEqual([peer]);
  });

  it("connects after a client's first request", async () => {
    const node = start();
    await node.pass(1000);
    await node.ask({ type: 'read' });
    await node.pass(connectMs);
    expect(listDestinations(node)).toEqual([peer]);
  });

  it("connects after a peer's first message", async () => {
    const node = start();
    await node.tell({ type: 'suspect' }, peer);
    await node.pass(connectMs);
    expect(listDestinations(node)).toEqual([peer]);
  });

  it("doesn't wait if it restarts with stored entries", async () => {
    const node = start();
    await node.ask({ type: 'add', element: 1 });
    node.sent.length = 0;
    await node.restart();
    await node.pass(connectMs);
    expect(listDestinations(node)).toEqual([peer]);
  });
});
