import { Socket } from 'node:net';
import { describe, expect, test } from '@jest/globals';
import { parse, stringify } from 'devalue';
import { startActors } from 'maelstate/testing';
import { assign, createMachine, fromPromise, sendTo } from 'xstate';
import { redactProperties } from '../../../src/actors/history/redact.ts';
import { pack, unpack } from '../../../src/actors/values/serialization.ts';
import { validateActorRequest } from '../../../src/actors/requests/validate-request.ts';
import { toDisplayJson, withDisplayLimit } from '../../../src/actors/values/display.ts';
import { ActorHostFixture, flushPromises } from '../../support/actors/actor-host-fixture.ts';

class HttpError extends Error {
  status = 429;
  readonly #attempt = 3;
  get attempt() {
    return this.#attempt;
  }
  isRetryable() {
    return this.status === 429;
  }
}

/** A machine that stores a rejection in its context, and passes the stored value to `read` on each event. */
const createCatchingMachine = (error: unknown, read: (stored: any) => unknown) =>
  createMachine({
    context: { error: undefined as unknown, seen: [] as unknown[] },
    invoke: {
      src: fromPromise(() => Promise.reject(error)),
      onError: { actions: assign({ error: ({ event }) => event.error }) },
    },
    on: {
      read: { actions: assign({ seen: ({ context }) => [...context.seen, read(context.error)] }) },
    },
  });

/** Returns what `read` sees before and after a restart. */
async function readAroundRestart(error: unknown, read: (stored: any) => unknown) {
  const fixture = new ActorHostFixture(createCatchingMachine(error, read));
  await fixture.start('1');
  await fixture.send('1', { type: 'read' });
  fixture.restart();
  await fixture.send('1', { type: 'read' });
  return (fixture.snapshot('1').context as { seen: unknown[] }).seen;
}

describe('an error in the context', () => {
  test('keeps its cyclic references', async () => {
    const error = new Error('bad gateway');
    Object.assign(error, { attempt: { error }, response: { error } });
    const read = (stored: any) =>
      stored.attempt.error === stored && stored.response.error === stored;
    expect(await readAroundRestart(error, read)).toEqual([true, true]);
  });

  test('keeps its class, methods, getters, and stack', async () => {
    const error = new AggregateError([new HttpError('slow down')]);
    const read = ({ errors: [first], stack }: any) => [
      first instanceof HttpError,
      first.isRetryable(),
      first.attempt,
      stack,
    ];
    const expected = [true, true, 3, error.stack];
    expect(await readAroundRestart(error, read)).toEqual([expected, expected]);
  });

  test('keeps the data around sockets and functions, and loses the same parts with or without a restart', async () => {
    const error = Object.assign(new Error('bad gateway'), {
      details: { status: 502, socket: new Socket(), retry() {} },
      response: new Response('', { status: 503 }),
    });
    const read = ({ details, response }: any) => [
      details.status,
      typeof details.retry,
      response.status,
    ];
    const expected = [502, 'undefined', 503];
    expect(await readAroundRestart(error, read)).toEqual([expected, expected]);
  });

  test('does not make an unstorable object acceptable elsewhere in the value', () => {
    const shared = { retry() {} };
    const value = [Object.assign(new Error('failed'), { shared }), shared];
    expect(() => pack(value)).toThrow(expect.objectContaining({ path: '[1].retry' }));
  });

  test('has its redacted properties replaced in the history, even if it is cyclic', () => {
    const error = new HttpError('declined');
    const redacted: any = redactProperties(
      Object.assign(error, { request: { card: '4242', error } }),
      ['card'],
    );
    expect([redacted.request.card, redacted.request.error === redacted]).toEqual([
      '(hidden)',
      true,
    ]);
  });
});

