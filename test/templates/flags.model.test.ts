// A model-based test. `xstate/graph` generates event sequences that cover every state of a simple
// model, and each test checks that the node behaves like the model during one of those sequences.
import { expect, it } from '@jest/globals';
import { startNode } from 'maelstate/testing';
import { fromTransition } from 'xstate';
import { getShortestPaths } from 'xstate/graph';
import definition from '../../machines/flags/flags.ts';

// 1. List the requests that the node can receive.
const events = ['dark-mode', 'new-editor'].flatMap((flag) =>
  [true, false].map((on) => ({ type: 'turn', flag, on })),
);

// 2. Write the model without the node's code. Its state maps each flag to its value.
const initial: Record<string, boolean> = {};
const model = (flags: typeof initial, { flag, on }: (typeof events)[number]) => ({
  ...flags,
  [flag]: on,
});

// 3. Find the shortest path to every state, and append every event to every path.
const paths = getShortestPaths(fromTransition(model, initial), { events, limit: 1000 });
const testCases = paths.flatMap(({ steps }) =>
  events.map((last) => {
    const sequence = [...steps.slice(1).map(({ event }) => event), last]; // Step 0 starts the model.
    return { title: sequence.map((event) => Object.values(event).join(' ')).join(', '), sequence };
  }),
);

// 4. Replay each sequence on a new node, and compare the node with the model after each event.
it.each(testCases)('flags matches the model after $title', async ({ sequence }) => {
  const node = startNode(definition);
  let state = initial;
  for (const event of sequence) {
    state = model(state, event);
    await node.ask(event);
    expect((await node.ask({ type: 'flags' })).flags).toEqual(state);
  }
});
