import { afterEach, expect, test } from '@jest/globals';
import { fromCallback, fromPromise, setup } from 'xstate';
import { createProcessId, thisProcess } from '../../../src/actors/host/crash-loops/this-process.ts';
import { ActorHostFixture, flushPromises } from '../../support/actors/actor-host-fixture.ts';

const KINDS = ['promise', 'callback', 'action', 'timer', 'result', 'final'] as const;
type Ending = 'crash' | 'stall' | 'outage' | 'deployment';

afterEach(() => {
  thisProcess.wasTerminatedByWork = false;
  thisProcess.trialQueues.clear();
});

/** Runs jobs in a simulated process, and replaces the process whenever a job ends it. */
class Supervisor {
  readonly fixture: ActorHostFixture;
  /** How long the work of each bad actor runs before it ends the process. */
  readonly bad = new Map<string, number>();
  /** When each actor's work started in the current process, relative to the start of the process. */
  readonly started = new Map<string, number>();
  readonly longestDelays = new Map<string, number>();
  ending: Ending = 'crash';
  endCount = 0;
  /** Another machine in the same process. */
  neighbor: Supervisor | undefined;
  #startedAt = 0;
  #endsAt = Infinity;
  #unblock = () => {};

  constructor() {
    const work = (id: string) => {
      const { now } = this.fixture;
      if (this.#endsAt <= now) return;
      this.started.set(id, now - this.#startedAt);
      this.longestDelays.set(id, Math.max(now - this.#startedAt, this.longestDelays.get(id) ?? 0));
      const delayMs = this.bad.get(id) ?? Infinity;
      this.#endsAt = Math.min(this.#endsAt, now + delayMs);
      if (delayMs === 0) this.#unblock = this.fixture.blockWrites();
    };
    const action = ({ self }: { self: { id: string } }) => work(self.id);
    const input = ({ self }: { self: { id: string } }) => self.id;
    const guard = ({ context }: { context: { id: string } }) => (work(context.id), true);
    const machine = setup({
      actors: {
        promise: fromPromise<void, string>((args) => new Promise(() => work(args.input))),
        callback: fromCallback<{ type: string }, string>((args) => work(args.input)),
        quick: fromPromise(async () => {}),
      },
      actions: { action },
    }).createMachine({
      id: 'job',
      context: ({ self }) => ({ id: self.id }),
      initial: 'idle',
      on: { ping: { actions: [] } },
      states: {
        idle: { on: Object.fromEntries([...KINDS, 'attempt'].map((kind) => [kind, kind])) },
        promise: { invoke: { src: 'promise', input, onError: 'idle' } },
        callback: { invoke: { src: 'callback', input } },
        action: { entry: 'action' },
        timer: { after: { 10: { guard: guard as never, target: 'idle' } } },
        result: { invoke: { src: 'quick', onDone: { guard: guard as never, target: 'idle' } } },
        attempt: { invoke: { src: 'promise', input }, after: { 500: 'pause' } },
        pause: { after: { 1000: 'attempt' } },
        final: { type: 'final', entry: 'action' },
      },
    });
    this.fixture = new ActorHostFixture(machine);
  }

  async add(id: string, type = 'promise', killsAfterMs?: number): Promise<void> {
    if (killsAfterMs !== undefined) this.bad.set(id, killsAfterMs);
    await this.fixture.send(id, { type });
  }

  async addHealthy(count: number): Promise<void> {
    const { host } = this.fixture;
    const event = { type: 'promise' };
    await Promise.all(
      Array.from({ length: count }, (_, id) => host.serve({ type: 'send', id: `${id}`, event })),
    );
  }

  async end(ending = this.ending): Promise<void> {
    const { fixture } = this;
    if (ending === 'deployment') await fixture.release();
    if (ending === 'stall') fixture.stall(35_000);
    if (ending !== 'crash') fixture.host.stop();
    if (ending === 'crash' || ending === 'deployment') thisProcess.id = createProcessId();
    thisProcess.trialQueues.clear();
    await this.neighbor?.restart();
    await this.restart();
  }

  async restart(): Promise<void> {
    const { fixture } = this;
    fixture.stall(1000);
    this.started.clear();
    [this.#startedAt, this.#endsAt] = [fixture.now, Infinity];
    this.endCount++;
    fixture.restart(true);
    this.#unblock();
    await fixture.pass(0);
  }

  /** Advances time until a condition holds, or for at most `ms`. */
  async run(ms: number, until = () => false): Promise<void> {
    for (let left = ms; left > 0 && !until(); left -= 100) {
      if (this.#endsAt <= this.fixture.now) await this.end();
      else await Promise.all([this.fixture.pass(100), this.neighbor?.fixture.pass(100)]);
    }
  }

  get failed(): string[] {
    return [...this.fixture.disk].flatMap(([id, { status }]) => (status === 'error' ? [id] : []));
  }
}

test.each(
  KINDS.flatMap((kind) => (['crash', 'stall'] as const).map((end) => [kind, end] as const)),
)(
  'an actor whose %s causes a %s fails after 8 runs, and a retry resumes it',
  async (kind, ending) => {
    const supervisor = Object.assign(new Supervisor(), { ending });
    const { fixture } = supervisor;
    await supervisor.add('healthy');
    await supervisor.add('bad', kind, 0);
    await supervisor.run(60_000, () => supervisor.failed.length > 0);
    expect(supervisor.failed).toEqual(['bad']);
    expect(supervisor.endCount).toBe(8);
    expect(supervisor.started.get('healthy')).toBe(0);
    expect(fixture.view('bad').error).toMatch(/^The process exited or stalled 5 times in a row/);
    await expect(fixture.send('bad', { type: 'ping' })).rejects.toThrow('has failed');
    await supervisor.end('crash');
    expect(supervisor.started.has('bad')).toBe(false);

    supervisor.bad.clear();
    await fixture.retry('bad');
    expect(supervisor.started.has('bad')).toBe(true);
    expect(supervisor.failed).toEqual([]);
    expect(fixture.disk.get('bad')?.restarts).toBeUndefined();
  },
);

test('an actor that is blocked on a migration does not become a suspect', async () => {
  const supervisor = new Supervisor();
  const { fixture } = supervisor;
  await supervisor.add('blocked');
  fixture.machine = setup({}).createMachine({ id: 'job', initial: 'idle', states: { idle: {} } });
  for (let count = 0; count < 4; count++) await supervisor.end('crash');
  expect(fixture.view('blocked').status).toBe('waiting');
  expect(fixture.logs.join()).not.toContain('Restart delayed');
});

test('a waiting actor fails if its timer causes crashes once it can resume', async () => {
  const supervisor = new Supervisor();
  const { fixture } = supervisor;
  await supervisor.add('bad', 'timer', 0);
  const stored = fixture.disk.get('bad')!;
  fixture.put('bad', { ...stored, version: stored.version + 1, waits: 'Waiting for a fix' });
  await supervisor.end('deployment');
  await supervisor.run(60_000, () => supervisor.failed.length > 0);
  expect(supervisor.failed).toEqual(['bad']);
});

test.each([
  [{ a: 300 }],
  [{ a: 3000 }],
  [{ a: 40_000 }],
  [{ a: 0, b: 0, c: 0, d: 0, e: 0, f: 0 }],
  [{ a: 0, b: 700, c: 2500 }],
])('only the actors that end the process after %j ms fail', async (delays) => {
  const supervisor = new Supervisor();
  await supervisor.addHealthy(6);
  const ids = Object.keys(delays);
  for (const [id, delayMs] of Object.entries(delays)) {
    await supervisor.add(id);
    supervisor.bad.set(id, delayMs);
  }
  await supervisor.end('deployment');
  await supervisor.run(10_000_000, () => supervisor.failed.length >= ids.length);
  expect(supervisor.failed.toSorted()).toEqual(ids);
  await supervisor.run(70_000);
  expect(supervisor.started.size).toBe(6);
});

test('an actor fails if its machine times out and invokes the bad promise again', async () => {
  const supervisor = new Supervisor();
  await supervisor.add('bad', 'attempt', 0);
  await supervisor.run(300_000, () => supervisor.failed.length > 0);
  expect(supervisor.failed).toEqual(['bad']);
});

test('a bad promise does not fail an actor of another machine in the same process', async () => {
  const [supervisor, neighbor] = [new Supervisor(), new Supervisor()];
  supervisor.neighbor = neighbor;
  await neighbor.add('healthy');
  await supervisor.add('bad', 'promise', 200);
  await supervisor.run(300_000, () => supervisor.failed.length > 0);
  await supervisor.run(1000);
  expect(supervisor.failed).toEqual(['bad']);
  expect(neighbor.failed).toEqual([]);
  expect(neighbor.started.has('healthy')).toBe(true);
});

test('one bad promise among 300 delays only a few healthy promises by more than 5 seconds', async () => {
  const supervisor = new Supervisor();
  await supervisor.addHealthy(300);
  await supervisor.add('bad', 'promise', 0);
  await supervisor.run(600_000, () => supervisor.fixture.logs.at(-1)?.includes('failed') === true);
  await supervisor.run(200);
  expect(supervisor.failed).toEqual(['bad']);
  expect(supervisor.started.size).toBe(300);
  expect(supervisor.endCount).toBeLessThanOrEqual(12);
  supervisor.longestDelays.delete('bad');
  const delays = [...supervisor.longestDelays.values()];
  expect(delays.filter((ms) => ms > 5000).length).toBeLessThanOrEqual(20);
  expect(Math.max(...delays)).toBeLessThanOrEqual(10_000);
});

test.each(['deployment', 'outage'] as const)(
  'a healthy promise restarts at once after every %s',
  async (ending) => {
    const supervisor = new Supervisor();
    await supervisor.add('healthy');
    for (let count = 0; count < 20; count++) {
      await supervisor.end(ending);
      expect(supervisor.started.get('healthy')).toBe(0);
    }
  },
);

test('outages that move ownership among four processes never fail a healthy actor', async () => {
  const supervisor = new Supervisor();
  await supervisor.add('healthy');
  for (let count = 0; count < 30; count++) {
    thisProcess.id = `process ${count % 4}`;
    await supervisor.end('outage');
    await supervisor.run(20_000, () => supervisor.started.has('healthy'));
  }
  expect([...supervisor.started.keys()]).toEqual(['healthy']);
});

// Known bug: a new owner can't tell whether the previous one crashed or only lost its lease.
test.failing('outages that move ownership never delay a healthy actor', async () => {
  const supervisor = new Supervisor();
  await supervisor.addHealthy(4);
  for (let count = 0; count < 3; count++) {
    thisProcess.id = createProcessId();
    await supervisor.end('outage');
  }
  expect([...supervisor.started.values()]).toEqual([0, 0, 0, 0]);
});

test.each([100, 600, 900, 2000, 5000, 20_000])(
  'unrelated crashes every %i ms never fail a healthy actor',
  async (periodMs) => {
    const supervisor = new Supervisor();
    await supervisor.add('healthy');
    for (let count = 0; count < 25; count++) {
      await supervisor.end('crash');
      await supervisor.run(periodMs);
    }
    await supervisor.run(200_000, () => supervisor.started.has('healthy'));
    await supervisor.run(130_000);
    expect(supervisor.fixture.disk.get('healthy')).toMatchObject({ status: 'active' });
    expect(supervisor.fixture.disk.get('healthy')).not.toHaveProperty('restarts');
  },
);

test('a shutdown that the work itself requested counts as a crash', async () => {
  const supervisor = Object.assign(new Supervisor(), { ending: 'deployment' });
  thisProcess.wasTerminatedByWork = true;
  await supervisor.add('bad', 'promise', 100);
  await supervisor.run(60_000, () => supervisor.failed.length > 0);
  expect(supervisor.failed).toEqual(['bad']);
});

test('a request does not start the work of an actor that waits for its trial', async () => {
  const supervisor = new Supervisor();
  const { fixture } = supervisor;
  await supervisor.add('healthy');
  for (let count = 0; count < 3; count++) await supervisor.end('crash');
  await expect(fixture.send('healthy', { type: 'ping' })).rejects.toMatchObject({ code: 11 });
  await flushPromises();
  expect(supervisor.started.size).toBe(0);
  await supervisor.run(600);
  expect(await fixture.send('healthy', { type: 'ping' })).toMatchObject({ value: 'promise' });
});
