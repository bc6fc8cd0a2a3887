import { execFileSync, spawnSync } from 'node:child_process';
import { mkdtempSync, realpathSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { afterAll, expect, test } from '@jest/globals';
import { compileBundle } from '../../src/bundler/load-module.ts';
import { describeFailedPackage } from '../../src/bundler/packages/package-error.ts';
import type { Bundle } from '../../src/bundler/rolldown/bundle.ts';
import { fixturePackages, installFixturePackages, installPackage } from './fixture-packages.ts';

const project = realpathSync(mkdtempSync(join(tmpdir(), 'package-files-')));
afterAll(() => rmSync(project, { recursive: true }));
installFixturePackages(project);

function write(name: string, text: string): string {
  writeFileSync(join(project, name), text);
  return join(project, name);
}

function run(file: string) {
  const { status, stdout, stderr } = spawnSync(process.execPath, [file], { encoding: 'utf8' });
  return { status, stdout, stderr };
}

function build(source: string, variant: 'readable' | 'minified' | 'unedited' = 'readable') {
  const args = [
    '--import',
    'maelstate/typescript',
    'print-bundle.ts',
    write('source.mjs', source),
    variant,
  ];
  const options = { cwd: import.meta.dirname, encoding: 'utf8' } as const;
  const result: Bundle = JSON.parse(execFileSync(process.execPath, args, options));
  return { ...result, file: write('built.cjs', result.code) };
}

/** Generates a module that prints an expression for each package, whose export is `use`. */
const printEach = (names: string[], expression: string) =>
  names
    .map((name, index) =>
      `import use from '${name}'; console.log('${name}', ${expression});`.replaceAll(
        /\buse\b/g,
        `use${index}`,
      ),
    )
    .join('\n');

const names = Object.keys(fixturePackages);

test.each(['readable', 'minified'] as const)(
  'packages in a %s bundle give the same results as in Node.js',
  (variant) => {
    const source = printEach(names, 'use()');
    const expected = run(write('plain.mjs', source));
    expect(expected).toMatchObject({ status: 0, stdout: expect.not.stringContaining('undefined') });
    const { file, packagesWithFiles } = build(source, variant);
    expect(run(file)).toEqual(expected);
    expect(names.filter((name) => !packagesWithFiles?.includes(name))).toEqual([
      'by-caller',
      'with-missing-driver',
    ]);
  },
);

test('functions keep their source code, which is part of the version of a machine', () => {
  installPackage(project, 'inlinable', {
    'index.js': `module.exports = (name) => { const file = name.trim(); return require(file); };`,
  });
  // Without the plugin, these packages can't be bundled.
  const excluded = new Set(['by-addon', 'with-missing-driver']);
  const source = `const __dirname = [], process = [], Map = [];
    ${printEach([...names.filter((name) => !excluded.has(name)), 'inlinable'], '`${use} ${() => [use, __dirname, process, Map]}`')}`;
  const expected = run(build(source, 'unedited').file);
  expect(expected.stdout).toContain('require(file)');
  expect(run(build(source).file)).toEqual(expected);
});

test('a package that only mentions require leaves the bundle unchanged', () => {
  installPackage(project, 'plain', {
    'index.js': `module.exports = [typeof require, require.main === module, '__dirname', require('os').EOL];`,
  });
  const source = printEach(['plain'], 'use');
  expect(build(source).code).toBe(build(source, 'unedited').code);
});

test('each evaluation of a bundle has its own copy of a file that is loaded by a computed name', () => {
  const built = build(`import use from 'by-computed-require'; __installed.results.push(use());`);
  const results: unknown[] = [];
  const evaluate = compileBundle(built.file, built, { results });
  evaluate();
  evaluate();
  expect(results).toEqual([['avril'], ['avril']]);
});

test('after an upgrade, a bundle warns, and its CommonJS packages read the data next to it', () => {
  const fixtures = ['by-dirname', 'by-resolve', 'by-import-meta'] as const;
  const copies = fixtures.map((name) => `rates-${name}`);
  const install = (version: string) => {
    for (const name of fixtures)
      installPackage(project, `rates-${name}`, fixturePackages[name], version);
  };
  install('1.0.0');
  const { file } = build(printEach(copies, 'use()'), 'minified');
  write('data.txt', 'copied');
  install('2.0.0');
  const { stdout, stderr } = run(file);
  for (const name of copies) {
    expect(stdout).toContain(`${name} ${name.endsWith('import-meta') ? '2.0.0' : 'copied'}`);
    expect(stderr).toMatch(new RegExp(`${name} 1.0.0.* 2.0.0`));
  }
});

test('a bundle names a package that needs its files and is no longer installed', () => {
  installPackage(project, 'fonts', {
    'index.js': `exports.a = require.resolve('./a.txt');`,
    'a.txt': '',
  });
  const { file } = build(`import 'fonts';`);
  rmSync(join(project, 'node_modules/fonts'), { recursive: true });
  expect(run(file).stderr).toMatch(/package "fonts", because version 1\.0\.0 is not.*a\.txt/);
});

test("a bundle doesn't load the addon of another version from a separate package", () => {
  const files = { 'index.js': `module.exports = require('by-addon/a.node');` };
  installPackage(project, 'hashes', files);
  const { file } = build(`import 'hashes';`);
  expect(run(file).status).toBe(0);
  installPackage(project, 'hashes', files, '2.0.0');
  expect(run(file).stderr).toContain('Cannot load the package "hashes"');
});

test.each([
  [['node_modules/a/a.js', 'node_modules/b/b.js', 'job.ts'], 'the package "a", used by "b"'],
  [['job.ts', 'node_modules/a/a.js'], undefined],
  [['node_modules/xstate/a.js', 'job.ts'], undefined],
])('an error with the frames %j is attributed to %s', (files, expected) => {
  const stack = ['Error', ...files.map((file) => `    at /app/${file}:1:1`)].join('\n');
  expect(describeFailedPackage({ stack })).toBe(expected);
});

test('a bundle whose package needs no files runs without access to them, and from node -e', () => {
  installPackage(project, 'homes', { 'index.js': 'exports.getHome = () => __dirname;' });
  const { code } = build(`import { getHome } from 'homes'; console.log(typeof getHome);`);
  const file = write('built.mjs', code);
  const permission = ['--permission', '--experimental-permission'].find((flag) =>
    process.allowedNodeEnvironmentFlags.has(flag),
  );
  for (const args of [
    [permission!, `--allow-fs-read=${file}`, file],
    ['-e', `import(${JSON.stringify(file)})`],
  ])
    expect(spawnSync(process.execPath, args, { encoding: 'utf8' }).stdout).toBe('function\n');
});

test('a file that a package loads by a computed name has a parent with a file name', () => {
  installPackage(project, 'parents', {
    'index.js': `module.exports = (name) => require('parents/' + name);`,
    'child.js': 'module.exports = typeof module.parent.filename;',
  });
  expect(run(build(`import load from 'parents'; console.log(load('child'));`).file).stdout).toBe(
    'string\n',
  );
});
