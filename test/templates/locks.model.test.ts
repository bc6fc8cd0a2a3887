// A model-based test. `xstate/graph` generates event sequences that cover every state of a simple
// model, and each test checks that the node behaves like the model during one of those sequences.
import { expect, it } from '@jest/globals';
import { startNode } from 'maelstate/testing';
import { fromTransition } from 'xstate';
import { getShortestPaths } from 'xstate/graph';
import definition from '../../machines/locks/locks.ts';

// 1. List the requests that the node can receive.
const events = ['acquire', 'release'].flatMap((type) =>
  ['me', 'you'].map((owner) => ({ type, lock: 'a', owner })),
);

// 2. Write the model without the node's code. Its state maps each lock to its owner.
const initial: Record<string, string> = {};
function model(holders: typeof initial, { type, lock, owner }: (typeof events)[number]) {
  const { [lock]: holder = owner, ...others } = holders;
  if (holder !== owner) return holders;
  return type === 'acquire' ? { ...others, [lock]: owner } : others;
}

// 3. Find the shortest path to every state, and append every event to every path.
const paths = getShortestPaths(fromTransition(model, initial), { events, limit: 1000 });
const testCases = paths.flatMap(({ steps }) =>
  events.map((last) => {
    const sequence = [...steps.slice(1).map(({ event }) => event), last]; // Step 0 starts the model.
    return { title: sequence.map((event) => Object.values(event).join(' ')).join(', '), sequence };
  }),
);

// 4. Replay each sequence on a new node, and compare the node with the model after each event.
it.each(testCases)('locks matches the model after $title', async ({ sequence }) => {
  const node = startNode(definition, { nodeIds: ['n0'] });
  let state = initial;
  for (const event of sequence) {
    state = model(state, event);
    await node.ask(event);
    expect((await node.ask({ type: 'holders' })).holders).toEqual(state);
  }
});
