// `simulate()` from the installed package, in each test runner. The command is the oracle.
import { spawnSync } from 'node:child_process';
import { copyFileSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { afterAll, beforeAll, expect, it } from '@jest/globals';
import { testRunners } from '../../src/cli/commands/nodes/test-runners.ts';
import { parseCodeBlocks, readPage } from '../support/markdown.ts';
import { some } from '../support/runs.ts';
import { installPackage, TOOLS } from './installed-package.ts';

const folder = installPackage(...TOOLS);
afterAll(() => rmSync(folder, { recursive: true }));

const write = (name: string, text: string) => writeFileSync(join(folder, name), text);
const read = (name: string) => readFileSync(join(folder, name), 'utf8');
function run(command: string) {
  const { status, stdout, stderr } = spawnSync('sh', ['-c', command], {
    cwd: folder,
    encoding: 'utf8',
    timeout: 100_000,
  });
  return { status, output: stdout + stderr };
}

const createIdNode = (id: string) => `
  import { defineProtocol, Json, reply, request } from 'maelstate';
  import { setup } from 'xstate';
  let next = 0;
  export default setup({ schemas: defineProtocol({ generate: request({}, { id: Json }) }) }).createMachine({
    on: { generate: { actions: reply(({ event }) => ({ id: ${id} })) } },
  });`;

const workloads = {
  'acked-broadcast': 'broadcast',
  'awaited-requests': 'g-counter',
  variable: 'unique-ids',
};
const options = {
  nodeCount: 3,
  timeLimit: 4,
  rate: 10,
  seed: 7,
  latency: 20,
  nemesis: ['partition'],
  nemesisInterval: 1,
};
const flags =
  '--node-count 3 --time-limit 4 --rate 10 --seed 7 --latency 20 --nemesis partition --nemesis-interval 1';
const expected: unknown[] = [];

beforeAll(() => {
  write('package.json', '{"type":"module"}');
  write('variable.ts', createIdNode('next++'));
  for (const name of ['acked-broadcast', 'awaited-requests', 'shared-counter'])
    copyFileSync(
      join(folder, `node_modules/maelstate/machines/how-to/${name}.ts`),
      join(folder, `${name}.ts`),
    );
  for (const [name, workload] of Object.entries(workloads)) {
    run(`npx maelstate test --simulate -w ${workload} --bin ${name}.ts ${flags}`);
    const lines = read('store/latest/history.ndjson').trim().split('\n');
    expected.push({ valid: name !== 'variable', history: lines.map((line) => JSON.parse(line)) });
  }
});

it.each(Object.values(testRunners))(
  "$name gets the command's history for a file",
  ({ name, module, command }) => {
    write(
      `${name}.test.ts`,
      `import { writeFileSync } from 'node:fs';
     import { it } from '${module}';
     import { simulate } from 'maelstate/testing';
     it('simulates', async () => {
       const outcomes = [];
       for (const [name, workload] of ${JSON.stringify(Object.entries(workloads))}) {
         const node = new URL(name + '.ts', import.meta.url);
         const { valid, history } = await simulate({ node, workload, ...${JSON.stringify(options)} });
         outcomes.push({ valid, history });
       }
       writeFileSync('${name}.json', JSON.stringify(outcomes));
     }, 90_000);`,
    );
    expect(run(`${command} ${name}.test.ts`)).toEqual({ status: 0, output: expect.any(String) });
    expect(JSON.parse(read(`${name}.json`))).toEqual(expected);
  },
);

it("XState's development build reports only the user's events to stopped actors", () => {
  write(
    'warnings.test.ts',
    `import { expect, it, vi } from 'vitest';
     import { simulate } from 'maelstate/testing';
     import { createActor, createMachine } from 'xstate';
     import awaited from './awaited-requests.ts';
     import counter from './shared-counter.ts';
     it('has no warnings', async () => {
       const warn = vi.spyOn(console, 'warn');
       for (const node of [counter, awaited])
         for (const latency of [0, 50])
           await simulate({ node, workload: 'g-counter', nodeCount: 3, latency, nemesis: ['kill'] });
       createActor(createMachine({})).start().stop().send({ type: 'late' });
       expect(warn.mock.calls).toEqual([[expect.stringContaining('"late" was sent to stopped actor')]]);
     }, 90_000);`,
  );
  expect(run('npx vitest run warnings.test.ts')).toEqual({
    status: 0,
    output: expect.stringContaining('1 passed'),
  });
});

it('explore generates a test that fails for a bug in a module variable, and passes after the fix', () => {
  write('ids.ts', createIdNode('next++'));
  const { output } = run(
    'npx maelstate explore -w unique-ids --bin ids.ts --runs 1 --time-limit 3',
  );
  expect(output).toContain('is a regression test');
  write('ids.test.ts', read('store/wrong.test.ts'));
  expect(run('npx vitest run ids.test.ts')).toEqual({
    status: 1,
    output: expect.stringContaining('INVALID'),
  });
  write('ids.ts', createIdNode('[event.dest, next++]'));
  expect(run('npx vitest run ids.test.ts')).toMatchObject({ status: 0 });
});

it.each(
  some(
    [
      ['jest', 'jest', 'before'],
      ['vitest', 'vi', 'after'],
      ['jest', 'jest', 'after'],
      ['vitest', 'vi', 'before'],
    ] as const,
    2,
  ),
)(
  'serve() and a later startNode() work in %s with %s.useFakeTimers() %s the call',
  (runner, api, when) => {
    const { module, command } = testRunners[runner];
    const fake = `${api}.useFakeTimers({ advanceTimers: true, shouldAdvanceTime: true });`;
    write(
      'timers.test.ts',
      `import { expect, it, ${api} } from '${module}';
     import { serve } from 'maelstate/service';
     import { startNode } from 'maelstate/testing';
     import { createMachine } from 'xstate';
     import ids from './variable.ts';
     it('serves', async () => {
       const machine = createMachine({ id: 'order', initial: 'cart', states: { cart: { on: { pay: 'paid' } }, paid: {} } });
       ${when === 'before' ? fake : ''}
       const orders = await serve(machine, { log() {} });
       ${when === 'after' ? fake : ''}
       expect((await orders.send('a', { type: 'pay' })).value).toBe('paid');
       await orders.close();
       expect((await startNode(ids).ask({ type: 'generate' })).id).toBe(0);
     }, 30_000);`,
    );
    expect(run(`${command} timers.test.ts`)).toEqual({
      status: 0,
      output: expect.stringContaining('1 passed'),
    });
  },
);

it.each(
  some(
    [
      ['vitest', 'vi'],
      ['jest', 'jest'],
    ] as const,
    1,
  ),
)('serve() starts in %s although its fake timers never advance', (runner, api) => {
  const { module, command } = testRunners[runner];
  write(
    'stopped-timers.test.ts',
    `import { setTimeout as delay } from 'node:timers/promises';
     import { expect, it, ${api} } from '${module}';
     import { counter, defineReplicated, request, Type } from 'maelstate/gossip';
     import { serve } from 'maelstate/service';
     import { createMachine } from 'xstate';
     it('serves', async () => {
       ${api}.useFakeTimers();
       const answer = { add: (count: number) => ({ change: 1, reply: { count } }) };
       const likes = defineReplicated({ requests: { add: request({}, { count: Type.Number() }) }, value: counter, answer });
       for (const options of [{}, { dataDir: '${runner}-data' }]) {
         const service = await serve(likes, { log() {}, ...options });
         expect([await service.add(), await service.add()]).toEqual([{ count: 0 }, { count: 1 }]);
         await service.close();
       }
       const logs: string[] = [];
       const actors = await serve(createMachine({}), { log: (text) => logs.push(text) });
       while (!logs.some((text) => text.includes('Advance them'))) await delay(50);
       await actors.close();
     }, 30_000);`,
  );
  expect(run(`${command} stopped-timers.test.ts`)).toEqual({
    status: 0,
    output: expect.stringContaining('1 passed'),
  });
});

it("the manual's log function passes every level to pino", () => {
  const blocks = parseCodeBlocks(readPage('docs/how-to/embed-a-service.md'));
  write(
    'pino.js',
    `import { serve } from 'maelstate/service';
     import pino from 'pino';
     import { createMachine } from 'xstate';
     const logger = pino();
     ${blocks.find(({ text }) => text.includes('logger['))!.text}
     const actors = await serve(createMachine({ entry: () => { throw new Error('failed'); } }), { log });
     await actors.start('a').catch(() => {});
     await actors.close();
     log('no level');`,
  );
  const lines = run('node pino.js')
    .output.trim()
    .split('\n')
    .map((line) => JSON.parse(line));
  expect(new Set(lines.map(({ level }) => level))).toEqual(new Set([30, 40, 50]));
  expect(lines).toContainEqual(
    expect.objectContaining({ level: 40, msg: expect.stringContaining('in memory only') }),
  );
});
