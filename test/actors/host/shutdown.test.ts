import { expect, test } from '@jest/globals';
import { assign, fromCallback, fromObservable, fromPromise, setup } from 'xstate';
import { createProcessId, thisProcess } from '../../../src/actors/host/crash-loops/this-process.ts';
import { ActorHostFixture, flushPromises } from '../../support/actors/actor-host-fixture.ts';

const KINDS = ['promise', 'nested', 'callback', 'observable', 'timeout', 'action'] as const;

/** Returns a job that starts the side effect that an event names. `runs` has one entry per start. */
function createJob() {
  const runs: { resolve(): void; reject(error: Error): void }[] = [];
  const run = () => new Promise<void>((resolve, reject) => runs.push({ resolve, reject }));
  const signals: AbortSignal[] = [];
  const promise = fromPromise(({ signal }) => (signals.push(signal), run()));
  const invoke = (src: any) => ({ invoke: { src, onDone: 'succeeded', onError: 'failed' } });
  const machine = setup({
    actors: {
      promise,
      timeout: promise,
      nested: setup({ actors: { promise } }).createMachine({ invoke: { src: 'promise' } }),
      callback: fromCallback(({ receive, sendBack }) => {
        void run();
        receive(() => {
          throw new Error('closed');
        });
        return () => sendBack({ type: 'ping' });
      }),
      observable: fromObservable(() => ({
        subscribe: ({ error }: any) => (run().catch(error), { unsubscribe() {} }),
      })),
    },
    actions: { action: run },
  }).createMachine({
    id: 'job',
    context: { pings: 0 },
    initial: 'idle',
    on: { ping: { actions: assign({ pings: ({ context }) => context.pings + 1 }) } },
    states: {
      idle: { on: Object.fromEntries(KINDS.map((kind) => [kind, kind])) },
      promise: invoke('promise'),
      nested: invoke('nested'),
      callback: {
        invoke: { ...invoke('callback').invoke, id: 'callback' },
        on: {
          poke: {
            actions: ({ self }) => self.getSnapshot().children['callback']?.send({ type: 'poke' }),
          },
        },
      },
      observable: invoke('observable'),
      timeout: invoke('timeout'),
      action: { entry: 'action' },
      succeeded: {},
      failed: {},
    },
  });
  const fixture = new ActorHostFixture(machine, { limits: { timeout: { timeoutMs: 100 } } });
  async function fail(kind: string) {
    if (kind === 'callback') await fixture.send('a', { type: 'poke' });
    else if (kind !== 'timeout') runs[0]!.reject(new Error('closed'));
    await fixture.pass(100);
  }
  async function deploy() {
    await fixture.release();
    thisProcess.id = createProcessId();
    fixture.stall(1);
    fixture.restart();
    await fixture.pass(0);
  }
  return { fixture, runs, signals, fail, deploy };
}

test.each(KINDS)(
  'a failure during a shutdown runs again under the next owner: %s',
  async (kind) => {
    const { fixture, runs, fail, deploy } = createJob();
    await fixture.send('a', { type: kind });
    fixture.isShuttingDown = true;
    await fail(kind);
    await fixture.send('a', { type: 'ping' });
    expect(fixture.view('a')).toMatchObject({ value: kind, context: { pings: 1 } });
    expect(runs).toHaveLength(1);
    await deploy();
    expect(runs).toHaveLength(2);
  },
);

test('a timeout during a shutdown still aborts its call', async () => {
  const { fixture, signals, fail } = createJob();
  await fixture.send('a', { type: 'timeout' });
  fixture.isShuttingDown = true;
  await fail('timeout');
  expect(signals.map(({ aborted }) => aborted)).toEqual([true]);
});

test.each(KINDS)('a failure before a shutdown is committed: %s', async (kind) => {
  const { fixture, runs, fail, deploy } = createJob();
  await fixture.send('a', { type: kind });
  await fail(kind);
  await deploy();
  expect(fixture.view('a').value).toBe(kind === 'action' ? kind : 'failed');
  expect(runs).toHaveLength(1);
});

test.each(['promise', 'action'])('a success during a shutdown is committed: %s', async (kind) => {
  const { fixture, runs, deploy } = createJob();
  await fixture.send('a', { type: kind });
  fixture.isShuttingDown = true;
  runs[0]!.resolve();
  await flushPromises();
  await deploy();
  expect(fixture.view('a').value).toBe(kind === 'action' ? kind : 'succeeded');
  expect(runs).toHaveLength(1);
});

test('a graceful stop rewrites no actor, and never delays a restart', async () => {
  const { fixture, runs, deploy } = createJob();
  for (let id = 0; id < 20; id++) await fixture.send(`${id}`, { type: 'promise' });
  for (let count = 1; count <= 40; count++) {
    const { length } = fixture.changes;
    await fixture.release();
    expect(fixture.changes).toHaveLength(length);
    await deploy();
    expect(runs).toHaveLength(20 * (count + 1));
  }
});

test('crashes count in a process that stopped an earlier host gracefully', async () => {
  const { fixture, runs } = createJob();
  await fixture.send('a', { type: 'promise' });
  const takeOver = async () => (fixture.stall(1), fixture.restart(), fixture.pass(0));
  await takeOver();
  for (let crashes = 0; crashes < 2; crashes++) {
    if (crashes === 0) await fixture.release().then(takeOver);
    thisProcess.id = createProcessId();
    await takeOver();
  }
  expect(fixture.logs.join()).toContain('Restart delayed');
  expect(runs).toHaveLength(4);
  fixture.host.stop();
});
