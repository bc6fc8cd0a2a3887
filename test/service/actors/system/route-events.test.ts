import { expect, test } from '@jest/globals';
import { startActors } from 'maelstate/testing';
import { createMachine } from 'xstate';

test.each([false, true])(
  'a client can send xstate.route to a route, but not to xstate.* (strictErrors: %s)',
  async (strictErrors) => {
    const sendRoute = (first: object, last: object) => {
      const states = { first, last: { id: 'last', ...last } };
      const actors = startActors({
        default: createMachine({ initial: 'first', states }),
        strictErrors,
      });
      return actors.send('1', { type: 'xstate.route', to: '#last' });
    };
    expect(await sendRoute({}, { route: {} })).toMatchObject({ value: 'last' });
    await expect(sendRoute({ on: { 'xstate.*': 'last' } }, {})).rejects.toMatchObject({
      reason: 'malformed-request',
    });
  },
);
