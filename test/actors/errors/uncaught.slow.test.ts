import { expect, test } from '@jest/globals';
import { startActors } from 'maelstate/testing';
import { type AnyActorLogic, createMachine, fromCallback, fromPromise, log } from 'xstate';

const throwing = (create: () => unknown) => () => {
  throw create();
};

/** Returns the log of actors that invoke each logic and handle its error. */
async function readLog(sources: AnyActorLogic[], actorCount = 1) {
  const invoke = sources.map((src) => ({ invoke: { src, onError: {} } }));
  const actors = startActors(
    createMachine({ type: 'parallel', states: Object.fromEntries(invoke.entries()) }),
  );
  for (let id = 0; id < actorCount; id++) await actors.start(`a${id}`);
  await actors.pass(100);
  return actors.logs.filter((line) => /^a\d/.test(line));
}

test.each<[string, unknown, RegExp]>([
  ['an error', Object.assign(new Error('refused'), { input: 'secret' }), /: refused\n +at /],
  ['an error without a message', new AggregateError(['secret']), /: AggregateError\n +at /],
  ['an object', { message: 'refused', input: 'secret' }, /: refused$/],
  ['an object without a message', { input: 'secret' }, /keys \[ 'input' \]$/],
  ['a string', 'Cookie: secret', /: Cookie: \(hidden\)$/],
  ['a URL', 'postgres://app:secret@db/shop', /\/\(hidden\)@db\/shop$/],
  ['a URL with an unescaped password', 'smtp://me@a.test:secret/1@mail', /\/\(hidden\)@mail$/],
  ['adjacent URLs', 'https://api/v1,postgres://app:secret@db', /v1,postgres:\/\/\(hidden\)@db$/],
  ['a URL with a token', 'https://secret@git/repo', /\/\(hidden\)@git\/repo$/],
  ['a URL with a query', 'wss://feed:80/@me?token=secret', /feed:80\/@me\?\(hidden\)$/],
  ['null', null, /: null$/],
])('the log has only the masked message and the stack of %s', async (_, thrown, pattern) => {
  const lines = await readLog([fromCallback(throwing(() => thrown))]);
  expect(lines).toEqual([expect.stringMatching(pattern)]);
  expect(lines[0]).not.toContain('secret');
});

test('uncaught errors are rate-limited for each invocation, even if their messages differ', async () => {
  const names = ['feed', 'mail'];
  const sources = names.map((name) => fromCallback(throwing(() => `${name} ${Math.random()}`)));
  const lines = await readLog(sources, 20);
  expect(names.map((name) => lines.filter((line) => line.includes(name)).length)).toEqual([11, 11]);
});

test('the log has the properties of a plain object that an action throws', async () => {
  const actors = startActors(
    createMachine({ entry: throwing(() => ({ message: 'conflict', code: 23505 })) }),
  );
  await actors.start('a');
  expect(actors.logs).toContainEqual(expect.stringMatching(/Action failed: .*23505/));
});

test('a promise creator that throws into onError is not logged', async () => {
  expect(await readLog([fromPromise(throwing(() => new Error('declined')))])).toEqual([]);
});

test('log() prints its label although a getter of the value throws', async () => {
  const value = Object.defineProperty({}, 'total', { get: throwing(Error), enumerable: true });
  const actors = startActors(createMachine({ entry: log(() => value, 'label') }));
  await actors.start('a');
  expect(actors.logs).toContainEqual(expect.stringContaining('label'));
});

test('log() ends although a getter always returns a new object', async () => {
  let reads = 0;
  const createMoney = (cents: number): object => ({
    get negated() {
      return ++reads < 1_000_000 && createMoney(-cents);
    },
  });
  await startActors(createMachine({ entry: log(() => createMoney(1)) })).start('a');
  expect(reads).toBeLessThan(1_000_000);
});
