import { execFileSync } from 'node:child_process';
import fs from 'node:fs';
import { isBuiltin } from 'node:module';
import { tmpdir } from 'node:os';
import { join, relative } from 'node:path';
import { setImmediate } from 'node:timers/promises';
import { pathToFileURL } from 'node:url';
import { afterAll, afterEach, expect, it, jest } from '@jest/globals';
import fc from 'fast-check';
import { simulate } from 'maelstate/testing';
import { PrivateFiles } from '../../../../src/harness/runner/simulation/legacy/private-files.ts';
import { CURRENT_RELEASE, findRelease } from '../../../support/releases.ts';
import { runs, some } from '../../../support/runs.ts';

/** The warning of an invalid test whose twin used real files. */
const repeatedWrites = { node: 'n0', text: expect.stringContaining('repeated each write') };

const root = fs.mkdtempSync(join(tmpdir(), 'private-files-'));
afterAll(() => fs.rmSync(root, { recursive: true }));
afterEach(() => void jest.restoreAllMocks());

function createDirectory(): string {
  const directory = fs.mkdtempSync(join(root, 'case-'));
  fs.mkdirSync(join(directory, 'old'));
  for (const name of ['a', 'old/a']) fs.writeFileSync(join(directory, name), name);
  return directory;
}

const read = (path: string) => fs.readFileSync(path, 'utf8');
const operations: Record<string, (path: string, other: string) => unknown> = {
  read,
  list: (path) => fs.readdirSync(join(path, '..')),
  'list a URL': (path) => fs.readdirSync(pathToFileURL(join(path, '..'))),
  'list recursively': (path) =>
    fs
      .readdirSync(join(path, '..'), { recursive: true, withFileTypes: true })
      .map(({ parentPath, name }) => relative(path, join(parentPath, name)))
      .toSorted(),
  opendir: (path) => fs.opendirSync(path).closeSync(),
  'unlink the real path': (path) => fs.unlinkSync(fs.realpathSync(path)),
  statfs: (path) => void fs.statfsSync(path),
  exists: (path) => fs.existsSync(path),
  append: (path) => fs.appendFileSync(pathToFileURL(path), '+'),
  create: (path) => fs.writeFileSync(path, 'new', { flag: 'wx' }),
  open: (path) => fs.closeSync(fs.openSync(path, 'w')),
  rename: (path, other) => fs.renameSync(path, other),
  unlink: (path) => fs.unlinkSync(path),
  mkdir: (path) => void fs.mkdirSync(path, { recursive: true }),
  remove: (path) => fs.rmSync(path, { recursive: true }),
};

it('private files behave like real files, and leave the real files unchanged', () => {
  const name = fc.constantFrom('a', 'b', 'old', 'old/a', 'old/b', 'new', 'new/a');
  const step = fc.tuple(fc.constantFrom(...Object.keys(operations)), name, name);
  fc.assert(
    fc.property(fc.array(step, { minLength: 12 }), (steps) => {
      const perform = (directory: string) =>
        steps.map(([operation, path, other]) => {
          try {
            return operations[operation]!(join(directory, path), join(directory, other));
          } catch {
            return 'error';
          }
        });
      const directory = createDirectory();
      const files = new PrivateFiles();
      const results = files.run(() => perform(directory));
      files.close();
      expect(results).toEqual(perform(createDirectory()));
      expect(fs.readdirSync(directory, { recursive: true })).toHaveLength(3);
      for (const file of ['a', 'old/a']) expect(read(join(directory, file))).toBe(file);
    }),
    { numRuns: runs(50, 300) },
  );
});

it('an atomic write works in a directory that exists only as a copy', () => {
  const directory = join(createDirectory(), 'new');
  const { uid, gid } = fs.statSync(root);
  const files = new PrivateFiles();
  const text = files.run(() => {
    fs.mkdirSync(directory);
    const draft = join(fs.mkdtempSync(join(directory, 'draft-')), 'a');
    fs.writeFileSync(draft, 'saved');
    fs.chownSync(draft, uid, gid);
    fs.renameSync(draft, join(directory, 'a'));
    return read(join(directory, 'a'));
  });
  files.close();
  expect([text, fs.existsSync(directory)]).toEqual(['saved', false]);
});

