import { execFile } from 'node:child_process';
import { mkdtempSync, readFileSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { delimiter, dirname, join } from 'node:path';
import { promisify } from 'node:util';
import { afterEach, expect, test } from '@jest/globals';
import { waitUntil } from '../../support/wait-until.ts';
import {
  type Build,
  CURRENT_RELEASE,
  Deployment,
  type ServiceProcess,
} from '../../support/postgres/bank/deployment.ts';
import { WITNESS, Workload } from '../../support/postgres/bank/workload.ts';
import { describeOnPostgres } from '../../support/postgres/describe-on-postgres.ts';
import { getProgram } from '../../support/postgres/postgres-server.ts';
import { PREVIOUS_RELEASE, withReleases } from '../../support/releases.ts';
import { some } from '../../support/runs.ts';

const page = readFileSync(join(CURRENT_RELEASE, 'docs/how-to/operations/postgres.md'), 'utf8');

/** Returns the code blocks of a section of the manual. */
function getBlocks(heading: string): string[] {
  const section = page.split(/^#+ /m).find((text) => text.startsWith(`${heading}\n`)) ?? '';
  const blocks = Array.from(section.matchAll(/```\w+\n(.*?)```/gs), ([, code]) => code as string);
  if (blocks.length === 0) throw new Error(`The section "${heading}" has no code`);
  return blocks;
}

const run = promisify(execFile);
let deployment: Deployment;
afterEach(() => deployment.stop('procedure'));

async function start(release = CURRENT_RELEASE): Promise<Workload> {
  deployment = new Deployment();
  await deployment.start({ release, version: 1, entry: 'cli' });
  const workload = new Workload(deployment, 1);
  await workload.start();
  await workload.expectProgress();
  return workload;
}

/** Returns the standbys and then the owner. */
async function listOwnerLast(): Promise<ServiceProcess[]> {
  const owner = await waitUntil(async () => {
    for (const target of deployment.processes) {
      const { body } = await deployment.request(target, 'GET', '/status');
      if (body?.service?.role === 'owner') return target;
    }
    return undefined;
  }, 'a process reports that it is the owner');
  return [...deployment.processes.filter((one) => one !== owner), owner];
}

/** Replaces one process at a time, and checks that the clients are served in between. */
async function deploy(workload: Workload, changes: Partial<Build>, order?: ServiceProcess[]) {
  for (const old of order ?? (await listOwnerLast())) {
    await deployment.replace(old, changes);
    await workload.expectProgress();
  }
}

describeOnPostgres('the procedures for PostgreSQL', () => {
  test('a rolling deployment and a rollback each convert every balance once', async () => {
    const workload = await start();
    const address = `http://127.0.0.1:${deployment.processes[0]?.port}`;
    const plan = (VERSION: string) =>
      run(join(CURRENT_RELEASE, 'bin/maelstate'), ['plan', 'account.ts', '--address', address], {
        cwd: deployment.getProject(CURRENT_RELEASE),
        env: { ...process.env, VERSION },
      });
    expect((await plan('2')).stdout).toMatch(/actors: 7$.*^Blocked.*: 0$/ms);
    await deploy(workload, { version: 2 });
    await workload.send('new', { type: 'deposit', dollars: 1 });
    await expect(plan('1')).rejects.toMatchObject({
      stdout: expect.stringMatching(/actors: 8$.*^Blocked.*: 8$/ms),
    });
    await workload.expectBalances();
    workload.resume();
    await deploy(workload, { version: 1, convertsBack: true });
    await workload.expectBalances();
    // With the owner replaced last, a deployment interrupts a promise only once.
    await waitUntil(() => deployment.findJobHosts(WITNESS).length === 1, 'the promise runs');
    expect(deployment.getJobStarts(WITNESS)).toHaveLength(3);
  }, 300_000);

  test('an index is built under load without interrupting promises', async () => {
    const workload = await start();
    const [statement = ''] = getBlocks('Add an index');
    await deployment.primary.query(statement);
    const valid = `SELECT FROM pg_index WHERE indexrelid = 'maelstate.by_customer'::regclass AND indisvalid`;
    expect(await deployment.primary.query(valid)).toHaveLength(1);
    await workload.expectProgress();
    await workload.expectBalances();
    expect(deployment.getJobStarts(WITNESS)).toHaveLength(1);
  }, 300_000);

  test('a restored database has the earlier state, and new invocations get new IDs', async () => {
    const workload = await start();
    const cwd = mkdtempSync(join(tmpdir(), 'dump-'));
    deployment.cleanups.push(() => rmSync(cwd, { recursive: true }));
    const env = {
      PATH: [dirname(getProgram('pg_dump')), process.env['PATH']].join(delimiter),
      MAELSTATE_POSTGRES: deployment.primary.getUrl(),
    };
    const pay = async () => {
      await workload.send('wallet', { type: 'work', job: 'pay' });
      await waitUntil(
        async () => (await workload.get('wallet')).value === 'idle',
        'the payment ends',
      );
    };
    const [dump = '', restore = ''] = getBlocks('Restore the database');
    await pay();
    await workload.pause();
    await run('sh', ['-ec', dump], { cwd, env });
    await workload.send('ann', { type: 'deposit', dollars: 1000 });
    await pay();

    const stopped = [...deployment.processes];
    await Promise.all(stopped.map((one) => deployment.kill(one, 'SIGTERM')));
    await run('sh', ['-ec', restore], { cwd, env });
    for (const { port, build } of stopped) await deployment.launch(port, build);

    await pay();
    workload.resume();
    await workload.expectProgress();
    await workload.expectBalances();
    expect(new Set(deployment.getJobStarts('wallet')).size).toBe(3);
    await waitUntil(() => deployment.findJobHosts(WITNESS).length === 1, 'the promise runs');
    expect(new Set(deployment.getJobStarts(WITNESS)).size).toBe(1);
  }, 300_000);
});

withReleases(describeOnPostgres)('an earlier release on PostgreSQL', () => {
  test('shares the schema through an upgrade, a rollback, and crashes', async () => {
    const workload = await start(PREVIOUS_RELEASE);
    const keyed: string[] = [];
    /** Sends one new deposit and repeats all earlier ones, which other owners have applied. */
    const expectDeduplication = async () => {
      keyed.push(`key${keyed.length}`);
      for (const key of keyed) await workload.send('keyed', { type: 'deposit', dollars: 1 }, key);
      expect((await workload.get('keyed')).context.deposits).toBe(keyed.length);
    };
    for (const release of some([CURRENT_RELEASE, PREVIOUS_RELEASE, CURRENT_RELEASE], 2)) {
      await expectDeduplication();
      await deploy(workload, { release }, (await listOwnerLast()).slice(0, -1));
      // Each release takes over from a crashed process of the other release.
      for (let crash = 0; crash < 2; crash++) {
        const owner = (await listOwnerLast()).at(-1) as ServiceProcess;
        await deployment.kill(owner);
        await workload.expectProgress();
        await deployment.waitUntilReady(await deployment.launch(owner.port, owner.build));
        await workload.expectProgress();
        await expectDeduplication();
      }
      const remaining = deployment.processes.filter(({ build }) => build.release !== release);
      await deploy(workload, { release }, remaining);
    }
    await expectDeduplication();
    // The last release copied each key to `entries`, through the function that this release replaced.
    const copies = `SELECT FROM maelstate.entries WHERE key ~ '^(keys|earlierKeys) '`;
    await waitUntil(async () => (await deployment.primary.query(copies)).length === 0);
    await workload.expectBalances();
    expect(new Set(deployment.getJobStarts(WITNESS)).size).toBe(1);
    expect((await workload.get(WITNESS)).status).toBe('active');
  }, 600_000);
});
