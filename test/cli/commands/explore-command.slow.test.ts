import { readFileSync, realpathSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { beforeAll, describe, expect, it } from '@jest/globals';
import { createEchoSource } from '../../support/nodes/echo-source.ts';
import { createCliRunner, type CliRun } from '../../support/processes/cli-runner.ts';

const cli = createCliRunner();

const bin = join(import.meta.dirname, '../../../bin/simple-gossip');
const exploreArgs =
  `explore -w broadcast --bin ${bin} --node-count 3 --time-limit 3 --rate 50 --jobs 2`.split(' ');

describe('explore when interrupted', () => {
  it('reports UNKNOWN and the number of skipped runs', async () => {
    const { child, end } = cli.start([...exploreArgs, '--runs', '100000']);
    // The first progress line shows that exploration started.
    child.stderr?.once('data', () => child.kill('SIGINT'));
    const { status, stdout } = await end;
    expect(stdout).toMatch(/stopped {2}\d+ runs skipped/);
    expect(status).toBe(2);
  });
});

describe('explore when a run fails', () => {
  // A node that is killed before it gossips loses the values that it acknowledged.
  const args = '--nemesis kill,slow --nemesis-interval 1 --seed 1 --runs 4'.split(' ');
  const store = join(cli.folder, 'failing/store/latest');
  let run: CliRun;
  let folder: string;
  beforeAll(async () => {
    run = await cli.run([...exploreArgs, ...args], 'failing');
    folder = realpathSync(store);
  });
  const readJson = (name: string) => JSON.parse(readFileSync(join(folder, name), 'utf8'));
  /** Runs the command that was printed in the row with this label. */
  const runPrintedCommand = (name: string) => {
    const command = new RegExp(`^ *${name} {2}(.*)$`, 'm').exec(run.stdout)?.[1] as string;
    return cli.runShell(command, 'failing');
  };

  it('reports INVALID and lists the failing seeds', () => {
    expect(run.stdout).toMatch(/runs {2}4, \d+ per minute: \d+ valid, [1-9]\d* invalid/);
    expect(run.stdout).toMatch(/failed {2}seeds \d/);
    expect(run.status).toBe(1);
  });

  it('shrinks the failure and saves the shrunk run', () => {
    expect(run.stdout).toMatch(/shrunk {2}to 1 fault and 1 operation in \d+ s\n/);
    expect(readJson('schedule.json')).toMatchObject([{ kind: 'kill' }]);
    expect(readJson('operations.json')).toMatchObject([{ f: 'broadcast' }]);
    expect(readJson('results.json')).toMatchObject({
      'valid?': false,
      workload: { 'lost-count': 1 },
    });
  });

  it('prints commands that reproduce the original failure and the shrunk failure', async () => {
    expect((await runPrintedCommand('failure')).status).toBe(1);
    expect((await runPrintedCommand('repeat')).status).toBe(1);
    expect(realpathSync(store)).not.toBe(folder);
    for (const name of ['results.json', 'history.ndjson', 'messages.ndjson', 'schedule.json']) {
      expect(readFileSync(join(store, name), 'utf8')).toBe(
        readFileSync(join(folder, name), 'utf8'),
      );
    }
  });
});

it('explore --fail-fast skips the remaining runs and shrinks the first failure', async () => {
  const args = '--nemesis kill --nemesis-interval 1 --seed 1 --runs 10000 --fail-fast'.split(' ');
  const { status, stdout } = await cli.run([...exploreArgs, ...args], 'fail-fast');
  expect(stdout).toMatch(/stopped {2}99\d\d runs skipped/);
  expect(stdout).toMatch(/shrunk {2}to 1 fault/);
  expect(status).toBe(1);
});

it('explore keeps an earlier summary if it ends without a result', async () => {
  writeFileSync(
    join(cli.folder, 'exit.ts'),
    `import { isMainThread } from 'node:worker_threads';\n${createEchoSource('0')}\nif (!isMainThread) process.exit(1);`,
  );
  writeFileSync(join(cli.folder, 'summary.json'), 'earlier');
  const { status } = await cli.run(
    'explore -w echo --bin exit.ts --runs 1 --out summary.json'.split(' '),
  );
  expect([status, readFileSync(join(cli.folder, 'summary.json'), 'utf8')]).toEqual([
    254,
    'earlier',
  ]);
});

it('explore counts the runs in which no restarted node received a request', async () => {
  const echo = join(import.meta.dirname, '../../../bin/echo');
  const flags = '--node-count 3 --time-limit 3 --rate 50 --nemesis kill --seed 1 --runs 2 --jobs 1';
  const { stdout } = await cli.run(`explore -w echo --bin ${echo} ${flags}`.split(' '));
  expect(stdout).toMatch(/In 2 of 2 runs, no restarted node .* --time-limit 40/);
});
