import { once } from 'node:events';
import { mkdirSync, readdirSync, readFileSync, renameSync, rmSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { setTimeout as pause } from 'node:timers/promises';
import { expect, it } from '@jest/globals';
import { eventually } from '../../support/wait-until.ts';
import { createCliRunner, cliBin } from '../../support/processes/cli-runner.ts';
import { some } from '../../support/runs.ts';

const cli = createCliRunner();
const echo = readFileSync(join(import.meta.dirname, '../../../machines/echo/echo.ts'), 'utf8');
const command = 'test -w echo --bin mine.ts --node-count 1 --time-limit 1 --watch'.split(' ');

/** Creates a directory that contains an echo node, and returns the path of the node's file. */
function writeNode(folder: string): string {
  mkdirSync(join(cli.folder, folder));
  const file = join(cli.folder, folder, 'mine.ts');
  writeFileSync(file, echo);
  return file;
}

it('maelstate test --watch reruns the test on each file change until Ctrl-C', async () => {
  const file = writeNode('changing');
  const { child, end } = cli.start(command, 'changing');
  let text = '';
  child.stdout?.on('data', (chunk) => (text += chunk));
  const waitForOutput = (pattern: RegExp) => eventually(async () => expect(text).toMatch(pattern));
  await waitForOutput(/^VALID /);
  writeFileSync(file, 'export const nothing = 0;\n');
  await waitForOutput(/^VALID .*\n.*The default export of .*mine\.ts is not a node/);
  writeFileSync(file, echo);
  await waitForOutput(/mine\.ts[^]*\nVALID /);
  child.kill('SIGINT');
  expect(await end).toMatchObject({ status: 0 });
});

it('maelstate test --watch exits when it cannot save results', async () => {
  writeNode('full');
  writeFileSync(join(cli.folder, 'full/store'), 'a file in place of the store directory');
  const { child, end } = cli.start(command, 'full');
  const timer = setTimeout(() => child.kill('SIGKILL'), 20_000);
  const { status, stderr } = await end;
  clearTimeout(timer);
  expect(stderr).toMatch(/Cannot write .*store\/echo/);
  expect(status).toBe(255);
});

it('maelstate test --watch continues after an imported directory is renamed', async () => {
  const file = writeNode('moving');
  const [before, after] = [join(cli.folder, 'moving/old'), join(cli.folder, 'moving/new')];
  mkdirSync(before);
  writeFileSync(join(before, 'setup.ts'), 'globalThis.isReady = true;');
  writeFileSync(file, `import './old/setup.ts';\n${echo}`);
  const build = 'build mine.ts -o built.cjs';
  await cli.start(build.split(' '), 'moving').end;
  const args = [...command.with(4, 'built.cjs'), `'${cliBin}' ${build}`];
  const { child, end } = cli.start(args, 'moving');
  let text = '';
  child.stdout?.on('data', (chunk) => (text += chunk));
  await eventually(async () => expect(text).toMatch(/^VALID /));
  renameSync(before, after);
  writeFileSync(file, `import './new/setup.ts';\n${echo}`);
  await eventually(async () => expect(text).toMatch(/\nVALID /));
  child.kill('SIGINT');
  expect(await end).toMatchObject({ status: 0 });
});

it('maelstate test --watch follows imports, even if they are broken at first', async () => {
  const file = writeNode('importing');
  const [helper, settings] = [join(file, '../lib/helper.ts'), join(cli.folder, 'settings.json')];
  mkdirSync(join(helper, '..'));
  writeFileSync(helper, 'not TypeScript');
  writeFileSync(settings, '{}');
  writeFileSync(file, `import './lib/helper.ts';\n${echo}`);
  const { child, end } = cli.start(command, 'importing');
  let text = '';
  child.stdout?.on('data', (chunk) => (text += chunk));
  const waitForOutput = (pattern: RegExp) => eventually(async () => expect(text).toMatch(pattern));
  await waitForOutput(/helper\.ts/);
  writeFileSync(helper, "import all from '../../settings.json'; if (all.error) throw all.error;");
  await waitForOutput(/\nVALID /);
  writeFileSync(settings, '{"error":"changed settings"}');
  await waitForOutput(/changed settings/);
  child.kill('SIGINT');
  expect(await end).toMatchObject({ status: 0 });
});

it('maelstate test --watch ignores an imported JSON file that the node writes', async () => {
  const file = writeNode('saving');
  writeFileSync(join(file, '../state.json'), '{}');
  const save = `import fs from 'node:fs'; import state from './state.json';
    fs.writeFileSync('state.json', JSON.stringify(state));`;
  writeFileSync(file, `${save}\n${echo}`);
  const { child, end } = cli.start([...command, '--simulate'], 'saving');
  await once(child.stdout!, 'data');
  await pause(3000);
  child.kill('SIGINT');
  expect((await end).stdout).toMatch(/^VALID .*\n$/);
});

it.each(some(['out', 'lib', 'lib/setup.ts'], 1))(
  'maelstate test --watch reruns the test when %s is deleted and restored',
  async (deleted) => {
    const project = `deleted-${deleted.replace('/', '-')}`;
    const files = {
      'lib/setup.ts': 'globalThis.isReady = true;',
      'out/mine.ts': `import '../lib/setup.ts';\n${echo}`,
    };
    const write = (prefix: string) => {
      for (const [name, source] of Object.entries(files).filter(([path]) =>
        path.startsWith(prefix),
      )) {
        mkdirSync(join(cli.folder, project, name, '..'), { recursive: true });
        writeFileSync(join(cli.folder, project, name), source);
      }
    };
    write('');
    const { child, end } = cli.start(command.with(4, 'out/mine.ts'), project);
    let text = '';
    child.stdout?.on('data', (chunk) => (text += chunk));
    const waitForOutput = (pattern: RegExp) =>
      eventually(async () => expect(text).toMatch(pattern));
    await waitForOutput(/^VALID /);
    rmSync(join(cli.folder, project, deleted), { recursive: true });
    await waitForOutput(/\.ts/);
    write(deleted);
    await waitForOutput(/\nVALID /);
    child.kill('SIGINT');
    expect(await end).toMatchObject({ status: 0 });
  },
);

it('maelstate test --watch reloads a workload and its settings when one of its imports changes', async () => {
  writeNode('workload');
  const limit = join(cli.folder, 'limit.ts');
  writeFileSync(limit, 'export default 1000;');
  writeFileSync(
    join(cli.folder, 'workload/own.mjs'),
    `import { defineWorkload, oneRequest, replyOf, Suspicion, Type } from 'maelstate/workload';
    import limit from '../limit.ts';
    export default defineWorkload({
      name: 'own',
      settings: { limit: Type.Integer({ default: limit }) },
      replies: { echo: replyOf('echo_ok', { echo: Type.Integer() }) },
      operations: { echo: {} },
      createSession: () => oneRequest(() => ({ type: 'echo', echo: 1 }), () => null),
      createSource: () => ({ next: () => ({ f: 'echo', value: null }) }),
      createChecker(settings) {
        const finding = new Suspicion('limit', 'The limit is 0.');
        if (settings.limit === 0) finding.add({ value: 0 });
        return { conclude: () => ({ findings: [finding] }) };
      },
    });`,
  );
  const { child, end } = cli.start([...command.with(2, './own.mjs'), '--simulate'], 'workload');
  let text = '';
  child.stdout?.on('data', (chunk) => (text += chunk));
  await eventually(async () => expect(text).toMatch(/^VALID /));
  writeFileSync(limit, 'export default 0;');
  await eventually(async () => expect(text).toMatch(/\nINVALID /));
  child.kill('SIGINT');
  await end;
});

it('maelstate test --watch runs --test-count tests', async () => {
  const counter = join(import.meta.dirname, '../../../machines/how-to/shared-counter.ts');
  const args = `test -w g-counter --bin ${counter} --simulate --time-limit 5 --seed 1 --test-count 2 --watch`;
  const { child, end } = cli.start(args.split(' '), 'count');
  await once(child.stdout!, 'data');
  child.kill('SIGINT');
  expect((await end).stdout).toMatch(/^VALID /);
  const runs = readdirSync(join(cli.folder, 'count/store/g-counter'));
  expect(runs.filter((name) => name !== 'latest')).toHaveLength(2);
});

it('maelstate test --watch exits on Ctrl-C during a simulation', async () => {
  writeNode('interrupted');
  const args = [...command.with(8, '600'), '--simulate', '--speed', '1', '--rate', '500'];
  const { child, end } = cli.start(args, 'interrupted');
  await cli.untilUnderWay('interrupted');
  child.kill('SIGINT');
  expect(await end).toMatchObject({ status: 0 });
});
