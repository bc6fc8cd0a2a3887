import { Socket } from 'node:net';
import { expect, test } from '@jest/globals';
import { serve } from 'maelstate/service';
import { assign, createMachine, fromPromise } from 'xstate';
import {
  ActorHostFixture,
  createDeferred,
  flushPromises,
} from '../../support/actors/actor-host-fixture.ts';
import { eventually } from '../../support/wait-until.ts';

/** An error that refers to a socket, like the errors of HTTP client libraries. */
class HttpError extends Error {
  status = 502;
  request = new Socket();
}

const outcomes: [string, () => Promise<unknown>, string][] = [
  [
    'rejects with an error that refers to a socket',
    () => Promise.reject(new HttpError('no tea')),
    'no tea',
  ],
  ['rejects with a socket', () => Promise.reject(new Socket()), 'Cannot persist'],
  ['resolves with a socket', () => Promise.resolve(new Socket()), 'Cannot persist'],
];

test.each(outcomes)(
  'a promise that %s takes onError or fails the actor, with the reason',
  async (outcome, run, reason) => {
    const src = fromPromise(run);
    const storeOutput = assign({ found: ({ event }) => (event as { output?: unknown }).output });
    const storeError = assign({ found: ({ event }) => (event as { error?: unknown }).error });
    const fixture = new ActorHostFixture(
      createMachine({
        initial: 'asking',
        context: { found: undefined as unknown },
        states: {
          asking: {
            invoke: {
              src,
              onDone: { target: 'done', actions: storeOutput },
              onError: { target: 'failed', actions: [storeError, () => {}] },
            },
          },
          done: {},
          failed: {},
        },
      }),
    );
    await fixture.start('42');
    await flushPromises();
    const found = expect.stringContaining(reason);
    expect(fixture.view('42')).toMatchObject(
      outcome.startsWith('rejects')
        ? { value: 'failed', context: { found } }
        : { value: 'asking', error: found },
    );

    const unhandled = new ActorHostFixture(
      createMachine({ invoke: { src, onDone: { actions: storeOutput } } }),
    );
    await unhandled.start('42');
    await flushPromises();
    expect(unhandled.view('42')).toMatchObject({ status: 'error', error: found });
  },
);

test('a retry restarts a promise that settled while its failed actor was not in memory', async () => {
  const { promise, resolve } = createDeferred<void>();
  let settings = 'not JSON';
  const paying = {
    invoke: { src: fromPromise(() => promise), onDone: 'paid' },
    after: { 5: { guard: () => JSON.parse(settings) } },
  };
  const fixture = new ActorHostFixture(
    createMachine({ initial: 'paying', states: { paying, paid: {} } }),
  );
  await fixture.start('42');
  await fixture.pass(5);
  await expect(fixture.retry('42')).rejects.toThrow('JSON'); // A rejected request evicts the actor.
  resolve();
  await flushPromises();
  settings = 'false';
  await fixture.retry('42');
  expect(fixture.view('42').value).toBe('paid');
});

test('invoking an actor without an implementation fails with the name of that actor', async () => {
  const paying = { invoke: { src: 'charge', id: 'payment' } };
  const fixture = new ActorHostFixture(
    createMachine({ on: { pay: '.paying' }, initial: 'cart', states: { cart: {}, paying } }),
  );
  const response = fixture.send('42', { type: 'pay' });
  await expect(response).rejects.toThrow('Actor "charge" has no implementation');
});

test('the error of a machine that needs an input explains how to provide the input', async () => {
  const context = ({ input }: { input: unknown }) => ({ to: (input as { to: string }).to });
  const fixture = new ActorHostFixture(createMachine({ context, on: { go: {} } }));
  await expect(fixture.start('42')).rejects.toThrow(
    'the machine reads its input, but none was provided; pass an input with PUT',
  );
});

test('an error without a message is shown by its system code, also in the history', async () => {
  const error = Object.assign(new AggregateError([]), { code: 'ECONNREFUSED' });
  const machine = createMachine({
    id: 'job',
    invoke: { src: fromPromise(() => Promise.reject(error)) },
  });
  const jobs = await serve(machine, { log() {} });
  try {
    await jobs.start('42');
    await eventually(async () =>
      expect(await jobs.get('42')).toMatchObject({ error: 'ECONNREFUSED' }),
    );
    const { entries } = await jobs.history('42');
    expect(entries.at(-1)).toMatchObject({ events: [{ error: 'ECONNREFUSED' }] });
  } finally {
    await jobs.close();
  }
});

class OutOfStock extends Error {
  override name = 'OutOfStock';
}

test.each([
  ['OutOfStock', new OutOfStock()],
  ['TypeError', new TypeError()],
  ["''", ''],
])('a failed actor shows %s if its error has no message', async (text, error) => {
  const invoke = { src: fromPromise(() => Promise.reject(error)) };
  const jobs = await serve(createMachine({ id: 'job', invoke }), { log() {} });
  try {
    await jobs.start('42');
    await eventually(async () => expect(await jobs.get('42')).toMatchObject({ error: text }));
    expect((await jobs.actor('42')).getSnapshot().error).toBe(text);
    expect((await jobs.list().next()).value).toMatchObject({ error: text });
  } finally {
    await jobs.close();
  }
});

test('a context, the history, and a rejection show the name of an error without a message', async () => {
  const refuse = assign(() => {
    throw new OutOfStock();
  });
  const machine = createMachine({
    id: 'job',
    invoke: {
      src: fromPromise(() => Promise.reject(new OutOfStock())),
      onError: { actions: assign({ error: ({ event }) => event.error }) },
    },
    on: { reserve: { actions: refuse } },
  });
  const jobs = await serve(machine, { log() {} });
  try {
    await jobs.start('42');
    await eventually(async () =>
      expect((await jobs.get('42')).context).toEqual({ error: 'OutOfStock' }),
    );
    const { entries } = await jobs.history('42');
    expect(entries.at(-1)).toMatchObject({ events: [{ error: 'OutOfStock' }] });
    await expect(jobs.send('42', { type: 'reserve' })).rejects.toThrow('changed: OutOfStock');
  } finally {
    await jobs.close();
  }
});