describe('the packed format', () => {
  /** The revivers of the previous release, which reads this format during a rolling upgrade. */
  const previousRevivers = {
    Error: ({ message, ...others }: Error) => Object.assign(new Error(message), others),
    Named: ([items, names]: [unknown[], object]) => Object.assign(items, names),
  };

  test('is readable by the previous release, which preserves the class of an error', () => {
    const [error, bytes] = parse(
      pack([new HttpError('slow down'), Buffer.from([1])]),
      previousRevivers,
    );
    expect([error.message, error.status, [...bytes]]).toEqual(['slow down', 429, [1]]);
    // The previous release writes back the enumerable properties of the error.
    const rewritten = stringify(error, {
      Error: (part) => part instanceof Error && { ...part, message: part.message },
    });
    expect(unpack(rewritten)).toBeInstanceOf(HttpError);
  });

  test('reads an error that the previous release wrote', () => {
    const error = unpack('[["Error",1],{"code":2,"name":3,"message":4},7,"TypeError","failed"]');
    expect([error instanceof TypeError, error.message, error.code]).toEqual([true, 'failed', 7]);
  });
});

describe('a promise that returns a class instance', () => {
  test.each([{ target: '.posted' }, {}])(
    'succeeds and runs its action once, with the transition %j',
    async (transition) => {
      const outputs: unknown[] = [];
      const response = new Response('', { status: 202 });
      const machine = createMachine({
        initial: 'posting',
        states: { posting: {}, posted: {}, failed: {} },
        invoke: {
          src: fromPromise(async () => response),
          onDone: { ...transition, actions: ({ event }: any) => void outputs.push(event.output) },
          onError: '.failed',
        },
      });
      const fixture = new ActorHostFixture(machine);
      await fixture.start('1');
      fixture.restart();
      await flushPromises();
      expect(fixture.view('1').value).toBe('target' in transition ? 'posted' : 'posting');
      expect(outputs).toHaveLength(1);
      expect(outputs[0]).toBe(response);
    },
  );

  test('passes its public data to an action that a crash interrupted', async () => {
    const outputs: unknown[] = [];
    const src = fromPromise(async () => {
      fixture.crashAfterNextWrite();
      return new Response('', { status: 202 });
    });
    const fixture: ActorHostFixture = new ActorHostFixture(
      createMachine({
        invoke: {
          src,
          onDone: { actions: ({ event }: any) => void outputs.push({ ...event.output }) },
        },
      }),
    );
    await fixture.start('1');
    await flushPromises();
    expect(outputs).toEqual([expect.objectContaining({ status: 202, ok: true })]);
  });
});

describe('limits on packed values', () => {
  const machine = createMachine({ id: 'notes', on: { set: {} } });
  const repeated = Array(20_000).fill('z'.repeat(100_000));
  const nested = (levels: number) =>
    JSON.stringify([...Array.from({ length: levels }, (_, index) => [index + 1]), 0]);
  const invalid = {
    'a repeated string': pack({ type: 'set', rows: repeated }),
    'a huge sparse array': '[{"type":1,"rows":2},"set",[-7,4000000000]]',
    'a huge message of an error': '[["Error",1],{"message":2},[-7,4000000000]]',
    '501 levels': nested(501),
    '100,000 levels': nested(100_000),
    'invalid JSON': '[{',
    'an unknown type': '[["Actor",1],{}]',
  };

  test.each(Object.entries(invalid))('a request with %s is malformed', (_, packed) => {
    for (const body of [
      { type: 'send', packed },
      { type: 'receive', packed },
      { type: 'start', packed },
      { type: 'start', at: packed },
    ]) {
      expect(() => validateActorRequest('notes', machine, body)).toThrow(
        expect.objectContaining({ reason: 'malformed-request' }),
      );
    }
  });

  test('an actor cannot send an event that the receiver would reject', async () => {
    const send = sendTo(() => ({ machine: 'notes', id: '2' }) as never, {
      type: 'set',
      rows: repeated,
    } as never);
    const notes = startActors(createMachine({ id: 'notes', on: { set: { actions: send } } }));
    await expect(notes.send('1', { type: 'set' })).rejects.toThrow(
      /event\.rows\[\d+\] exceeds a limit/,
    );
  });

  test('all values in one response share the display limit', () => {
    const response = withDisplayLimit(() =>
      Array.from({ length: 100 }, () => toDisplayJson(repeated)),
    );
    expect(JSON.stringify(response).length).toBeLessThan(30_000_000);
  });
});
