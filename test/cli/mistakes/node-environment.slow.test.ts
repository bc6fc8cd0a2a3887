// Nodes that use parts of Node.js that a tool replaces or lacks.
import { mkdirSync, symlinkSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { pathToFileURL } from 'node:url';
import { describe, expect, it } from '@jest/globals';
import { chromiumPath, launchChromium } from '../../support/pages/chromium.ts';
import { createCliRunner, cliBin } from '../../support/processes/cli-runner.ts';
import { some } from '../../support/runs.ts';

const cli = createCliRunner();
const root = join(import.meta.dirname, '../../..');
mkdirSync(join(cli.folder, 'node_modules'));
symlinkSync(root, join(cli.folder, 'node_modules/maelstate'));
symlinkSync(join(root, 'node_modules/xstate'), join(cli.folder, 'node_modules/xstate'));
const write = (name: string, text: string) => writeFileSync(join(cli.folder, name), text);
write('package.json', '{"type":"module"}');

/** Writes an echo node. `atLoad` is on line 1, and `onRequest` is on line 2. */
function writeNode(atLoad: string, onRequest = ''): void {
  write(
    'node.ts',
    `${atLoad}
     const act = ({ context }) => { ${onRequest} };
     import { defineProtocol, Json, reply, request } from 'maelstate';
     import { setup } from 'xstate';
     export default setup({ schemas: defineProtocol({ echo: request({ echo: Json }, { echo: Json }) }) }).createMachine({
       context: ({ input }) => input,
       on: { echo: { actions: [act, reply(({ event }) => ({ echo: event.body.echo }))] } },
     });`,
  );
}
const run = (line: string, workload = 'echo') =>
  cli.run(`${line} -w ${workload} --bin node.ts`.split(' '));
const runScript = (file: string) => cli.runShell(`node --import maelstate/typescript ${file}`);

describe('a write to stdout', () => {
  const test = 'test --node-count 1 --time-limit 0.5 --rate 20 --seed 1';
  write(
    'simulate.ts',
    `import { simulate } from 'maelstate/testing';
     import node from './node.ts';
     console.log((await simulate({ node, workload: 'echo', timeLimit: 1 })).summary);`,
  );

  it.each(
    some(
      [
        ['process.stdout.write(text)', true],
        [
          'console.log(text); console.table([1]); console._stdout.write(text); writeSync(2, text)',
          false,
        ],
        ['writeSync(1, text)', true],
        ['fs.appendFileSync(1, text)', true],
        ['console.log(text); fs.write(1, text, () => {})', true],
      ],
      2,
    ),
  )('gets a warning exactly if it corrupts the output of a process: %s', async (code, fails) => {
    writeNode(String.raw`import fs, { writeSync } from 'node:fs'; const text = 'hello\n';`, code);
    expect((await run(test)).stdout.includes('a line that is not JSON')).toBe(fails);
    for (const { status, stdout } of [
      await run(`${test} --simulate`),
      await runScript('simulate.ts'),
    ])
      expect([status, stdout.includes('writes to stdout')]).toEqual([0, fails]);
  });

  it.each(['test --simulate', 'explore --runs 1'])(
    'gets a warning from %s while the module loads',
    async (command) => {
      writeNode(String.raw`process.stdout.write('hello\n');`);
      expect(await run(`${command} --time-limit 2`)).toMatchObject({
        status: 0,
        stdout: expect.stringContaining('writes to stdout'),
      });
    },
  );
});

it('many simulated nodes can add process listeners, and the limit stays the same', async () => {
  writeNode(
    "process.on('exit', () => {});",
    'if (process.getMaxListeners() !== 10) throw new Error();',
  );
  expect(await run('test --simulate --node-count 12 --time-limit 2')).toMatchObject({
    status: 0,
    stderr: '',
  });
});

it.each(
  some(
    [
      ['Promise.resolve().then(() => {})', 'promise'],
      ['queueMicrotask(() => {})', 'queueMicrotask'],
      ["new PassThrough().write('a', () => {})", 'nextTick'],
      ["stat('.', () => {})", 'file I/O'],
      ['setTimeout(() => {}, 1)', 'setTimeout'],
    ],
    2,
  ),
)('verify names the kind and the line of %s', async (code, kind) => {
  writeNode("import { stat } from 'node:fs'; import { PassThrough } from 'node:stream';", code);
  expect((await run('verify --node-count 1')).stderr).toMatch(
    new RegExp(`${kind}.*node\\.ts:2\\)`),
  );
});

it('explore closes the files that isolated nodes open', async () => {
  writeNode(
    "import { openSync } from 'node:fs'; openSync('node.log', 'a'); let owner;",
    'if ((owner ??= context.nodeId) !== context.nodeId) throw new Error();',
  );
  const flags = '-w echo --bin node.ts --node-count 5 --runs 130 --jobs 1 --time-limit 2 --seed 1';
  expect(await cli.runShell(`ulimit -n 600; '${cliBin}' explore ${flags}`)).toMatchObject({
    status: 0,
  });
});

it('verify does not trust final reads that come from a module variable', async () => {
  write(
    'node.ts',
    `import { defineProtocol, Json, message, reply, request } from 'maelstate';
     import { emit, setup } from 'xstate';
     const elements = new Set();
     const store = ({ event }) => void elements.add(event.body.element);
     const tell = emit(({ event }) => ({ type: 'send', dest: ['n0', 'n1'], body: { type: 'tell', element: event.body.element } }));
     const schemas = defineProtocol({ add: request({ element: Json }), read: request({}, { value: Json }), tell: message({ element: Json }) });
     export default setup({ schemas }).createMachine({
       on: { add: { actions: [store, tell, reply()] }, tell: { actions: store }, read: { actions: reply(() => ({ value: [...elements] })) } },
     });`,
  );
  expect((await run('verify --node-count 2 --operations 1 --drops 1', 'g-set')).stderr).toContain(
    'hidden state',
  );
});

it.each([
  ['hidden.owner ??= input.nodeId', true],
  ['hidden.owner = input.nodeId', false],
])('verify says whether its regression test passes: %s', async (code, passes) => {
  write(
    'node.ts',
    `import { defineProtocol, Json, reply, request } from 'maelstate';
     import { setup } from 'xstate';
     const hidden = new (class { #id; get owner() { return this.#id; } set owner(id) { this.#id = id; } })();
     export default setup({ schemas: defineProtocol({ echo: request({ echo: Json }, { echo: Json }) }) }).createMachine({
       context: ({ input }) => ({ owner: (${code}) }),
       on: { echo: { actions: reply(({ context, event }) => ({ echo: context.owner === 'n0' ? event.body.echo : 'wrong' })) } },
     });`,
  );
  const { status, stdout } = await run('verify --node-count 2 --output bug.txt');
  expect([
    status,
    stdout.includes('passes despite'),
    (await runScript('bug.test.ts')).status === 0,
  ]).toEqual([1, passes, passes]);
});

(chromiumPath ? describe : describe.skip)('play', () => {
  write('needs-os.cjs', "exports.end = require('node:os').EOL;");
  write(
    'prefers-os.cjs',
    "exports.end = typeof require === 'function' ? require('node:os').EOL : '';",
  );
  write('tries-os.cjs', "try { exports.end = require('node:os').EOL; } catch {}");

  it.each(
    some(
      [
        ["import { end } from './needs-os.cjs';", 'node:os'],
        ["import { end } from './prefers-os.cjs';", undefined],
        ["const end = Buffer.from('a');", 'Buffer'],
        ["const end = process.on('exit', () => {});", 'process.on'],
        ["const end = typeof window === 'object' && [location.search, history.length];", undefined],
        [
          "const end = typeof window === 'object' && [localStorage.clear(), localStorage.setItem('a', 1), window.localStorage.getItem('a').length, window.addEventListener('error', () => {})];",
          undefined,
        ],
        ["import { end } from './tries-os.cjs';", undefined],
        [
          'const end = [new Headers(), crypto.randomUUID(), new TextEncoder(), process.env.A];',
          undefined,
        ],
      ],
      2,
    ),
  )('warns exactly if the page cannot start: %s', async (code, cause) => {
    writeNode(code, 'console.log(end);');
    expect(await run('play -o page.html')).toMatchObject({
      status: 0,
      stderr: expect.stringMatching(cause ?? '^$'),
    });
    const browser = await launchChromium();
    try {
      const page = await browser.newPage();
      await page.goto(pathToFileURL(join(cli.folder, 'page.html')).href);
      await page.getByText('Enable JavaScript').waitFor({ state: 'detached' });
      expect((await page.innerText('body')).includes('failed to start')).toBe(Boolean(cause));
    } finally {
      await browser.close();
    }
  });
});

it('verify names a module variable that changes, although no sampled path shows an effect', async () => {
  write(
    'node.ts',
    `import { defineProtocol, Json, reply, request } from 'maelstate';
     import { assign, setup } from 'xstate';
     let reads = 0;
     const store = assign({ elements: ({ context, event }) => [...context.elements, event.body.element] });
     const schemas = defineProtocol({ add: request({ element: Json }), read: request({}, { value: Json }) });
     export default setup({ schemas }).createMachine({
       context: { elements: [] },
       on: { add: { actions: [store, reply()] }, read: { actions: reply(({ context: { elements } }) => ({ value: reads++ % 3 ? elements : elements.toReversed() })) } },
     });`,
  );
  expect((await run('verify --node-count 1 --operations 2', 'g-set')).stderr).toContain(
    'changes the variable "reads"',
  );
});

it.each(
  some(
    [
      `readFile('package.json', 'utf8').then(JSON.parse)`,
      `promisify(fs.readFile)('node.ts')`,
      `fs.promises.readFile('absent').catch(({ code }) => code === 'ENOENT')`,
    ],
    1,
  ),
)('a simulated node gets the result of %s from its module', async (read) => {
  writeNode(
    `import fs from 'node:fs'; import { readFile } from 'node:fs/promises'; import { promisify } from 'node:util';
     let result; ${read}.then((value) => (result = value));`,
    `if (performance.now() > 100 && !result) throw new Error('not read');`,
  );
  expect(await run('test --simulate --time-limit 1 --rate 50 --seed 1')).toMatchObject({
    status: 0,
  });
});

it('build reports the first error of a module that cannot be loaded twice', async () => {
  writeNode(`import fs from 'node:fs'; fs.mkdirSync('cache'); throw new Error('no API key');`);
  expect((await cli.run(['build', 'node.ts', '-o', 'built'])).stderr).toContain('no API key');
});

it.each(
  some(
    [
      ['ulimit -n 160;', `import fs from 'node:fs'; fs.openSync('log', 'a');`],
      [
        'NODE_OPTIONS=--max-old-space-size=1500',
        `const table = Array(1_250_000).fill(0.5); process.on('exit', () => table);`,
      ],
    ],
    1,
  ),
)('simulated nodes share their module before its copies exceed %s', async (limit, code) => {
  writeNode(code);
  const flags = '-w echo --bin node.ts --node-count 25 --time-limit 1 --test-count 8 --seed 1';
  expect(await cli.runShell(`${limit} '${cliBin}' test --simulate ${flags}`)).toMatchObject({
    status: 2,
    stdout: expect.stringContaining('had to share their module'),
  });
});

it('nodes that need their own module keep it near the limit of open files', async () => {
  writeNode(
    `import fs from 'node:fs'; fs.openSync('log', 'a'); let owner;`,
    'if ((owner ??= context.nodeId) !== context.nodeId) throw new Error();',
  );
  const flags =
    '-w echo --bin node.ts --node-count 25 --time-limit 1 --rate 100 --test-count 4 --seed 1';
  expect(await cli.runShell(`ulimit -n 160; '${cliBin}' test --simulate ${flags}`)).toMatchObject({
    status: 0,
  });
});

it('a test of real processes says that it skips the invariants of a view', async () => {
  writeNode('export const view = { node: () => ({}), invariant: () => undefined };');
  const { stdout } = await run('test --node-count 1 --time-limit 0.5 --rate 20');
  expect(stdout).toMatch(/^ *invariants {2}not checked/m);
});
