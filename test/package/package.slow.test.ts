import { existsSync, readdirSync, readFileSync, rmSync, statSync } from 'node:fs';
import { join } from 'node:path';
import { afterAll, describe, expect, it } from '@jest/globals';
import { readInspectorUrl } from '../support/processes/inspector-url.ts';
import { echoBin } from '../support/processes/cli-runner.ts';
import { parseLinks } from '../support/markdown.ts';
import { installPackage } from './installed-package.ts';
import { installNodeVersions } from './node-versions.ts';
import { UserFolder } from './user-folder.ts';

const root = join(import.meta.dirname, '../..');
const installed = installPackage();
const versions = Object.entries(installNodeVersions());
const [[, defaultNodeFolder] = []] = versions;
afterAll(() => rmSync(installed, { recursive: true }));

const createUserFolder = (name: string, nodeFolder = defaultNodeFolder as string) =>
  new UserFolder(installed, name, nodeFolder);

/** The commands in the task table of the Get started tutorial, in order. */
const lines = [
  ...readFileSync(join(root, 'docs/tutorials/get-started.md'), 'utf8').matchAll(
    /^\|.*`npx (.*?)`/gm,
  ),
].map(([, line]) => line as string);

/** The expected output of each command when it succeeds. */
const expected: Record<string, RegExp> = {
  test: /Everything looks good!/,
  explore: /3 valid, 0 invalid[^]*Everything looks good!/,
  diagram: /^$/, // The diagram is written to a file.
  build: /^Built node mine as mine/,
};

/** Adds flags that shorten a run, and a seed for which the fault has an effect within that time. */
function shortenRun(line: string): string {
  return line
    .replace(/ test /, '$&--node-count 2 --time-limit 2 --rate 50 --seed 1 ')
    .replace(/ explore /, '$&--node-count 2 --time-limit 5 --rate 20 --runs 3 --seed 1 ');
}

