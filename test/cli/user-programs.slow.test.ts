import { mkdirSync, symlinkSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { expect, it } from '@jest/globals';
import { createCliRunner } from '../support/processes/cli-runner.ts';

const { folder, run, runShell } = createCliRunner();
const root = join(import.meta.dirname, '../..');
const write = (name: string, text: string) => writeFileSync(join(folder, name), text);
const cli = (line: string) => run(line.split(' '));

mkdirSync(join(folder, 'node_modules'));
symlinkSync(root, join(folder, 'node_modules/maelstate'));
symlinkSync(join(root, 'node_modules/xstate'), join(folder, 'node_modules/xstate'));
write('package.json', '{"type":"module"}');

/** Writes an ID generator that is exported by name. `answer` can use the request number `n`. */
const writeNode = (name: string, answer: string) =>
  write(
    name,
    `import { defineProtocol, Json, reply, request, RpcError } from 'maelstate';
import { assign, setup } from 'xstate';
const schemas = defineProtocol({ generate: request({}, { id: Json }) });
export const machine = setup({ schemas }).createMachine({
  context: { n: 0 },
  on: { generate: { actions: [
    assign({ n: ({ context }) => context.n + 1 }),
    reply(({ context: { n } }) => (${answer})),
  ] } },
});`,
  );

const EXPLORE = 'explore --node-count 1 --time-limit 3 --runs 1 --jobs 1 --seed 1';

it('replays the counterexample of a node that is exported by name', async () => {
  writeNode('named.ts', '{ id: 1 }');
  const search = await cli('verify -w unique-ids --bin named.ts --node-count 1 -o named.txt');
  expect(search).toMatchObject({ status: 1, stdout: expect.stringContaining('INVALID') });
  const page = await cli('play -w unique-ids --bin named.ts --script named.txt -o page.html');
  expect(page).toMatchObject({ status: 0, stderr: '' });
  const runTest = () =>
    runShell(`"${process.execPath}" --import maelstate/typescript named.test.ts`);
  expect(await runTest()).toMatchObject({
    status: 1,
    stdout: expect.stringContaining('(duplicated)'),
  });
  writeNode('named.ts', '{ id: n }');
  expect(await runTest()).toMatchObject({ status: 0 });
});

it('explore shows progress and stops when --shrink-time runs out', async () => {
  writeNode('wraps.ts', '{ id: n % 512 }');
  const { status, stdout, stderr } = await cli(
    `${EXPLORE} -w unique-ids --bin wraps.ts --rate 200 --shrink-time 1`,
  );
  expect(stderr).toContain('Shrinking the failure: ');
  expect(stdout).toMatch(/scenario +stopped at the time limit/);
  expect(status).toBe(1);
});

it('explore gives the reason for an unknown verdict', async () => {
  writeNode('refuses.ts', "new RpcError('not-supported', 'out of IDs')");
  const { status, stdout } = await cli(`${EXPLORE} -w unique-ids --bin refuses.ts --nemesis pause`);
  expect(stdout).toMatch(/reason +seed 1: [^]*out of IDs/);
  expect(status).toBe(2);
});

it.each([
  ['test --node-count 1 --time-limit 0.5 --rate 50', 254],
  [EXPLORE, 254],
  ['play -o page.html', 0],
])('%s names the file and line of an error in a model', async (command, exitCode) => {
  writeNode('correct.ts', '{ id: n }');
  write(
    'model.ts',
    `export const model = { name: 'ids', initial: 0, describe: String,
  step: (state) => state.next() };`,
  );
  write(
    'workload.ts',
    `import { defineWorkload, linearizable, oneRequest, replyOf, Type } from 'maelstate/workload';
import { model } from './model.ts';
export default defineWorkload({
  name: 'ids',
  replies: { generate: replyOf('generate_ok', { id: Type.Integer() }) },
  operations: { generate: {} },
  createSession: () => oneRequest(({ f }) => ({ type: f }), () => null),
  createSource: () => ({ next: () => ({ f: 'generate', value: null }) }),
  createChecker: () => linearizable(model, { input: () => null }),
});`,
  );
  const { status, stderr } = await cli(`${command} -w ./workload.ts --bin correct.ts`);
  expect(stderr).toMatch(/Error in workload "ids".*TypeError.*\n.*model\.ts:2/);
  expect(stderr).not.toMatch(/internal error/i);
  expect(status).toBe(exitCode);
});
