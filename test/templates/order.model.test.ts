// A model-based test. `xstate/graph` generates event sequences that cover every state of a simple
// model, and each test checks that the actor behaves like the model during one of those sequences.
import { expect, it } from '@jest/globals';
import { startActors } from 'maelstate/testing';
import { fromTransition } from 'xstate';
import { getShortestPaths } from 'xstate/graph';
import machine from '../examples/order.ts';

// 1. List what can happen to an order.
const events = [
  { type: 'add', item: 'tea' } as const,
  { type: 'checkout' } as const,
  { type: 'restart' } as const,
];

// 2. Write the model without the machine's code.
const initial = { value: 'cart' as 'cart' | 'paid', items: [] as string[] };
function model(state: typeof initial, event: (typeof events)[number]): typeof initial {
  if (state.value !== 'cart' || event.type === 'restart') return state;
  if (event.type === 'checkout') return { ...state, value: 'paid' };
  return { ...state, items: [...state.items, event.item] };
}

// 3. Find the shortest path to every state, and append every event to every path.
const paths = getShortestPaths(fromTransition(model, initial), {
  events,
  limit: 1000,
  stopWhen: ({ context }) => context.items.length === 2,
});
const testCases = paths.flatMap(({ steps }) =>
  events.map((last) => {
    const sequence = [...steps.slice(1).map(({ event }) => event), last]; // Step 0 starts the model.
    return { title: sequence.map((event) => Object.values(event).join(' ')).join(', '), sequence };
  }),
);

// 4. Replay each sequence on a new actor, and compare the actor with the model after each event.
it.each(testCases)('order matches the model after $title', async ({ sequence }) => {
  const orders = startActors(machine);
  await orders.start('42');
  let state = initial;
  for (const event of sequence) {
    const before = state;
    state = model(state, event);
    if (event.type === 'restart') await orders.restart();
    else if (before.value === 'cart') await orders.send('42', event);
    const { context } = await orders.waitFor('42', state.value);
    expect(context.items).toEqual(state.items);
  }
});
