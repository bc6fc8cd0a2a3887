// Runs the tests that depend on XState internals against another XState release: `npm run test:xstate -- 5.30.0`.
// Additional arguments, such as test paths, are passed to Jest.
import { spawnSync } from 'node:child_process';
import { readFileSync } from 'node:fs';
import { fileURLToPath } from 'node:url';

const root = fileURLToPath(new URL('../../../', import.meta.url));
const [release = '5', ...jestArgs] = process.argv.slice(2);
const tests = [
  'test/node',
  'test/actors',
  'test/harness/model-checker',
  'test/harness/player',
  'test/harness/scenario',
  '--testPathIgnorePatterns=node_modules',
];

const run = (command, ...args) =>
  spawnSync(command, args, { cwd: root, stdio: 'inherit' }).status ?? 1;
const install = (version) =>
  run(
    'npm',
    'install',
    '--no-save',
    '--no-audit',
    '--no-fund',
    '--ignore-scripts',
    `xstate@${version}`,
  );
const getInstalledVersion = () =>
  JSON.parse(readFileSync(`${root}node_modules/xstate/package.json`, 'utf8')).version;

const originalVersion = getInstalledVersion();
process.on('SIGINT', () => {}); // let Jest exit on Ctrl+C, then restore the original version
let status = install(release);
try {
  process.stdout.write(
    `\nTesting with XState ${getInstalledVersion()} instead of ${originalVersion}\n\n`,
  );
  if (status === 0)
    status = run('npm', 'run', 'jest', '--', ...(jestArgs.length > 0 ? jestArgs : tests));
} finally {
  install(originalVersion);
}
process.exitCode = status;