/** Runs a `new` command, and then the two commands that it suggests for the node and its test. */
async function generateAndTestNode(folder: UserFolder, command: string): Promise<void> {
  const output = await folder.run(command);
  const [tryCommand, testCommand] = [...output.matchAll(/^ {2}(?:npx )?(.*)$/gm)].map(
    ([, line]) => line,
  );
  expect(await folder.run(tryCommand as string)).toMatch(expected.test as RegExp);
  expect(await folder.run(testCommand as string)).toMatch(/^(# |ℹ )pass [1-9]/m);
}

/** Starts the inspector and runs a test that connects to it. */
async function inspect(folder: UserFolder): Promise<void> {
  const child = folder.start('maelstate', 'serve', '--port', '0');
  try {
    const page = await readInspectorUrl({ child });
    expect(await (await fetch(page)).text()).toMatch(/<!doctype html>/i);
    const line = shortenRun('maelstate test -w echo --bin mine.mts --simulate');
    const output = await folder.run(
      `${line} --inspect=${new URL('/', page.replace('http', 'ws')).href}`,
    );
    expect(output).toMatch(/inspection\.ndjson/);
  } finally {
    child.kill();
  }
}

const requests = [
  { type: 'init', msg_id: 1, node_id: 'n0', node_ids: ['n0'] },
  { type: 'echo', msg_id: 2, echo: 'hello' },
].map((body) => JSON.stringify({ src: 'c1', dest: 'n0', body }));

describe('the installed package', () => {
  it('finds the commands in the Get started tutorial', () => {
    const commands = lines.map((line) => line.split(' ')[1]);
    expect(commands).toEqual(['test', 'test', 'test', 'explore', 'diagram', 'build']);
  });

  it.concurrent.each(versions)(
    'runs the commands in the Get started tutorial on Node.js %s',
    async (version, nodeFolder) => {
      const folder = createUserFolder(`on-${version}`, nodeFolder);
      expect(await folder.run('node --version')).toMatch(new RegExp(`^v${version}`));
      await generateAndTestNode(folder, 'npx maelstate new mine');
      for (const line of lines) {
        const command = line.split(' ')[1] as string;
        expect(await folder.run(shortenRun(line))).toMatch(expected[command] as RegExp);
      }
      expect(folder.read('mine.svg')).toMatch(/^<svg [^]*<\/svg>\s*$/);
      folder.write('conversation', `${requests.join('\n')}\n`);
      expect(await folder.run('./mine < conversation')).toMatch(/"init_ok"[^]*"echo":"hello"/);
      await inspect(folder);
    },
    180_000,
  );

  it('generates a working node with new --like', async () => {
    const folder = createUserFolder('like');
    await generateAndTestNode(folder, 'maelstate new mine --like unique-ids');
    expect(folder.read('mine.mts')).toMatch(/generate[^]*id: 'mine'/);
  });

  it('builds a node that is about the same size as the bundled echo node', async () => {
    const folder = createUserFolder('build');
    await folder.run('maelstate new mine && maelstate build mine.mts');
    const test = shortenRun('maelstate test -w echo --bin mine');
    expect(await folder.run(test)).toMatch(expected.test as RegExp);
    const bundledSize = readFileSync(echoBin, 'utf8').length;
    // The installed package can have newer dependencies than the lockfile.
    expect(folder.read('mine').length / bundledSize).toBeCloseTo(1, 1);
  });

  it('contains every file that its user guides link to', () => {
    const folder = join(installed, 'node_modules/maelstate');
    const guides = readdirSync(folder, { recursive: true, encoding: 'utf8' }).filter((path) =>
      /^(README|machines\/.*|docs\/(tutorials|how-to)\/.*)\.md$/.test(path),
    );
    const links = guides.flatMap((page) =>
      parseLinks(page, readFileSync(join(folder, page), 'utf8')),
    );
    expect(guides.length).toBeGreaterThan(20);
    expect(links.filter((path) => !existsSync(join(folder, path)))).toEqual([]);
  });

  it('contains the documentation, examples, and engine sources, but no other sources', () => {
    const packagedFiles = readdirSync(join(installed, 'node_modules/maelstate'), {
      recursive: true,
      encoding: 'utf8',
    });
    expect(packagedFiles).toEqual(expect.arrayContaining(['README.md', 'CHANGELOG.md', 'LICENSE']));
    const sources = packagedFiles.filter((file) => /\.tsx?$/.test(file) && !file.endsWith('.d.ts'));
    expect(sources).toContain('src/replication/raft/machine.ts');
    const isShipped =
      /^(dist\/templates|machines|test\/examples|src\/replication|src\/actors\/store)\//;
    // The docs link to a few more source files.
    const { files } = JSON.parse(readFileSync(join(root, 'package.json'), 'utf8'));
    expect(sources.filter((file) => !isShipped.test(file) && !files.includes(file))).toEqual([]);
    expect(packagedFiles.filter((file) => /cli\/commands.*\.d\.ts$/.test(file))).toEqual([]);
    const tarball = readdirSync(installed).find((file) => file.endsWith('.tgz'));
    expect(statSync(join(installed, tarball as string)).size).toBeLessThan(3_650_000);
  });

  it.each([
    ['a fresh tsc --init', ' --init'],
    ['the generated tsconfig.json', ' --version'],
  ])(
    'has node templates that type-check with %s',
    async (_, tscFlag) => {
      const folder = createUserFolder(`types${tscFlag.trim()}`);
      const tsc = join(root, 'node_modules/.bin/tsc');
      await folder.run(tsc + tscFlag);
      for (const like of ['echo', 'unique-ids', 'simple-gossip', 'locks', 'flags']) {
        await folder.run(`maelstate new ${like} --like ${like}`);
      }
      expect(await folder.run(tsc)).toBe('');
      folder.write('wrong.mts', folder.read('echo.mts').replace('=> ({ echo:', '=> ({ ecko:'));
      const errors = (await folder.run(`${tsc} || true`))
        .split('\n')
        .filter((line) => /^\S/.test(line));
      expect(errors).toEqual([expect.stringMatching(/^wrong\.mts.*ecko/)]);
    },
    60_000,
  );
});
