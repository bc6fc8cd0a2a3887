import { setTimeout as delay } from 'node:timers/promises';
import { expect, test } from '@jest/globals';
import { CallMonitor } from '../../support/postgres/bank/call-monitor.ts';
import {
  type Build,
  CURRENT_RELEASE,
  Deployment,
  POOL_SIZE,
  type ServiceProcess,
} from '../../support/postgres/bank/deployment.ts';
import {
  expectReadiness,
  type Fault,
  faults,
  findOwner,
  INSTALL_DISK,
  type Scene,
} from '../../support/postgres/bank/faults.ts';
import { createPicker, WITNESS, Workload } from '../../support/postgres/bank/workload.ts';
import { describeOnPostgres } from '../../support/postgres/describe-on-postgres.ts';
import { isPgBouncerInstalled } from '../../support/postgres/pgbouncer.ts';
import { isThorough, runs } from '../../support/runs.ts';

/*
 * Environment variables change the run:
 * - SEED selects the entry points, and the order and the details of the faults. Timing still varies.
 * - ENTRY is the entry point of every variant: `cli`, `built`, or `url`.
 * - FAULTS is a comma-separated list of the faults to inject, and ROUNDS repeats them.
 * - PROCESSES is the number of processes, at least 2.
 * - SERVICE_OPTIONS holds additional options for `serve()` as JSON. `run` gets them as flags.
 * - RELEASE is the directory of another built release to test. Deployments need migration steps.
 */
const { SEED = '1', ENTRY, FAULTS, ROUNDS = runs(1, 2), PROCESSES } = process.env;
const { SERVICE_OPTIONS = '{}', RELEASE = CURRENT_RELEASE } = process.env;

/** Each seed gives every variant a different entry point. */
const ENTRIES: Build['entry'][] = ['url', 'cli', 'built'];

/** The documented number of connections per process and machine. */
const MAX_CONNECTIONS = 4;

/** How often a fault is injected at most, if stalls of the test keep weakening its checks. */
const MAX_ATTEMPTS = 4;

/**
 * Log lines about events that can count as a crash of an owner. That a lost lease counts is a known
 * bug, which has a failing test in `actors/host/crash-loops.slow.test.ts`.
 */
const CRASH_NOTES = /an owner will crash|second fault: kill|the test stalled|no longer owns/;

/**
 * Records each time that the server has more sessions than the processes may open. A session
 * outlives its client briefly, so an excess counts only if it lasts for three seconds.
 */
async function watchConnections(
  deployment: Deployment,
  usesPgBouncer: boolean,
  found: { excesses: object[]; mostSessions: number },
) {
  const ended = new AbortController();
  deployment.cleanups.push(() => ended.abort());
  // PgBouncer keeps idle sessions that belong to no process.
  const query = `SELECT state, wait_event, right(query, 60) AS query FROM pg_stat_activity
    WHERE usename = 'app' AND backend_type = 'client backend' ${usesPgBouncer ? `AND state <> 'idle'` : ''}`;
  for (let streak = 0; !ended.signal.aborted; await delay(500)) {
    const sessions = await deployment.primary.query(query).catch(() => undefined);
    if (!sessions) continue; // Some faults stop the server.
    found.mostSessions = Math.max(found.mostSessions, sessions.length);
    const limit = deployment.processes
      .map(({ build }) => (build.entry === 'pool' ? POOL_SIZE : MAX_CONNECTIONS))
      .reduce((sum, count) => sum + count, 0);
    streak = sessions.length > limit ? streak + 1 : 0;
    if (streak === 7) found.excesses.push({ limit, sessions });
  }
}

interface Variant {
  name: string;
  processes: number;
  usesPgBouncer: boolean;
  options: { cacheSize?: number; shards?: number };
  /** The faults at the smallest size. The thorough size injects all faults. */
  fewFaults: string[];
  /** Whether crash counts add up across faults. Such a variant injects only `fewFaults`. */
  keepsCrashCounts?: boolean;
}

