import { expect, test } from '@jest/globals';
import { startActors } from 'maelstate/testing';
import { createMachine } from 'xstate';

test('a client can send xstate.route to a route, but not to xstate.*', async () => {
  const sendRoute = (first: object, last: object) => {
    const states = { first, last: { id: 'last', ...last } };
    const actors = startActors(createMachine({ initial: 'first', states }));
    return actors.send('1', { type: 'xstate.route', to: '#last' });
  };
  expect(await sendRoute({}, { route: {} })).toMatchObject({ value: 'last' });
  await expect(sendRoute({ on: { 'xstate.*': 'last' } }, {})).rejects.toMatchObject({
    reason: 'malformed-request',
  });
});
