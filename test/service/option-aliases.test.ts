import { expect, test } from '@jest/globals';
import { serve } from 'maelstate/service';
import { startActors, verify } from 'maelstate/testing';
import { createMachine } from 'xstate';
import echo from '../../machines/echo/echo.ts';
import { RpcError } from 'maelstate';
import { ServiceClient } from '../../src/service/client/service-client.ts';

const order = createMachine({ id: 'order', on: { pay: { actions: () => {} } } });

test.each(['mustExist', 'onlyIfThere'])('send() does not create an actor with %s', async (name) => {
  const sending = startActors(order).send('1', { type: 'pay' }, { [name]: true });
  await expect(sending).rejects.toMatchObject({ reason: 'precondition-failed' });
});

test.each(['totalTimeoutMs', 'patienceMs'])('the client stops retrying after %s', async (name) => {
  let attempts = 0;
  const call = async () => {
    attempts++;
    throw new RpcError('temporarily-unavailable', 'No leader');
  };
  const transport = { call, engine: async () => 3, close: async () => {} };
  const client = new ServiceClient(transport, { [name]: 0 });
  await expect(client.ask({ type: 'read' }, true)).rejects.toThrow('No leader');
  expect(attempts).toBe(1);
});

test.each(['totalTimeoutMs', 'patienceMs'])(
  'the client retries if %s is a string',
  async (name) => {
    let attempts = 0;
    const call = async (_body: unknown, _id: number, timeoutMs: number) => {
      if (++attempts < 3) throw new RpcError('temporarily-unavailable', 'No leader');
      return { timeoutMs };
    };
    const transport = { call, engine: async () => 3, close: async () => {} };
    const client = new ServiceClient(transport, { [name]: '30000', timeoutMs: '900' as never });
    expect(await client.ask({ type: 'read' }, true)).toEqual({ timeoutMs: 900 });
  },
);

test.each(['duplicates', 'doubles'])('verify() reads the duplicate bound from %s', async (name) => {
  const verifying = verify({ node: echo, workload: 'echo', [name]: -1 });
  await expect(verifying).rejects.toThrow(/duplicates.*0/);
});

test('serve() uses the current option names in errors', async () => {
  await expect(serve(order, { retention: -1 })).rejects.toThrow('Invalid option: retention');
  await expect(serve(order, { typo: 1 } as never)).rejects.toThrow(
    /totalTimeoutMs.*leaderWaitTimeout.*retention.*remotes/,
  );
});
