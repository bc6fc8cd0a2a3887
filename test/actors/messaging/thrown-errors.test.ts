import { expect, test } from '@jest/globals';
import { RpcError } from 'maelstate';
import { startActors } from 'maelstate/testing';
import { assign, createMachine, sendTo } from 'xstate';

test.each([
  ['an Error', new Error('closed')],
  ['an RpcError with a custom code', new RpcError(1001, 'closed')],
  [
    'an RpcError that resembles a storage failure',
    new RpcError('temporarily-unavailable', 'closed'),
  ],
])('a receiver that throws %s rejects the event, and the sender is notified', async (_, error) => {
  const fail: any = assign(() => {
    throw error;
  });
  const account = createMachine({
    id: 'account',
    context: { reason: '' },
    on: {
      transfer: {
        actions: sendTo<any, any, any, any, any>(
          { machine: 'account', id: 'b' },
          { type: 'credit' },
        ),
      },
      credit: { actions: fail },
      'maelstate.undelivered': { actions: assign(({ event }: any) => ({ reason: event.reason })) },
    },
  });
  const accounts = startActors(account);
  await accounts.send('a', { type: 'transfer' });
  await accounts.pass(1000);
  expect((await accounts.get('a')).context).toEqual({
    reason: expect.stringMatching(/rejected: closed$/),
  });
});
