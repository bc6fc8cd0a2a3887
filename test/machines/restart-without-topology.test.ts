import { expect, it } from '@jest/globals';
import { startNode } from 'maelstate/testing';
import broadcast from '../../machines/broadcast/broadcast.ts';
import deltaGossip from '../../machines/delta-gossip/delta-gossip.ts';
import ackedBroadcast from '../../machines/how-to/acked-broadcast.ts';
import simpleGossip from '../../machines/simple-gossip/simple-gossip.ts';

const examples = [
  { name: 'simple-gossip', machine: simpleGossip },
  { name: 'delta-gossip', machine: deltaGossip },
  { name: 'acked-broadcast', machine: ackedBroadcast },
  { name: 'broadcast', machine: broadcast },
];
const topology = { n0: ['n1'], n1: ['n0', 'n2'], n2: ['n1'] };
const ids = Object.keys(topology);

// The harness resends `topology` after a restart and Maelstrom doesn't, so the test routes messages.
it.each(examples)(
  '$name spreads new values after a restart with only init',
  async ({ machine }) => {
    const nodes = ids.map((id) => startNode(machine, { nodeIds: [...new Set([id, ...ids])] }));
    let count = 0;
    async function expectNewValuesToSpread() {
      const values = nodes.map(() => count++);
      for (const [index, node] of nodes.entries())
        await node.ask({ type: 'broadcast', message: values[index]! });
      for (let round = 0; round < 30; round++) {
        for (const node of nodes) await node.pass(100);
        for (const { src, dest, body } of nodes.flatMap(({ sent }) => sent.splice(0)))
          await nodes[ids.indexOf(dest)]!.tell(body, src);
      }
      for (const node of nodes)
        expect((await node.ask({ type: 'read' })).messages).toEqual(expect.arrayContaining(values));
    }

    for (const node of nodes) await node.ask({ type: 'topology', topology });
    await expectNewValuesToSpread();
    for (const node of nodes) {
      await node.restart();
      await expectNewValuesToSpread();
    }
  },
);
