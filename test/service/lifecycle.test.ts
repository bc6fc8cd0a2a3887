import { expect, test } from '@jest/globals';
import { createActor, fromCallback, fromPromise, SimulatedClock } from 'xstate';
import { lifecycleMachine } from '../../src/service/lifecycle/lifecycle.ts';

/** Starts the lifecycle machine with invocations that the test settles by calling `finish`. */
function startLifecycle() {
  const done: string[] = [];
  const pending = new Map<string, { resolve(): void; reject(error: Error): void }>();
  const waitFor = (name: string) =>
    fromPromise<void>(
      () => new Promise((resolve, reject) => void pending.set(name, { resolve, reject })),
    );
  const machine = lifecycleMachine.provide({
    actors: {
      connect: waitFor('connect'),
      acquireLock: waitFor('acquireLock'),
      startNode: fromCallback(() => void done.push('startNode')),
      release: waitFor('release'),
    },
    actions: {
      resumeNode: () => void done.push('resumeNode'),
      announce: () => void done.push('announce'),
    },
  });
  const clock = new SimulatedClock();
  const life = createActor(machine, { clock }).start();
  const flushPromises = () => new Promise((resolve) => setImmediate(resolve));
  const finish = async (name: string, error?: Error) => {
    if (error) pending.get(name)?.reject(error);
    else pending.get(name)?.resolve();
    await flushPromises();
    return life.getSnapshot().value;
  };
  return { life, clock, done, finish };
}

test('a node starts serving after it connects, claims its ID, and reads its data', async () => {
  const { life, done, finish } = startLifecycle();
  expect(await finish('connect')).toBe('claiming');
  expect(await finish('acquireLock')).toBe('readingDisk');
  life.send({ type: 'node.started' });
  expect(life.getSnapshot().value).toBe('serving');
  expect(done).toEqual(['startNode', 'announce']);
});

test('a node claims its ID again after a reconnect, whether or not it has read its data', async () => {
  const { life, done, finish } = startLifecycle();
  await finish('connect');
  await finish('acquireLock');
  life.send({ type: 'connection.lost' });
  life.send({ type: 'node.started' });
  expect(life.getSnapshot().value).toBe('cutOff');
  life.send({ type: 'connection.back' });
  life.send({ type: 'connection.lost' });
  // The connection was lost during this claim, so its result is ignored.
  expect(await finish('acquireLock')).toBe('cutOff');
  life.send({ type: 'connection.back' });
  done.length = 0;
  expect(await finish('acquireLock')).toBe('serving');
  expect(done.at(-1)).toBe('resumeNode');
  life.send({ type: 'connection.lost' });
  life.send({ type: 'connection.back' });
  expect(await finish('acquireLock', new Error('taken'))).toBe('ending');
  await finish('release');
  expect(life.getSnapshot().output).toEqual({ failure: 'taken' });
});

test('a stopped or failed node finishes within the shutdown timeout even if cleanup hangs', async () => {
  const stopped = startLifecycle();
  stopped.life.send({ type: 'stop' });
  stopped.clock.increment(5000);
  expect(stopped.life.getSnapshot().value).toBe('leaving');
  stopped.life.send({ type: 'node.stopped' });
  stopped.clock.increment(900);
  expect(stopped.life.getSnapshot()).toMatchObject({ status: 'done', output: {} });

  const failed = startLifecycle();
  await failed.finish('connect');
  failed.life.send({ type: 'node.stopped', failure: 'the disk is full' });
  failed.life.send({ type: 'stop' });
  failed.clock.increment(900);
  expect(failed.life.getSnapshot().output).toEqual({ failure: 'the disk is full' });
});

test('a node that fails with an error without a message reports the name of that error', async () => {
  const { life, finish } = startLifecycle();
  await finish('connect', new RangeError());
  expect(life.getSnapshot().context).toMatchObject({ failure: 'RangeError' });
});
