// The cells of the matrix that start processes. See `matrix.slow.test.ts` for the others.
import { existsSync, mkdirSync, symlinkSync, writeFileSync } from 'node:fs';
import { basename, join } from 'node:path';
import { pathToFileURL } from 'node:url';
import { beforeAll, describe, expect, it } from '@jest/globals';
import { chromiumPath, launchChromium } from '../support/pages/chromium.ts';
import { createCliRunner } from '../support/processes/cli-runner.ts';
import { isThorough, runs, some } from '../support/runs.ts';
import { isSupported, root, type Row, rows } from './rows.ts';

const cli = createCliRunner();
const quote = (path: string) => JSON.stringify(join(import.meta.dirname, path));
const getRow = (name: string) => rows.find((row) => row.name === name)!;
const getBuiltExample = ({ file = '' }: Row) => join(root, 'bin', basename(file, '.ts'));
const isBuilt = (row: Row) => row.file !== undefined && existsSync(getBuiltExample(row));

const toFlags = (values: object = {}) =>
  Object.entries(values).flatMap(([name, value]) => {
    const flag = `--${name.replaceAll(/[A-Z]/g, (letter) => `-${letter.toLowerCase()}`)}`;
    return value === true ? [flag] : [flag, String(value)];
  });

/** Writes `node.ts` for a feature into a project that has this package installed. */
function writeProject({ name }: Row, isBuggy: boolean): string {
  const project = name.replaceAll(/\W/g, '-');
  const folder = join(cli.folder, project);
  if (mkdirSync(join(folder, 'node_modules'), { recursive: true }))
    symlinkSync(root, join(folder, 'node_modules/maelstate'));
  writeFileSync(
    join(folder, 'node.ts'),
    `import { features } from ${quote('features/index.ts')};
     export { view } from ${quote('features/feature.ts')};
     export default features[${JSON.stringify(name)}].create(${isBuggy});`,
  );
  return project;
}

describe('real processes', () => {
  // Bundling costs more than a short test, so the rows share one executable.
  beforeAll(async () => {
    const recipes = rows.filter((row) => row.file && !isBuilt(row));
    writeFileSync(
      join(cli.folder, 'any.ts'),
      `import { features } from ${quote('features/index.ts')};
       ${recipes.map(({ file }, index) => `import node${index} from ${JSON.stringify(file)};`).join('\n')}
       const recipes = { ${recipes.map(({ name }, index) => `'${name}': node${index}`).join()} };
       const name = process.env.MATRIX_ROW ?? 'rpc';
       export default recipes[name] ?? features[name].create(false);`,
    );
    const { status, stderr } = await cli.run(['build', 'any.ts']);
    if (status !== 0) throw new Error(stderr);
  });

  async function runWorkload(row: Row): Promise<string> {
    const { name, workload, nodeCount, options, load } = row;
    const bin = isBuilt(row) ? getBuiltExample(row) : join(cli.folder, 'any');
    const flags = toFlags({ workload, bin, nodeCount, timeLimit: 1, rate: 30, seed: 1, ...load });
    const command = [join(root, 'bin/maelstate'), 'test', ...flags, '--', ...toFlags(options)];
    const line = `MATRIX_ROW='${name}' '${command.join("' '")}'`;
    const { stdout, stderr } = await cli.runShell(line, `processes-${rows.indexOf(row)}`);
    return stdout + stderr;
  }

  // Raft needs enough CPU time to elect a leader, so these don't run concurrently.
  it.each(some(rows.filter(isBuilt), 1))('$name passes its workload', async (row) => {
    expect(await runWorkload(row)).toMatch(/^VALID/m);
  });

  it.concurrent.each(rows.filter((row, index) => !isBuilt(row) && (isThorough || index % 8 === 0)))(
    '$name passes its workload',
    async (row) => {
      expect(await runWorkload(row)).toMatch(/^VALID/m);
    },
  );
});

const checkedRows = [
  ...new Set([
    ...['node options', 'cycle', 'delayed raise'].map(getRow),
    ...rows.filter((row) => row.createBuggyNode && isSupported(row, 'Model checker')),
  ]),
];

it.each(checkedRows.slice(0, runs(1, Infinity)))(
  'verify saves a test and prints a replay command for the bug in: $name',
  async (row) => {
    const project = writeProject(row, true);
    const flags = toFlags({ workload: 'echo', bin: 'node.ts', output: 'bug.txt', ...row.bounds });
    const args = ['--', ...toFlags(row.options)];
    const { status, stdout } = await cli.run(['verify', ...flags, ...args], project);
    expect({ status, stdout }).toMatchObject({ status: 1 });

    const replay = /maelstate play (.*)/.exec(stdout)![1]!.split(' ');
    expect(replay).toEqual(expect.arrayContaining(toFlags(row.options)));
    const played = await cli.run(['play', '-o', 'page.html', ...replay], project);
    expect(played).toMatchObject({ status: 0, stderr: '' });

    const runTest = () => cli.runShell('node --import maelstate/typescript bug.test.ts', project);
    expect(await runTest()).toMatchObject({
      status: 1,
      stdout: expect.stringContaining('a node failed'),
    });
    writeProject(row, false);
    expect(await runTest()).toMatchObject({ status: 0 });
  },
);

it.each(isThorough ? rows : [getRow('cycle')])('diagram draws $name as SVG', async (row) => {
  const project = row.file ? '.' : writeProject(row, false);
  const drawn = await cli.run(
    ['diagram', row.file ?? 'node.ts', '--', ...toFlags(row.options)],
    project,
  );
  expect(drawn).toMatchObject({ status: 0, stdout: expect.stringMatching(/^<svg/) });
});

const describeInChromium = chromiumPath ? describe : describe.skip;

describeInChromium('the player page', () => {
  it.each(
    some(
      [
        ['promise', false, 'ask+n0+echo+7', 'n0 replies echo_ok 7'],
        ['node options', true, 'pass+800', 'a node failed'],
        ['cycle', true, 'pass+800', 'a node failed'],
      ],
      2,
    ),
  )('runs the node that uses: %s', async (name, isBuggy, step, text) => {
    const row = getRow(name);
    const project = writeProject(row, isBuggy);
    const flags = toFlags({ workload: 'echo', bin: 'node.ts', output: 'page.html' });
    await cli.run(['play', ...flags, '--', ...toFlags(row.options)], project);
    const browser = await launchChromium();
    try {
      const page = await browser.newPage();
      const errors: unknown[] = [];
      page.on('pageerror', (error) => errors.push(error));
      await page.goto(`${pathToFileURL(join(cli.folder, project, 'page.html'))}#2|start+1;${step}`);
      await page.getByText(text).first().waitFor();
      await page.keyboard.press('0'); // Shows the context of n0.
      await page.waitForTimeout(1000); // The player predicts failures after half a second.
      expect(await page.getByRole('alert').textContent()).toBe(isBuggy ? text : '');
      expect(errors).toEqual([]);
    } finally {
      await browser.close();
    }
  });
});