/**
 * The first two variants divide the faults, but both get the faults that make a commit fail or
 * hide its outcome. A crash loop takes eight takeovers, which is too long for the smallest size. An
 * absent standby matters most with shards.
 */
const selectHalf = (half: number) =>
  Object.keys(faults).filter(
    (name, index) =>
      (!['crashing promise', 'absent standby'].includes(name) &&
        (index + Number(SEED)) % 2 === half) ||
      ['index build', 'cut before Sync', 'lost commit response'].includes(name),
  );

const variants: Variant[] = [
  { name: 'directly', processes: 2, usesPgBouncer: false, options: {}, fewFaults: selectHalf(0) },
  {
    name: 'through PgBouncer',
    processes: 2,
    usesPgBouncer: true,
    options: { cacheSize: 0 },
    fewFaults: selectHalf(1),
  },
  {
    name: 'with shards',
    processes: 3,
    usesPgBouncer: false,
    options: { shards: 4 },
    fewFaults: [
      'rolling deployment',
      'kill',
      'pause',
      'index build',
      'lost commit response',
      'absent standby',
    ],
  },
  {
    name: 'without restarts',
    processes: 2,
    usesPgBouncer: false,
    options: {},
    fewFaults: ['kill', 'pause'],
    keepsCrashCounts: true,
  },
]
  .filter(({ keepsCrashCounts }) => isThorough || !keepsCrashCounts)
  .filter(({ usesPgBouncer }) => isPgBouncerInstalled || !usesPgBouncer);

async function expectRecovery(scene: Scene, hasShards: boolean): Promise<void> {
  const { deployment, workload } = scene;
  for (const target of deployment.processes) await deployment.waitUntilReady(target);
  if (hasShards) await deployment.waitForBalance();
  await workload.expectProgress();
  await scene.calls?.expectProgress();
  await expectReadiness(scene, true);
  await findOwner(scene);
}

/** Injects a fault and checks the recovery. Returns `false` if a stall weakened the checks. */
async function inject(
  scene: Scene,
  fault: Fault & Pick<Build, 'entry'>,
  hasShards: boolean,
  keepsCrashCounts = false,
): Promise<boolean> {
  const { deployment, workload, calls } = scene;
  const { entry, run, keepsLimits, isGraceful, crashesOwner } = fault;
  // A stall on a loaded host is another fault: no process can reach the database.
  const stallsBefore = deployment.stallCount;
  const countStalls = () => deployment.stallCount - stallsBefore;
  // Crash counts would add up across faults and delay actors for minutes. A graceful restart resets them.
  // Even crashes that have delayed nothing yet would be blamed on a fault that crashes no owner.
  const suspectPattern = crashesOwner ? /Restart delayed/ : CRASH_NOTES;
  const hasSuspects =
    !keepsCrashCounts && suspectPattern.test(deployment.log.slice(workload.crashLogStart));
  if (hasSuspects || deployment.processes.some(({ build }) => build.entry !== entry)) {
    // Each entry point compiles the machine differently, so with shards, returning to one would be a rollback.
    const { version } = (deployment.processes[0] as ServiceProcess).build;
    workload.mayReject = hasShards;
    await deployment.roll({ entry, version: hasShards ? version + 1 : version });
    workload.mayReject = false;
    await expectRecovery(scene, hasShards);
    workload.crashLogStart = deployment.log.length;
  }
  if (crashesOwner) deployment.note('an owner will crash');
  const countStarts = () => deployment.getJobStarts(WITNESS).length;
  const [startsBefore, launchesBefore] = [countStarts(), deployment.launchCount];
  const startedAt = Date.now();
  const causedTakeovers = await run(scene);
  deployment.note('the cause is gone');
  await expectRecovery(scene, hasShards);
  await workload.expectWatchers({ mayHaveGaps: !isGraceful || countStalls() > 0 });
  if (keepsLimits && countStalls() === 0) calls?.expectWithinLimit(startedAt);
  const takeovers = causedTakeovers + countStalls();
  // A shard can also move whenever a process joins or comes back.
  const moves = hasShards ? takeovers + deployment.launchCount - launchesBefore : 0;
  expect(countStarts() - startsBefore).toBeLessThanOrEqual(takeovers + moves);
  if (countStalls() > 0) return false;
  const log = deployment.log.slice(workload.crashLogStart);
  expect(CRASH_NOTES.test(log) ? null : log.match(/.*Restart delayed.*/g)).toBeNull();
  return true;
}