it.each(
  Object.entries<(path: string) => unknown>({
    'promises.readFile': (path) => fs.promises.readFile(path, 'utf8'),
    'promises.stat': async (path) => (await fs.promises.stat(path)).size,
    'readFile and its callback': (path) =>
      new Promise((resolve) =>
        fs.readFile(path, 'utf8', (_, text) => resolve([text, fs.existsSync(path)])),
      ),
  }),
)('a private write to a new or existing file is visible to %s', async (_, use) => {
  const perform = async (path: string) => {
    fs.writeFileSync(path, 'saved');
    return use(path);
  };
  for (const name of ['new', 'a']) {
    const path = join(createDirectory(), name);
    const files = new PrivateFiles();
    const result = await files.run(() => perform(path)).finally(() => files.close());
    expect(result).toEqual(await perform(path));
  }
});

it('a pending read reports no error after its copy was deleted', () => {
  const stat = jest.spyOn(fs, 'stat').mockImplementation((() => {}) as never);
  const callback = jest.fn();
  const path = join(root, 'pending');
  const files = new PrivateFiles();
  files.run(() => {
    fs.writeFileSync(path, '');
    fs.stat(path, callback);
  });
  files.close();
  const complete = stat.mock.lastCall!.at(-1) as (error: Error) => void;
  complete(new Error('ENOENT'));
  expect(callback).not.toHaveBeenCalled();
});

it('a pending promise stays pending after its copy was deleted', async () => {
  jest.spyOn(fs.promises, 'stat').mockRejectedValue(new Error('ENOENT'));
  const path = join(root, 'pending');
  const files = new PrivateFiles();
  files.run(() => fs.writeFileSync(path, ''));
  const stat = () => files.run(() => fs.promises.stat(path));
  await expect(stat()).rejects.toThrow('ENOENT');
  const result = stat();
  files.close();
  expect(await Promise.race([result, setImmediate('pending')])).toBe('pending');
});

it('a link that exists only as a copy is readable', async () => {
  const link = join(createDirectory(), 'link');
  const files = new PrivateFiles();
  files.run(() => fs.symlinkSync('a', link));
  expect(files.run(() => fs.readlinkSync(link))).toBe('a');
  expect(await files.run(() => fs.promises.readlink(link))).toBe('a');
  files.close();
});

it('a write after the private files were closed leaves no file', async () => {
  const mkdtemp = jest.spyOn(fs, 'mkdtempSync');
  const path = join(root, 'late');
  const files = new PrivateFiles();
  const late = files.run(() => fs.promises.stat(root).then(() => fs.writeFileSync(path, '')));
  files.close();
  await late;
  expect([path, String(mkdtemp.mock.results[0]!.value)].filter(fs.existsSync)).toEqual([]);
});

/** Simulates an echo node with an invariant. `code` defines `onEcho`. */
function simulateFile(
  code: string,
  view = '{ node: () => ({}), invariant: () => undefined }',
  build = (file: string) => file,
) {
  const file = join(createDirectory(), 'node.ts');
  fs.writeFileSync(
    file,
    `import fs from 'node:fs';
import { defineProtocol, Json, reply, request } from 'maelstate';
import { setup } from 'xstate';
${code}
export const view = ${view};
export default setup({ schemas: defineProtocol({ echo: request({ echo: Json }, { echo: Json }) }) }).createMachine({
  context: ({ input }) => input,
  on: { echo: { actions: [onEcho, reply(({ event }) => ({ echo: event.body.echo }))] } },
});`,
  );
  return simulate({
    node: pathToFileURL(build(file)),
    workload: 'echo',
    nodeCount: 4,
    timeLimit: 1,
    rate: 10,
    seed: 1,
  });
}

it("simulate() with an invariant writes each line once, and keeps a test's spies working", async () => {
  for (const name of ['first', 'after restoring the spies']) {
    const log = join(root, name);
    const append = jest.spyOn(fs, 'appendFileSync');
    const mkdtemp = jest.spyOn(fs, 'mkdtempSync');
    // The trial runs have only three nodes.
    const { valid } = await simulateFile(`const onEcho = ({ context, event }) =>
      context.nodeIds.length > 3 && fs.appendFileSync(${JSON.stringify(log)}, JSON.stringify(event) + ';');`);
    fs.appendFileSync(log, 'own');
    expect(fs.appendFileSync).toHaveBeenLastCalledWith(log, 'own');
    const lines = read(log).split(';');
    expect([valid, lines.length > 1, lines.at(-1)]).toEqual([true, true, 'own']);
    expect(lines).toEqual([...new Set(lines)]);
    const directories = mkdtemp.mock.results.map(({ value }) => String(value));
    expect(directories.filter((path) => !path.startsWith(root)).map(fs.existsSync)).toEqual([
      false,
    ]);
    for (const spy of [append, mkdtemp]) spy.mockRestore();
    expect(jest.isMockFunction(fs.appendFileSync)).toBe(false);
  }
});

