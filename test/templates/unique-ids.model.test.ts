// A model-based test. `xstate/graph` generates event sequences that cover every state of a simple
// model, and each test checks that the node behaves like the model during one of those sequences.
import { expect, it } from '@jest/globals';
import { startNode } from 'maelstate/testing';
import { fromTransition } from 'xstate';
import { getShortestPaths } from 'xstate/graph';
import definition from '../../machines/unique-ids/unique-ids.ts';

// 1. List what can happen: a client requests an ID from one of two nodes.
const nodeIds = ['n0', 'n1'];
const events = nodeIds.map((nodeId) => ({ type: 'generate', nodeId }));

// 2. Write the model without the node's code. Its state lists the node of each request.
const initial: string[] = [];
const model = (targets: string[], { nodeId }: (typeof events)[number]) => [...targets, nodeId];

// 3. Find the shortest path to every state, and append every event to every path.
const paths = getShortestPaths(fromTransition(model, initial), {
  events,
  limit: 1000,
  stopWhen: ({ context }) => context.length === 2,
});
const testCases = paths.flatMap(({ steps }) =>
  events.map((last) => {
    const sequence = [...steps.slice(1).map(({ event }) => event), last]; // Step 0 starts the model.
    return { title: sequence.map((event) => Object.values(event).join(' ')).join(', '), sequence };
  }),
);

// 4. Replay each sequence on a new node, and compare the node with the model after each event.
it.each(testCases)('unique-ids matches the model after $title', async ({ sequence }) => {
  const nodes = new Map(nodeIds.map((id) => [id, startNode(definition, { nodeIds: [id] })]));
  const ids = new Set<unknown>();
  let state = initial;
  for (const event of sequence) {
    state = model(state, event);
    ids.add((await nodes.get(event.nodeId)?.ask({ type: event.type }))?.id);
    expect(ids.size).toBe(state.length);
  }
});
