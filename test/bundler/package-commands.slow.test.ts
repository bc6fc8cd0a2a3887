import { execFileSync } from 'node:child_process';
import { mkdirSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { expect, test } from '@jest/globals';
import { ServiceProcess } from '../support/nats/service-process.ts';
import { createCliRunner } from '../support/processes/cli-runner.ts';
import { fixturePackages, installFixturePackages, installPackage } from './fixture-packages.ts';

const root = join(import.meta.dirname, '../..');
const { folder, run } = createCliRunner();
// As in a monorepo, the packages are above the nearest `node_modules`.
const app = join(folder, 'app');
mkdirSync(join(app, 'node_modules'), { recursive: true });
installFixturePackages(folder);

const maelstate = (line: string, ...args: string[]) => run([...line.split(' '), ...args], 'app');
const node = (file: string) =>
  execFileSync(process.execPath, [file], { cwd: app, encoding: 'utf8' });
const write = (name: string, text: string) => writeFileSync(join(app, name), text);
const quotePath = (path: string) => JSON.stringify(join(root, path));
const writeModule = (name: string, imported: string, original = 'machines/echo/echo.ts') =>
  write(name, `import '${imported}'; export { default } from ${quotePath(original)};`);

// A simulated node can't start a thread.
const names = Object.keys(fixturePackages).filter((name) => name !== 'by-worker');
const useAll = `${names.map((name, index) => `import use${index} from '${name}';`).join('\n')}
  const results = JSON.stringify([${names.map((_, index) => `use${index}()`)}]);`;
write('plain.mjs', `${useAll} console.log(JSON.stringify(results));`);
write('check.mjs', `${useAll} if (results !== ${node('plain.mjs')}) throw new Error(results);`);
writeModule('echo.ts', './check.mjs');
writeModule('order.ts', './check.mjs', 'test/support/actors/stored-order.ts');
writeModule('lock.ts', './check.mjs', 'test/harness/workloads/custom/lock.ts');

test.each([
  ['test -w echo --bin echo.ts --node-count 1 --time-limit 1', []],
  ['test -w echo --bin echo.ts --simulate --time-limit 1', []],
  ['explore -w echo --bin echo.ts --runs 2 --jobs 2', []],
  ['verify -w echo --bin echo.ts', []],
  ['diagram order.ts --format json', []],
  ['plan order.ts --backup', ['test/actors/stored/4.log']],
  ['explore -w ./lock.ts --runs 2 --jobs 2 --bin', ['test/harness/workloads/custom/lock-node.ts']],
])(
  'packages give the same results as in Node.js in %s',
  async (line, paths) => {
    const result = await maelstate(line, ...paths.map((path) => join(root, path)));
    expect(result).toMatchObject({
      status: 0,
      stderr: expect.not.stringMatching(/error|warning/i),
    });
  },
  120_000,
);

test('build names the packages that use their files, and run serves the source and the output', async () => {
  expect(await maelstate('build order.ts')).toMatchObject({
    status: 0,
    stderr: expect.stringMatching(/^Warning: .*by-addon.*by-import-meta/),
  });
  for (const file of ['order.ts', 'order']) {
    const service = new ServiceProcess(join(app, file), ['--port', '0']);
    await expect(service.address().finally(() => service.end())).resolves.toMatch(/^http/);
  }
}, 120_000);

test.each([
  ['build', `require('missing-driver')`, 'missing-driver'],
  ['diagram', `require('./a.node')`, 'a.node'],
  ['run --in-memory --port 0', `JSON.parse('')`, 'JSON'],
  [
    'run --in-memory --port 0',
    `new (require('worker_threads').Worker)(__dirname + '/gone.js')`,
    'gone.js',
  ],
])(
  '%s names a package that fails in %s, and the cause',
  async (command, code, cause) => {
    installPackage(folder, 'broken', { 'index.js': `module.exports = ${code};`, 'a.node': '' });
    writeModule('broken.ts', 'broken');
    const { status, stderr } = await maelstate(command, 'broken.ts');
    expect(stderr).toContain('the package "broken"');
    expect(stderr).toContain(cause);
    expect(status).toBeGreaterThan(0);
  },
  120_000,
);

test('an application that is bundled as CommonJS can import the service and the client', () => {
  write(
    'main.mjs',
    `import { serve } from ${quotePath('dist/service.js')};
    import { connect } from ${quotePath('dist/client.js')};
    import { createMachine } from ${quotePath('node_modules/xstate')};
    const door = createMachine({ id: 'door', initial: 'shut', states: { shut: { on: { push: 'open' } }, open: {} } });
    serve(door, { dataDir: 'data', log() {} }).then(async (doors) => {
      console.log((await doors.send('front', { type: 'push' })).value, typeof connect);
      await doors.close();
    });`,
  );
  const config = {
    input: 'main.mjs',
    platform: 'node',
    // esbuild leaves `import.meta` empty.
    transform: { define: { 'import.meta': '{}' } },
    output: { file: 'main.cjs', format: 'cjs', codeSplitting: false },
  };
  write('rolldown.config.mjs', `export default ${JSON.stringify(config)};`);
  execFileSync(join(root, 'node_modules/.bin/rolldown'), ['-c'], { cwd: app, stdio: 'pipe' });
  expect(node('main.cjs')).toBe('open function\n');
}, 120_000);