it('simulate() quotes the error of a module whose lock file prevents a second load', async () => {
  const lock = JSON.stringify(join(root, 'lock'));
  const { logs } = await simulateFile(`fs.mkdirSync(${lock}); const onEcho = () => {};`);
  expect([...new Set(logs.map(({ text }) => text))]).toEqual([
    expect.stringMatching(/share its variables, because .*EEXIST/),
  ]);
});

const viewWithClass = `{ node: () => ({ box: new Box() }),
      invariant: (nodes) => nodes.every(({ box }) => box instanceof Box) ? undefined : 'no box' }`;

/** Fails with private files, because `opendirSync` omits the copy of `path` from its real parent. */
const findInParent = `const entries = fs.opendirSync(path.slice(0, -'/scratch'.length));
  let entry; do entry = entries.readSync(); while (entry && entry.name !== 'scratch');
  entries.closeSync();
  if (!entry) throw new Error('no scratch')`;

for (const [name, body] of Object.entries({
  lister: "require('child_process').execFileSync('ls', [path], { stdio: 'pipe' })",
  reloader: 'delete require.cache[require.resolve(path)]; require(path)',
  finder: `const fs = require('fs'); ${findInParent}`,
})) {
  fs.mkdirSync(join(root, 'node_modules', name), { recursive: true });
  fs.writeFileSync(
    join(root, 'node_modules', name, 'index.js'),
    `exports.list = (path) => { ${body} };`,
  );
}

/** The bundler doesn't search packages for `opendirSync`, so this call fails in a twin. */
const findWithPackage = "require('finder').list(path)";

/** Ways to use a directory that the node has just created. */
const directoryUsers = {
  "a package's opendirSync": findWithPackage,
  'a subprocess': "execFileSync('ls', [path], { stdio: 'pipe' })",
  opendirSync: 'fs.opendirSync(path).closeSync()',
  readdirSync: 'fs.readdirSync(path)',
};

/** For each kind of invariant, a node's view and the condition for a violation. */
const invariants = {
  'a ghost variable': ['{ count: context.count }', 'hasBroken'],
  'a class': [
    '{ health: context.isBroken ? {} : new Health() }',
    '!(node.health instanceof Health)',
  ],
  'a symbol': ['{ health: context.isBroken ? null : healthy }', 'node.health !== healthy'],
  'plain data': ['{ isBroken: context.isBroken }', 'node.isBroken'],
};

// The test has four nodes, and its trials have three.
const nodesWithFiles = Object.entries(invariants).flatMap(([kind, [view, isViolated]]) =>
  Object.entries(directoryUsers).flatMap(([user, use]) =>
    [3, 4, 5].map((nodesForBug) => ({ kind, view, isViolated, user, use, nodesForBug })),
  ),
);

it.each(some(nodesWithFiles, 15))(
  "an invariant on $kind is right about a bug that needs $nodesForBug nodes, if $user reads a node's files",
  async ({ view, isViolated, user, use, nodesForBug }) => {
    const { valid, summary, history, logs } = await simulateFile(
      `${user === 'a subprocess' ? "import { execFileSync } from 'node:child_process';" : ''}
      class Health {}
      const healthy = Symbol('healthy');
      let hasBroken = false;
      const path = ${JSON.stringify(join(createDirectory(), 'scratch'))};
      const onEcho = ({ context }) => {
        fs.mkdirSync(path);
        try { ${use}; } finally { fs.rmdirSync(path); }
        context.count = (context.count ?? 0) + 1;
        if (context.count === 2 && context.nodeIds.length >= ${nodesForBug})
          context.isBroken = hasBroken = true;
      };`,
      `{ node: ({ context }) => (${view}),
        invariant: (nodes) => nodes.some((node) => ${isViolated}) ? 'broken' : undefined }`,
    );
    const hasBug = nodesForBug <= 4;
    expect([valid, summary.includes('invariant: broken')]).toEqual([!hasBug, hasBug]);
    // The bug is in a node's second request, so a false alarm would end the test earlier.
    expect(history.some(({ type }) => type === 'ok')).toBe(true);
    const warning = expect.stringMatching(/real files.*no scratch/s);
    // `readdirSync` can read the twin's private files, so no write is repeated.
    const writeWarnings = hasBug && user !== 'readdirSync' ? [repeatedWrites.text] : [];
    expect(logs.map(({ text }) => text)).toEqual(
      use === findWithPackage && nodesForBug > 3 ? [warning] : writeWarnings,
    );
  },
);

