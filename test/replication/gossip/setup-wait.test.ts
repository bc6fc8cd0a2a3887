import { spawnSync } from 'node:child_process';
import { describe, expect, it } from '@jest/globals';
import { startNode } from 'maelstate/testing';
import broadcast from '../../../machines/broadcast/broadcast.ts';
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

describe('a gossip follower that gets topology', () => {
  const topology = { type: 'topology', topology: {}, msg_id: 1 };
  const read = { type: 'read', msg_id: 2 };

  async function start(nodeIds = ['n1', 'n0']) {
    const node = startNode(broadcast, { nodeIds });
    await node.tell(topology, 'c9');
    const listReplies = () => node.sent.filter(({ dest }) => dest === 'c9').map((m) => m.body.type);
    return { node, listReplies };
  }

  it('replies when its link has synchronized', async () => {
    const { node, listReplies } = await start();
    await node.pass(200);
    expect(listReplies()).toEqual([]);
    const ack = node.sent[0]!.body.seq;
    await node.tell({ type: 'gossip', seq: 1, ack, has: {}, ask: true, follows: false });
    expect(listReplies()).toEqual(['topology_ok']);
  });

  it('replies after a second if its hub is silent', async () => {
    const { node, listReplies } = await start();
    await node.pass(999);
    expect(listReplies()).toEqual([]);
    await node.pass(1);
    expect(listReplies()).toEqual(['topology_ok']);
  });

  it('replies once and in order if another request arrives', async () => {
    const { node, listReplies } = await start();
    await node.tell(read, 'c9');
    expect(listReplies()).toEqual(['topology_ok', 'read_ok']);
    await node.pass(2000);
    expect(listReplies()).toEqual(['topology_ok', 'read_ok']);
  });

  it('replies at once if it is the hub', async () => {
    expect((await start(['n0', 'n1'])).listReplies()).toEqual(['topology_ok']);
  });

  it('replies before it exits at the end of stdin', () => {
    const init = { type: 'init', msg_id: 0, node_id: 'n1', node_ids: ['n0', 'n1'] };
    const input = [init, topology].map((body) => JSON.stringify({ src: 'c9', dest: 'n1', body }));
    const { stdout, stderr } = spawnSync('bin/broadcast', { input: input.join('\n') });
    expect(String(stdout)).toContain('topology_ok');
    expect(String(stderr)).toBe('');
  });
});
