// A model-based test. `xstate/graph` generates event sequences that cover every state of the node,
// and each test checks that the node behaves like a simple model after one of those sequences.
import { expect, it } from '@jest/globals';
import { nodeInput, startNode } from 'maelstate/testing';
import type { EventFrom } from 'xstate';
import { getShortestPaths } from 'xstate/graph';
import machine from './simple-gossip.ts';

/** The node under test is `n0`. */
const nodeIds = ['n0', 'n1', 'n2', 'n3'];

/** A long list exposes bugs that truncate messages. It overlaps with `broadcast 2` below. */
const manyMessages = Array.from({ length: 60 }, (_, index) => 2 + index);

// 1. List the messages that the node can receive.
const bodies = {
  topology: { type: 'topology', topology: { n0: ['n1', 'n2'] } },
  'topology without n0': { type: 'topology', topology: { n1: ['n2'] } },
  'broadcast 1': { type: 'broadcast', message: 1 },
  'broadcast 2': { type: 'broadcast', message: 2 },
  gossip: { type: 'gossip', known: manyMessages },
};

type TestEvent = Extract<EventFrom<typeof machine>, { body: unknown }> & { label: string };

const events = Object.entries(bodies).map(
  ([label, body]) =>
    ({ label, type: body.type, src: 'c1', dest: 'n0', body: { ...body, msg_id: 1 } }) as TestEvent,
);

// 2. Write the model: the expected result of a sequence, computed without the node's code.
function runModel(sequence: TestEvent[]) {
  const messages = new Set<unknown>();
  let neighbors: string[] | undefined;
  for (const { body } of sequence) {
    if (body.type === 'topology') neighbors = body.topology['n0'];
    if (body.type === 'broadcast') messages.add(body.message);
    if (body.type === 'gossip') for (const message of body.known) messages.add(message);
  }
  neighbors ??= messages.size > 0 ? ['n1', 'n2', 'n3'] : [];
  return { messages: [...messages], neighbors };
}

// 3. Find the shortest path to every state. The limit stops the search if a bug makes it infinite.
const paths = getShortestPaths(machine, { input: nodeInput({ nodeIds }), events, limit: 5000 });

// Append every event to every path. Shortest paths never include an event that leaves the state
// unchanged, so without this step the tests would miss a node that ignores an event.
const testCases = paths.flatMap(({ steps }) => {
  const prefix = steps.slice(1).map(({ event }) => event as TestEvent); // Step 0 starts the machine.
  return events.map((event) => {
    const sequence = [...prefix, event];
    return { title: sequence.map(({ label }) => label).join(', '), sequence };
  });
});

// 4. Replay each sequence on a new node, and compare the node's output with the model.
it.each(testCases)('simple-gossip matches the model after $title', async ({ sequence }) => {
  const node = startNode(machine, { nodeIds });
  for (const { body } of sequence) {
    if (body.type === 'gossip') await node.tell(body);
    else await node.ask(body); // Throws if the node doesn't reply.
  }
  const { messages, neighbors } = runModel(sequence);

  expect(await node.ask({ type: 'read' })).toMatchObject({ messages });

  await node.pass(200); // Two rounds show that the timer restarts.
  const round = neighbors.map((dest) => ({
    src: 'n0',
    dest,
    body: { type: 'gossip', known: messages },
  }));
  expect(node.sent).toEqual([...round, ...round]);
});

it('simple-gossip reaches 27 states: 3 topologies times 9 message lists', () => {
  expect(paths).toHaveLength(3 * 9);
});
