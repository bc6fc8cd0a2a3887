// A model test. `xstate/graph` finds every state of a model that shares no code with the node, and
// each test replays one path on the node.
import { expect, it } from '@jest/globals';
import { startNode } from 'maelstate/testing';
import { fromTransition } from 'xstate';
import { getShortestPaths } from 'xstate/graph';
import machine from '../../../machines/how-to/acked-broadcast.ts';

const RETRY_INTERVAL_MS = 1100;
const neighbors = ['n1', 'n2'];

const events = [
  { type: 'broadcast', peer: 'c1', message: 1 },
  { type: 'gossip', peer: 'n1', message: 1 },
  { type: 'gossip', peer: 'n2', message: 2 },
  { type: 'gossip_ok', peer: 'n1', message: 1 },
  { type: 'gossip_ok', peer: 'n2', message: 1 },
  { type: 'gossip_ok', peer: 'n1', message: 2 },
  { type: 'error', peer: 'n2', message: 1 },
];

const initial = { known: [] as number[], unacknowledged: [] as string[] };

function step(state: typeof initial, { type, peer, message }: (typeof events)[number]) {
  const { known, unacknowledged } = state;
  if (type === 'gossip_ok')
    return { known, unacknowledged: unacknowledged.filter((key) => key !== `${peer} ${message}`) };
  if (type === 'error' || known.includes(message)) return state;
  const added = neighbors.filter((id) => id !== peer).map((id) => `${id} ${message}`);
  return {
    known: [...known, message].toSorted(),
    unacknowledged: [...unacknowledged, ...added].toSorted(),
  };
}

const paths = getShortestPaths(fromTransition(step, initial), { events });
const testCases = paths.flatMap(({ steps }) =>
  events.map((last) => {
    const sequence = [...steps.slice(1).map(({ event }) => event), last];
    return { title: sequence.map((event) => Object.values(event).join(' ')).join(', '), sequence };
  }),
);

it.each(testCases)('acked-broadcast matches the model after $title', async ({ sequence }) => {
  const node = startNode(machine, { nodeIds: ['n0', 'n1', 'n2', 'n3'] });
  await node.ask({ type: 'topology', topology: { n0: neighbors } });
  for (const { type, peer, message } of sequence) {
    const sent = node.sent.findLast(({ dest, body }) => dest === peer && body.message === message);
    if (type === 'broadcast') await node.ask({ type, message });
    else if (type === 'gossip') await node.tell({ type, message, msg_id: 1 }, peer);
    else if (sent) await node.tell({ type, code: 11, in_reply_to: sent.body.msg_id! }, peer);
  }
  const { known, unacknowledged } = sequence.reduce(step, initial);

  const { messages } = await node.ask({ type: 'read' });
  expect((messages as number[]).toSorted()).toEqual(known);
  expect(node.sent.filter(({ body }) => body.type === 'gossip_ok')).toHaveLength(
    sequence.filter(({ type }) => type === 'gossip').length,
  );
  const sentBefore = node.sent.length;
  await node.pass(RETRY_INTERVAL_MS + 1);
  const retries = node.sent.slice(sentBefore).map(({ dest, body }) => `${dest} ${body.message}`);
  expect(retries.toSorted()).toEqual(unacknowledged);
  expect(Object.keys(Object(node.snapshot).children)).toHaveLength(unacknowledged.length);
});

it('the model of acked-broadcast has 15 states: 5 for value 1 times 3 for value 2', () => {
  expect(paths).toHaveLength(5 * 3);
});
