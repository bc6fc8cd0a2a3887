import { readFileSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { expect, it } from '@jest/globals';
import { createCliRunner } from '../../support/processes/cli-runner.ts';

const cli = createCliRunner();
const run = (line: string) => cli.run(line.split(' '));
const machines = join(import.meta.dirname, '../../../machines');

/** Writes an echo node. `config` is part of its machine, and `onEcho` runs for each request. */
function writeNode({ top = '', config = '', onEcho = '' }): void {
  writeFileSync(
    join(cli.folder, 'node.mjs'),
    `import { defineProtocol, Json, message, reply, request } from 'maelstate';
import { emit, setup } from 'xstate';
${top}
const schemas = defineProtocol({ echo: request({ echo: Json }, { echo: Json }), hello: message() });
export default setup({ schemas }).createMachine({
  on: { hello: {}, echo: { actions: reply(({ event }) => { ${onEcho}; return { echo: event.body.echo }; }) } },
  ${config}
});`,
  );
}

const greet = `emit({ type: 'send', dest: 'n0', body: { type: 'hello' } })`;

it.each([
  ['at startup', `entry: ${greet}`, 0],
  ['later', `after: { 300: { actions: ${greet} } }`, 2],
])(
  'a test whose partition misses a message sent %s exits with the right code',
  async (_, config, status) => {
    writeNode({ config });
    const faults = '--nemesis partition --nemesis-interval 3 --time-limit 10 --rate 20';
    const result = await run(
      `test --simulate -w echo --bin node.mjs --node-count 3 --seed 1 ${faults}`,
    );
    expect(result.status).toBe(status);
    expect((await run('check store/latest')).status).toBe(status);
    expect((await run('check store/latest --maelstrom-rules')).status).toBe(0);
  },
);

it("a missed target fails the run and its check, but leaves Maelstrom's verdict", async () => {
  const bin = join(machines, 'simple-gossip/simple-gossip.ts');
  const challenge = await run(
    `challenge 3d --simulate --seed 1 --time-limit 2 --rate 10 --bin ${bin}`,
  );
  const check = await run('check store/latest --json');
  expect([challenge.status, check.status]).toEqual([1, 1]);
  for (const text of [
    readFileSync(join(cli.folder, 'store/latest/results.json'), 'utf8'),
    check.stdout,
  ])
    expect(JSON.parse(text)).toMatchObject({ 'valid?': false, 'maelstrom-valid?': true });
});

it.each([
  ['{ items: [], get size() { return this.items.length; } }', 'store.items.push(1)'],
  ['new Uint32Array(4)', 'store[2]++'],
])('verify rejects a node that changes the module variable %s', async (value, onEcho) => {
  writeNode({ top: `const store = ${value};`, onEcho });
  const { stderr } = await run('verify -w echo --bin node.mjs --node-count 1');
  expect(stderr).toContain('changes the variable "store"');
});

it.each([
  ['a constant from a function', '() => ({ held: PRINTER })', true],
  ['a constant in a literal context', '{ held: PRINTER }', true],
  ['objects of their own', '() => ({ held: { ...PRINTER } })', false],
])('an invariant compares by identity two nodes that hold %s', async (_, context, isRejected) => {
  writeNode({
    top: `const PRINTER = { name: 'printer' };
export const view = {
  node: ({ context }) => ({ held: context.held }),
  invariant: ([a, b]) => (b && a.held === b.held ? 'shared' : undefined),
};`,
    config: `context: ${context}`,
  });
  for (const command of ['verify', 'test --simulate --time-limit 2 --seed 1']) {
    const { status, stderr } = await run(`${command} -w echo --bin node.mjs --node-count 2`);
    expect([command, status === 0, stderr.includes('by identity')]).toEqual([
      command,
      !isRejected,
      isRejected,
    ]);
  }
});