async function runFaults(deployment: Deployment, variant: Variant): Promise<void> {
  const { processes, usesPgBouncer, options, fewFaults, keepsCrashCounts } = variant;
  const seed = 3 * Number(SEED) + variants.indexOf(variant);
  const serviceOptions = { ...options, ...JSON.parse(SERVICE_OPTIONS) };
  const hasShards = serviceOptions.shards > 1;
  const drawn = ENTRIES[(Number(SEED) + variants.indexOf(variant)) % ENTRIES.length];
  const entry = (ENTRY ?? drawn) as Build['entry'];
  await deployment.start(
    { release: RELEASE, version: 1, entry },
    { processes: Number(PROCESSES ?? processes), usesPgBouncer, serviceOptions },
  );
  await deployment.primary.query(INSTALL_DISK);
  const workload = new Workload(deployment, seed);
  const calls = hasShards ? new CallMonitor(deployment) : undefined;
  const scene: Scene = { deployment, workload, calls, pick: createPicker(seed) };
  await workload.start();
  await calls?.start(workload);
  workload.watch();
  await expectRecovery(scene, hasShards);
  const connections = { excesses: [], mostSessions: 0 };
  void watchConnections(deployment, usesPgBouncer, connections);
  const names =
    FAULTS?.split(',') ?? (isThorough && !keepsCrashCounts ? Object.keys(faults) : fewFaults);
  for (let round = 0; round < Number(ROUNDS); round++) {
    for (const remaining = [...names]; remaining.length > 0;) {
      const name = scene.pick(remaining);
      remaining.splice(remaining.indexOf(name), 1);
      const fault = faults[name];
      if (!fault) throw new Error(`Unknown fault "${name}". Valid: ${Object.keys(faults).join()}`);
      for (let attempt = 1; ; attempt++) {
        deployment.note(`FAULT: ${name}`);
        if (await inject(scene, { entry, ...fault }, hasShards, keepsCrashCounts)) break;
        if (attempt === MAX_ATTEMPTS)
          throw new Error(
            `The test stalled in ${attempt} attempts of "${name}". Use a less busy host.`,
          );
      }
      expect(connections.excesses).toEqual([]);
    }
  }
  expect(connections.mostSessions).toBeGreaterThan(0);
  await workload.expectBalances();
  await workload.expectBoundedBookkeeping();
  expect(new Set(deployment.getJobStarts(WITNESS)).size).toBe(1);
}

describeOnPostgres('a service on PostgreSQL', () => {
  test.concurrent.each(variants)(
    'keeps working and conserves money through random faults, $name',
    async (variant) => {
      const deployment = new Deployment();
      const logName = `faults-${variant.name.replace(' ', '-')}`;
      try {
        await runFaults(deployment, variant);
      } catch (error) {
        const injected = deployment.log.match(/(?<=FAULT: ).*/g)?.join(', ');
        const text = `SEED=${SEED} failed after: ${injected}\n${error}\nEnd of store/postgres-${logName}.log:\n${deployment.log.slice(-1500)}`;
        throw new Error(text, { cause: error });
      } finally {
        await deployment.stop(logName);
      }
      expect(deployment.log).not.toContain('app-secret');
    },
    Number(ROUNDS) * 1_200_000,
  );
});