it("a node's own file error gets no warning about private files", async () => {
  const path = JSON.stringify(join(root, 'file-error'));
  const { valid, summary, logs } = await simulateFile(
    `const onEcho = () => { fs.mkdirSync(${path}, { recursive: true }); fs.writeFileSync(${path} + '/missing/state', ''); };`,
  );
  expect([valid, summary]).toEqual([false, expect.stringContaining('ENOENT')]);
  expect(logs.filter(({ text }) => text.includes('private copies'))).toEqual([]);
});

const importCreateRequire = "import { createRequire } from 'node:module';";
const writeState = "const file = path + '/state.json'; fs.writeFileSync(file, '{}');";
const realLink = join(createDirectory(), 'link');
fs.symlinkSync('a', realLink);
const defineLink = `const link = ${JSON.stringify(realLink)};`;

/**
 * Uses of files that fail with private copies, as a module's imports and a statement. The statement
 * has a new directory in the variable `path`, and `SCRATCH` stands for that path in a string.
 */
const fsBypasses = {
  opendirSync: ['', findInParent],
  require: ['', `${writeState} require(file)`],
  'require with a concatenated path': ['', `${writeState} require('/' + file.slice(1))`],
  createRequire: [importCreateRequire, `${writeState} createRequire(import.meta.url)(file)`],
  'a renamed require': [
    `${importCreateRequire} const load = createRequire(import.meta.url);`,
    `${writeState} load(file)`,
  ],
  loadEnvFile: ['', `${writeState} process.loadEnvFile(file)`],
  'require.resolve': ['', `${writeState} require.resolve(file)`],
  'require with a fixed path': [
    `${importCreateRequire} const require = createRequire(import.meta.url);`,
    `${writeState} require('SCRATCH/state.json')`,
  ],
  'loadEnvFile with a fixed path': ['', `${writeState} process.loadEnvFile('SCRATCH/state.json')`],
  'a package that reloads modules': [
    "import { list } from 'reloader';",
    `${writeState} list(file)`,
  ],
  'realpathSync.native': ['', 'fs.realpathSync.native(path)'],
  readlinkSync: [defineLink, "fs.appendFileSync(link, '+'); fs.readlinkSync(link)"],
  isSymbolicLink: [
    defineLink,
    "fs.appendFileSync(link, '+'); assert(fs.lstatSync(link).isSymbolicLink())",
  ],
  symlinkSync: ['', "fs.symlinkSync('../a', path + '/b'); fs.readFileSync(path + '/b')"],
  watch: ['', 'fs.watch(path).close()'],
  'an imported watch': ["import { watch } from 'node:fs';", 'watch(path).close()'],
  'a subprocess': [
    "import { execFileSync } from 'node:child_process';",
    "execFileSync('ls', [path], { stdio: 'pipe' })",
  ],
  "a package's subprocess": ["import { list } from 'lister';", 'list(path)'],
  'a subprocess that needs no import': [
    "const { execFileSync } = process.getBuiltinModule('child_process');",
    "execFileSync('ls', [path], { stdio: 'pipe' })",
  ],
  ...(isBuiltin('node:sqlite') && {
    SQLite: [
      "import { DatabaseSync } from 'node:sqlite';",
      "new DatabaseSync(path + '/db').close()",
    ],
  }),
};

/** Simulates a node that uses files only in the test itself, because its trials have three nodes. */
function simulateLateUse(
  [imports, use]: string[],
  [view, isViolated]: string[],
  hasBug: boolean,
  build?: (file: string) => string,
) {
  const scratch = join(createDirectory(), 'scratch');
  return simulateFile(
    `import assert from 'node:assert';
    ${imports}
    class Health {}
    const healthy = Symbol('healthy');
    let hasBroken = false;
    const path = ${JSON.stringify(scratch)};
    const onEcho = ({ context }) => {
      if (context.nodeIds.length < 4) return;
      fs.mkdirSync(path);
      try { ${use!.replace('SCRATCH', scratch)}; } finally { fs.rmSync(path, { recursive: true }); }
      context.count = (context.count ?? 0) + 1;
      context.isBroken = hasBroken = ${hasBug};
    };`,
    `{ node: ({ context }) => (${view}),
      invariant: (nodes) => nodes.some((node) => ${isViolated}) ? 'broken' : undefined }`,
    build,
  );
}

const lateBypasses = Object.entries(invariants).flatMap(([kind, invariant]) =>
  [true, false].flatMap((hasBug) =>
    Object.entries(fsBypasses).map(([user, bypass]) => ({ kind, invariant, user, bypass, hasBug })),
  ),
);

