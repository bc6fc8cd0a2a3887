// Builds the documentation site in dist/site (`npm run site`). `--open` serves it locally until you
// press Ctrl+C. `--base /maelstate/` sets the URL path under which the site is published.
import { execFile, spawn } from 'node:child_process';
import { once } from 'node:events';
import {
  cpSync,
  existsSync,
  mkdirSync,
  readFileSync,
  rmSync,
  symlinkSync,
  writeFileSync,
} from 'node:fs';
import { join } from 'node:path';
import { fileURLToPath } from 'node:url';
import { parseArgs, promisify } from 'node:util';

await import('../../dist/typescript.js'); // Registers the TypeScript loader for the next import.
const { Repository } = await import('./repository.ts');

const root = fileURLToPath(new URL('../../', import.meta.url));
const { values } = parseArgs({
  options: { open: { type: 'boolean' }, base: { type: 'string', default: '/' } },
});
const buildDirectory = join(root, 'node_modules/.cache/site');
const playerDirectory = join(buildDirectory, 'play');
const runDirectory = join(buildDirectory, 'run');

/** Runs a command and exits this process if the command fails. */
async function run(command, args, options = {}) {
  const child = spawn(command, args, { cwd: root, stdio: 'inherit', ...options });
  const [status] = await once(child, 'close');
  if (status !== 0) process.exit(status ?? 1);
}

/** Runs the CLI and captures its output. Rejects if the exit code isn't 0. */
function runMaelstate(cwd, args) {
  return promisify(execFile)('bin/maelstate', args, { cwd });
}

/** Installs the site's build tools separately from the project's dependencies. */
async function install() {
  const lock = 'package-lock.json';
  const readLockfile = (directory) =>
    existsSync(join(directory, lock)) && readFileSync(join(directory, lock), 'utf8');
  const isInstalled =
    existsSync(join(buildDirectory, 'node_modules')) &&
    readLockfile(buildDirectory) === readLockfile(import.meta.dirname);
  mkdirSync(buildDirectory, { recursive: true });
  cpSync(import.meta.dirname, buildDirectory, { recursive: true });
  if (!isInstalled) await run('npm', ['ci', '--no-audit', '--no-fund'], { cwd: buildDirectory });
}

/** Builds a player page for each node that the documentation embeds. */
async function buildPlayers() {
  const { embeddedNodes } = new Repository(root);
  mkdirSync(playerDirectory, { recursive: true });
  for (const [node, workload] of embeddedNodes) {
    const bin = `machines/${node}/${node}.ts`;
    const page = join(playerDirectory, `${node}.html`);
    await runMaelstate(root, ['play', '-w', workload, '--bin', bin, '-o', page]);
  }
}

/**
 * Runs a test that loses a value, and builds the example report and replay page for the home page.
 */
async function buildExampleReport() {
  rmSync(runDirectory, { recursive: true, force: true });
  mkdirSync(runDirectory, { recursive: true });
  // Link these directories so that the report's commands also work from the root of a clone.
  for (const name of ['bin', 'machines']) symlinkSync(join(root, name), join(runDirectory, name));
  const maelstate = (...args) => runMaelstate(runDirectory, args);
  const node = 'machines/simple-gossip/simple-gossip.ts';
  const testOptions = '--simulate --time-limit 20 --rate 100 --nemesis kill --seed 2';
  const { code } = await maelstate(
    'test',
    '-w',
    'broadcast',
    '--bin',
    node,
    ...testOptions.split(' '),
  ).catch((failure) => failure);
  if (code !== 1)
    throw new Error(
      `Expected the test for the example report to exit with code 1, but got ${code ?? 0}.`,
    );
  const file = join(runDirectory, 'store/latest/run.json');
  // Omit paths that exist only on the build host.
  const { play: _, cwd: __, ...saved } = JSON.parse(readFileSync(file, 'utf8'));
  writeFileSync(file, JSON.stringify(saved));
  await maelstate('report', 'store/latest');
  await maelstate('play', 'store/latest', '-o', 'steps.html');
}

/** Copies the example report and replay page to the site, and adds navigation links to them. */
function publishExampleReport() {
  const pages = [
    ['lost-value.html', 'store/latest/report.html', 'Report'],
    ['steps.html', 'steps.html', 'Step through it', ' id="player-link"'],
  ];
  for (const [name, source] of pages) {
    const links = pages.map(
      ([to, , text, attributes = '']) =>
        `<a href="${to}"${attributes}${to === name ? ' aria-current="page"' : ''}>${text}</a>`,
    );
    const nav = `<nav class="site" aria-label="Pages"><a href="${values.base}">maelstate</a>${links.join('')}</nav>`;
    const page = readFileSync(join(runDirectory, source), 'utf8');
    const file = join(root, 'dist/site/reports', name);
    writeFileSync(
      file,
      page.replace('<body>', () => `<body>\n${nav}`),
    );
  }
}

const playersBuilt = buildPlayers();
const reportBuilt = buildExampleReport();
await install();

const vitepress = join(buildDirectory, 'node_modules/vitepress/bin/vitepress.js');
const env = { ...process.env, SITE_BASE: values.base };
await Promise.all([
  run('node', [vitepress, 'build', buildDirectory], { env }),
  playersBuilt,
  reportBuilt,
]);
cpSync(playerDirectory, join(root, 'dist/site/play'), { recursive: true });
mkdirSync(join(root, 'dist/site/reports'), { recursive: true });
publishExampleReport();
if (values.open)
  await run('node', [vitepress, 'preview', buildDirectory, '--host', '127.0.0.1'], { env });
else
  process.stdout.write('Built the site in dist/site. To browse it, run: npm run site -- --open\n');
