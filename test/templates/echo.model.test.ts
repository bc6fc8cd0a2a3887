// A model-based test. `xstate/graph` generates event sequences that cover every state of a simple
// model, and each test checks that the node behaves like the model during one of those sequences.
import { expect, it } from '@jest/globals';
import { startNode } from 'maelstate/testing';
import { fromTransition } from 'xstate';
import { getShortestPaths } from 'xstate/graph';
import definition from '../../machines/echo/echo.ts';

// 1. List the requests that the node can receive.
const events = ['hello', 7, { nested: [null] }].map((echo) => ({ type: 'echo', echo }));

// 2. Write the model without the node's code. Its state is the reply to the last request.
const initial: { echo?: unknown } = {};
const model = (_state: typeof initial, { echo }: (typeof events)[number]): typeof initial => ({
  echo,
});

// 3. Find the shortest path to every state, and append every event to every path.
const paths = getShortestPaths(fromTransition(model, initial), { events, limit: 1000 });
const testCases = paths.flatMap(({ steps }) =>
  events.map((last) => {
    const sequence = [...steps.slice(1).map(({ event }) => event), last]; // Step 0 starts the model.
    return { title: sequence.map((event) => JSON.stringify(event.echo)).join(', '), sequence };
  }),
);

// 4. Replay each sequence on a new node, and compare the node with the model after each event.
it.each(testCases)('echo matches the model after $title', async ({ sequence }) => {
  const node = startNode(definition);
  let state = initial;
  for (const event of sequence) {
    state = model(state, event);
    expect(await node.ask(event)).toMatchObject({ type: 'echo_ok', echo: state.echo });
  }
});