it.each(some(lateBypasses, Object.keys(fsBypasses).length))(
  "an invariant on $kind is right if $user first reads a node's files after the trials (bug: $hasBug)",
  async ({ invariant, bypass, hasBug }) => {
    const { valid, summary, logs } = await simulateLateUse(bypass, invariant, hasBug);
    expect([valid, summary.includes('invariant: broken'), logs]).toEqual([
      !hasBug,
      hasBug,
      hasBug ? [repeatedWrites] : [],
    ]);
  },
);

it.each([CURRENT_RELEASE, findRelease('51308ffe')].filter(Boolean))(
  'an invariant finds the bug of a node with a late subprocess that was built by %s',
  async (release) => {
    const build = (file: string) => {
      execFileSync(join(release, 'bin/maelstate'), ['build', file, '-o', `${file}.cjs`], {
        stdio: 'pipe',
      });
      return `${file}.cjs`;
    };
    const ghost = invariants['a ghost variable'];
    const { summary, logs } = await simulateLateUse(fsBypasses['a subprocess'], ghost, true, build);
    expect([summary, logs]).toEqual([
      expect.stringContaining('invariant: broken'),
      [repeatedWrites],
    ]);
  },
);

it.each([true, false])(
  'an invariant on plain data is right and gets a warning if its twin crashes after the trials (bug: %s)',
  async (hasBug) => {
    const { valid, logs } = await simulateLateUse(
      ['', findWithPackage],
      invariants['plain data'],
      hasBug,
    );
    expect(valid).toBe(!hasBug);
    expect(logs.map(({ text }) => text)).toEqual([
      expect.stringMatching(/whole test.*failed: .*no scratch/s),
    ]);
  },
);

it('the twin of a module that initializes itself in a promise has private files', async () => {
  const log = join(root, 'initialized');
  const { valid, history } = await simulateFile(
    `class Box {}
    let config; Promise.resolve().then(() => (config = { log: ${JSON.stringify(log)} }));
    const onEcho = ({ context }) => fs.appendFileSync(config.log, context.nodeIds.length > 3 ? '.' : '');`,
    viewWithClass,
  );
  expect(valid).toBe(true);
  expect(read(log)).toHaveLength(history.filter(({ type }) => type === 'ok').length);
});

it('the twin of a module that loads fixed names and paths at its top level has private files', async () => {
  const log = join(root, 'fixed-names');
  const config = join(root, 'config.json');
  fs.writeFileSync(config, '{}');
  const { valid, history } = await simulateFile(
    `${importCreateRequire} import 'finder';
    const require = createRequire(import.meta.url);
    const { appendFileSync } = require('fs');
    require(${JSON.stringify(config)});
    process.loadEnvFile(${JSON.stringify(config)});
    const { sep } = createRequire(import.meta.url)("path");
    const onEcho = ({ context }) => context.nodeIds.length > 3 && appendFileSync(${JSON.stringify(log)}, sep);`,
  );
  expect(valid).toBe(true);
  expect(read(log)).toHaveLength(history.filter(({ type }) => type === 'ok').length);
});

it('a node can remove what its subprocess created', async () => {
  const path = join(root, 'created');
  const { valid, logs } = await simulateFile(
    `import { execFileSync } from 'node:child_process';
    const path = ${JSON.stringify(path)};
    const onEcho = () => { execFileSync('mkdir', [path], { stdio: 'pipe' }); fs.rmdirSync(path); };`,
  );
  expect([valid, logs, fs.existsSync(path)]).toEqual([true, [], false]);
});

it('a view can use a subprocess that reads what the module wrote', async () => {
  const { valid } = await simulateFile(
    `import { execFileSync } from 'node:child_process';
    const path = ${JSON.stringify(join(root, 'viewed'))};
    const onEcho = () => {};`,
    `{ node() { fs.mkdirSync(path); execFileSync('rmdir', [path], { stdio: 'pipe' }); return {}; },
      invariant: () => undefined }`,
  );
  expect(valid).toBe(true);
});

it.each([
  ['no view', 'undefined'],
  ['an invariant', '{ node: () => ({}), invariant: () => undefined }'],
  [
    'a view that needs their result',
    '{ node: ({ context }) => ({ size: context.size && config.length }), invariant: () => undefined }',
  ],
])("a module's promises settle before the first request, with %s", async (_, view) => {
  const code = `let config; fs.promises.readFile(import.meta.filename).then((text) => (config = text));
    const onEcho = ({ context }) => (context.size = config.length);`;
  const { valid, logs } = await simulateFile(code, view);
  expect({ valid, logs }).toEqual({ valid: true, logs: [] });
});
