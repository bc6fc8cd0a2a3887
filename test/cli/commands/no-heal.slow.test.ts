import { copyFileSync, readFileSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { describe, expect, it } from '@jest/globals';
import { recordRun } from '../../../src/harness/report/recording/record-run.ts';
import { openRunFolder } from '../../../src/harness/report/run-folder.ts';
import { countMissingOverTime } from '../../../src/web/report/charts/missing-values.ts';
import { createCliRunner } from '../../support/processes/cli-runner.ts';
import { createCommandLine } from '../../support/processes/command-line.ts';

const { folder, run } = createCommandLine();
// Worker threads need the built command.
const builtCli = createCliRunner();
const bin = join(import.meta.dirname, '../../../bin/simple-gossip');
const cluster = `-w broadcast --bin ${bin} --node-count 3 --seed 1 --time-limit 2 --quiet-time 2 --rate 20 --no-heal`;

function writeSchedule(kind: string, nodes: string[]): string {
  writeFileSync(join(folder, 'faults.json'), JSON.stringify([{ kind, from: 1, to: 99, nodes }]));
  return '--schedule faults.json';
}

describe('--no-heal', () => {
  it.each([
    ['line', ['n1'], 1],
    ['total', ['n1'], 0],
    ['total', ['n0', 'n1', 'n2'], 0],
  ])(
    'gives the same verdict in test, check, and rerun: %s topology without %j',
    async (topology, nodes, status) => {
      const test = await run(
        `test ${cluster} --simulate --topology ${topology} ${writeSchedule('kill', nodes)}`,
      );
      expect(test.stdout).toMatch(/lasted +.* stayed down/);
      // A copied history has no run.json beside it.
      const checks = ['history.ndjson', 'history.edn'].map((name) => {
        copyFileSync(join(folder, 'store/latest', name), join(folder, name));
        return `check ${name} -w broadcast`;
      });
      const statuses = [test.status];
      for (const command of [...checks, 'check store/latest', 'rerun'])
        statuses.push((await run(command)).status);
      expect(statuses).toEqual(statuses.map(() => status));
    },
  );

  it.each([
    ['total', false],
    ['line', true],
  ])(
    'the convergence chart ends above 0 only after a failure: %s topology',
    async (topology, fails) => {
      const test = await run(
        `test ${cluster} --simulate --topology ${topology} ${writeSchedule('kill', ['n1'])}`,
      );
      const { values } = recordRun(openRunFolder(join(folder, 'store/latest')));
      const { missingCounts } = countMissingOverTime(
        values!,
        values!.list[0]!.delays.map((_, node) => `n${node}`),
        4,
      );
      expect([test.status === 1, missingCounts.at(-1)! > 0]).toEqual([fails, fails]);
      expect(Math.max(...missingCounts)).toBeGreaterThan(0);
    },
  );

  it('check measures the staleness of the running nodes if they stayed connected', async () => {
    await run(`test ${cluster} --simulate --topology total ${writeSchedule('pause', ['n1'])}`);
    const check = async (ms: number) =>
      (await run(`check store/latest --max-staleness ${ms}`)).status;
    expect([await check(5000), await check(0)]).toEqual([0, 1]);
  });

  it('check rejects --max-staleness if a running node stayed cut off', async () => {
    const cuts = { n0: ['n1', 'n2'] };
    const partition = { kind: 'partition', shape: 'one', cuts, from: 1, to: 99 };
    writeFileSync(join(folder, 'cut.json'), JSON.stringify([partition]));
    await run(`test ${cluster} --simulate --schedule cut.json`);
    for (const file of ['store/latest', 'store/latest/history.edn']) {
      const { status, stderr } = await run(`check ${file} --max-staleness 5000`);
      expect([status, stderr]).toEqual([254, expect.stringContaining('recorded with --no-heal')]);
    }
  });

  it('keeps a real process paused until the test ends', async () => {
    const { status, stdout } = await run(
      `test ${cluster} --topology line ${writeSchedule('pause', ['n1'])}`,
    );
    expect(stdout).toMatch(/not converged[^]*n1 stayed paused[^]*compared +n0 and n2/);
    expect(status).toBe(1);
  });

  it('gives no verdict on a challenge with latency targets', async () => {
    const { status, stdout } = await run(`challenge 3d --bin ${bin} --nemesis kill --no-heal`);
    expect([status, stdout]).toEqual([2, expect.stringContaining("doesn't measure latency")]);
  });

  it('explore shrinks a failure, but keeps the lasting fault and the quiet time', async () => {
    const { status, stdout } = await builtCli.run(
      `explore ${cluster} --topology line --nemesis kill --runs 20 --jobs 1 --fail-fast`.split(' '),
    );
    expect(stdout).toMatch(/shrunk +to 1 fault and 1 operation/);
    expect(status).toBe(1);
    const { options } = JSON.parse(
      readFileSync(join(builtCli.folder, 'store/latest/run.json'), 'utf8'),
    );
    expect(options).toMatchObject({
      noHeal: true,
      quietTime: 2,
      schedule: [{ nodes: ['n1'], to: 1e6 }],
    });
    expect(readFileSync(join(builtCli.folder, 'store/wrong.test.ts'), 'utf8')).toContain(
      'noHeal: true',
    );
  });
});
