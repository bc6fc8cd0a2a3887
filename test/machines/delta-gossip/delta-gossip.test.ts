import assert from 'node:assert/strict';
import { it } from '@jest/globals';
import { startNode } from 'maelstate/testing';
import machine from '../../../machines/delta-gossip/delta-gossip.ts';

/** Starts a node that has one neighbor, `n1`, and one value to gossip. */
async function startWithNeighbor() {
  const node = startNode(machine);
  await node.ask({ type: 'topology', topology: { n0: ['n1'] } });
  await node.ask({ type: 'broadcast', message: 7 });
  return node;
}

it('resends a value until the neighbor acknowledges it', async () => {
  const node = await startWithNeighbor();
  await node.pass(300);
  const gossip = { src: 'n0', dest: 'n1', body: { type: 'gossip', known: [7], upTo: 1 } };
  assert.deepEqual(node.sent, [gossip, gossip, gossip]);
  await node.tell({ type: 'acknowledge', upTo: 1 }, 'n1');
  await node.pass(300);
  assert.equal(node.sent.length, 3);
});

it('sends only the values that were added since the last acknowledgment', async () => {
  const node = await startWithNeighbor();
  await node.tell({ type: 'acknowledge', upTo: 1 }, 'n1');
  await node.ask({ type: 'broadcast', message: 8 });
  await node.pass(100);
  assert.deepEqual(node.sent.at(-1)?.body, { type: 'gossip', known: [8], upTo: 2 });
});

it('ignores an acknowledgment that arrives after a newer one', async () => {
  const node = await startWithNeighbor();
  await node.ask({ type: 'broadcast', message: 8 });
  await node.tell({ type: 'acknowledge', upTo: 2 }, 'n1');
  await node.tell({ type: 'acknowledge', upTo: 1 }, 'n1');
  await node.pass(300);
  assert.deepEqual(node.sent, []);
});

it('acknowledges gossip and merges it without duplicates', async () => {
  const node = await startWithNeighbor();
  await node.tell({ type: 'gossip', known: [7, 9], upTo: 5 }, 'n1');
  assert.deepEqual(node.sent, [{ src: 'n0', dest: 'n1', body: { type: 'acknowledge', upTo: 5 } }]);
  assert.deepEqual((await node.ask({ type: 'read' })).messages, [7, 9]);
});
