import { setTimeout as delay } from 'node:timers/promises';
import { expect, test } from '@jest/globals';
import {
  CURRENT_RELEASE,
  Deployment,
  isAlive,
  POOL_SIZE,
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
 * - SEED selects the order and the details of the faults. Timing still varies.
 * - FAULTS is a comma-separated list of the faults to inject, and ROUNDS repeats them.
 * - PROCESSES is the number of processes, at least 2.
 * - SERVICE_OPTIONS holds additional options for `serve()` as JSON.
 * - RELEASE is the directory of another built release to test.
 */
const { SEED = '1', FAULTS, ROUNDS = runs(1, 3), PROCESSES = '2' } = process.env;
const { SERVICE_OPTIONS = '{}', RELEASE = CURRENT_RELEASE } = process.env;

/** The documented number of connections per process and machine. */
const MAX_CONNECTIONS = 4;

/**
 * Records each time that the server has more sessions than the processes may open. A session
 * outlives its client briefly, so an excess counts only if it lasts for three seconds.
 */
async function watchConnections(deployment: Deployment, usesPgBouncer: boolean, found: object[]) {
  const ended = new AbortController();
  deployment.cleanups.push(() => ended.abort());
  // PgBouncer keeps idle sessions that belong to no process.
  const query = `SELECT state, wait_event, left(query, 60) AS query FROM pg_stat_activity
    WHERE usename = 'app' AND backend_type = 'client backend' ${usesPgBouncer ? `AND state <> 'idle'` : ''}`;
  for (let streak = 0; !ended.signal.aborted; await delay(500)) {
    const sessions = await deployment.primary.query(query).catch(() => []);
    const limit = deployment.processes
      .map(({ build }) => (build.entry === 'pool' ? POOL_SIZE : MAX_CONNECTIONS))
      .reduce((sum, count) => sum + count, 0);
    streak = sessions.length > limit ? streak + 1 : 0;
    if (streak === 7) found.push({ limit, sessions });
  }
}

/** At the smallest size, the two routes divide the faults, except the faults that leave a session waiting on the server. */
function listFaults(usesPgBouncer: boolean): string[] {
  const isSelected = (name: string, index: number) =>
    isThorough ||
    !isPgBouncerInstalled ||
    ['index build', 'cut before Sync'].includes(name) ||
    (index + Number(SEED)) % 2 === Number(usesPgBouncer);
  return FAULTS?.split(',') ?? Object.keys(faults).filter(isSelected);
}

/** Injects a fault and checks the recovery. */
async function inject(scene: Scene, { entry, run }: Fault): Promise<void> {
  const { deployment, workload } = scene;
  const expectRecovery = async () => {
    for (const target of deployment.processes) await deployment.waitUntilReady(target);
    await workload.expectProgress();
    await expectReadiness(scene, true);
    await findOwner(scene);
  };
  if (entry && deployment.processes.some(({ build }) => build.entry !== entry)) {
    await deployment.roll({ entry });
    await expectRecovery();
  }
  const countStarts = () => deployment.getJobStarts(WITNESS).length;
  const startsBefore = countStarts();
  const maxRestarts = await run(scene);
  deployment.note('the cause is gone');
  await expectRecovery();
  expect(countStarts() - startsBefore).toBeLessThanOrEqual(maxRestarts);
  expect(deployment.processes.filter((one) => !isAlive(one))).toEqual([]);
}

async function runFaults(deployment: Deployment, usesPgBouncer: boolean): Promise<void> {
  const seed = 2 * Number(SEED) + Number(usesPgBouncer);
  await deployment.start(
    { release: RELEASE, version: 1, entry: 'url' },
    { processes: Number(PROCESSES), usesPgBouncer, serviceOptions: JSON.parse(SERVICE_OPTIONS) },
  );
  await deployment.primary.query(INSTALL_DISK);
  const workload = new Workload(deployment, seed);
  const scene: Scene = {
    deployment,
    workload,
    pick: createPicker(seed),
  };
  await workload.start();
  await findOwner(scene);
  const excessConnections: object[] = [];
  void watchConnections(deployment, usesPgBouncer, excessConnections);
  for (let round = 0; round < Number(ROUNDS); round++) {
    for (const remaining = listFaults(usesPgBouncer); remaining.length > 0;) {
      const name = scene.pick(remaining);
      remaining.splice(remaining.indexOf(name), 1);
      const fault = faults[name];
      if (!fault) throw new Error(`Unknown fault "${name}". Valid: ${Object.keys(faults).join()}`);
      deployment.note(`FAULT: ${name}`);
      await inject(scene, fault);
      expect(excessConnections).toEqual([]);
    }
  }
  await workload.expectBalances();
  expect(new Set(deployment.getJobStarts(WITNESS)).size).toBe(1);
}

describeOnPostgres('a service on PostgreSQL', () => {
  test.concurrent.each(isPgBouncerInstalled ? ['directly', 'through PgBouncer'] : ['directly'])(
    'keeps working and conserves money through random faults when it connects %s',
    async (route) => {
      const deployment = new Deployment();
      const name = `faults-${route.replace(' ', '-')}`;
      try {
        await runFaults(deployment, route !== 'directly');
      } catch (error) {
        const injected = deployment.log.match(/(?<=FAULT: ).*/g)?.join(', ');
        const text = `SEED=${SEED} failed after: ${injected}\nEnd of store/postgres-${name}.log:\n${deployment.log.slice(-1500)}`;
        throw new Error(text, { cause: error });
      } finally {
        await deployment.stop(name);
      }
      expect(deployment.log).not.toContain('app-secret');
    },
    Number(ROUNDS) * 900_000,
  );
});
