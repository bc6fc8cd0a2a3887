// Builds the package and the executables in bin/ (`npm run build`). With `--if-changed`, which `npm
// test` uses, it skips the build if no source file is newer than the last build. It also runs after
// `npm ci` as the `postprepare` script, because npm warns users about packages that have a
// `prepare` script.
import { execSync } from 'node:child_process';
import { existsSync, readdirSync, statSync, writeFileSync } from 'node:fs';
import { fileURLToPath } from 'node:url';

const root = fileURLToPath(new URL('../../', import.meta.url));
const stampFile = `${root}dist/.built`;
// The templates of `maelstate new` include files from the test directories.
const sourceDirectories = ['src', 'machines', 'test/examples', 'test/machines', 'test/templates'];
const rootFiles = readdirSync(root).filter((name) => /\.(json|ts)$/.test(name));

const listFiles = (directory) =>
  readdirSync(root + directory, { recursive: true }).map((name) => `${directory}/${name}`);
const getModifiedTime = (name) => statSync(root + name).mtimeMs;

function isUpToDate() {
  if (!existsSync(stampFile)) return false;
  const sources = [...rootFiles, ...sourceDirectories.flatMap(listFiles)];
  return Math.max(...sources.map(getModifiedTime)) < statSync(stampFile).mtimeMs;
}

if (!process.argv.includes('--if-changed') || !isUpToDate()) {
  const run = (command) => execSync(command, { cwd: root, stdio: ['ignore', 'ignore', 'inherit'] });
  run('rolldown --config src/packaging/rolldown.config.ts --log-level warn');
  run('node src/packaging/emit-types.mjs');
  // Skip the nodes when npm builds a Git dependency, because they aren't part of the package.
  if (!('_PACOTE_NO_PREPARE_' in process.env)) run('node src/packaging/build-nodes.mjs');
  writeFileSync(stampFile, '');
}
