import { existsSync, mkdirSync, readFileSync, realpathSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { expect, it } from '@jest/globals';
import { createCliRunner } from '../../support/processes/cli-runner.ts';
import { eventually } from '../../support/wait-until.ts';

const cli = createCliRunner();
const write = (file: string, text: string) => writeFileSync(join(cli.folder, file), text);
const read = (file: string) => readFileSync(join(cli.folder, file), 'utf8');
const run = (command: string, folder: string) => cli.start(command.split(' '), folder).end;

/** A broadcast node with a child machine, a module variable, and a setting in another directory. */
const NODE = `
import { defineProtocol, Json, message, reply, request } from 'maelstate';
import { assign, createMachine, emit, sendTo, setup } from 'xstate';
import { delayMs } from './lib/settings.ts';

let sent = 0;
const link = createMachine({
  id: 'link',
  initial: 'open',
  states: { open: { on: { close: 'closed' } }, closed: {} },
  on: { push: { actions: emit(({ event: { dest, value } }) => ({ type: 'send', dest, body: { type: 'push', value, sent: ++sent } })) } },
});
const store = assign(({ context, event: { body } }) => ({ values: [...context.values, body.message ?? body.value] }));
export default setup({
  schemas: defineProtocol({
    topology: request({ topology: Json }),
    broadcast: request({ message: Json }),
    read: request({}, { messages: Json }),
    push: message({ value: Json, sent: Json }),
  }),
  actors: { link },
}).createMachine({
  id: 'mine',
  context: ({ input }) => ({ peers: input.nodeIds.filter((id) => id !== input.nodeId), values: [] }),
  invoke: { id: 'link', src: 'link' },
  on: {
    topology: { actions: reply() },
    broadcast: {
      actions: [store, reply(), sendTo('link', ({ context, event }) => ({ type: 'push', dest: context.peers, value: event.body.message }), { delay: () => delayMs + Math.random() })],
    },
    push: { actions: store },
    read: { actions: reply(({ context }) => ({ messages: context.values })) },
  },
});`;

function writeNode(folder: string): void {
  mkdirSync(join(cli.folder, folder, 'lib'), { recursive: true });
  write(`${folder}/mine.ts`, NODE);
  write(`${folder}/lib/settings.ts`, 'export const delayMs = 10;');
}

it('challenge --watch compares each edit with the last, and repeats the history of a cold run', async () => {
  writeNode('loop');
  const command = 'challenge 3d --bin mine.ts --simulate --seed 1 --time-limit 2 --node-count 5';
  const { child, end } = cli.start(`${command} --watch`.split(' '), 'loop');
  let text = '';
  child.stdout?.on('data', (chunk) => (text += chunk));
  const edit = async (
    file: string,
    source: string,
    until = /Challenge 3d, .*: (passed|failed)/,
  ) => {
    text = '';
    if (file) write(`loop/${file}`, source);
    await eventually(async () => expect(text).toMatch(until));
    return realpathSync(join(cli.folder, 'loop/store/latest'));
  };
  try {
    await edit('', '');
    const [, median] = /median latency: (\d+) ms \(target: below 400 ms\)\n/.exec(text)!;
    const failed = await edit('lib/settings.ts', 'export const delayMs = 900;');
    expect(text).toMatch(
      new RegExp(`^INVALID[^]*median latency: .* over the limit .*; previous run: ${median} ms\n`),
    );
    expect(existsSync(join(failed, 'report.html'))).toBe(true);

    await edit(
      'lib/settings.ts',
      "\nthrow new Error('broken'); export const delayMs = 1;",
      /broken[^]*settings\.ts:2/,
    );
    // A node that can create actors gets its own copy of XState.
    const withActors =
      "import { createActor, createMachine } from 'xstate'; export const delayMs = 20 + Number(createActor(createMachine({})).sessionId.slice(2));";
    const warm = [];
    for (const source of [withActors, 'export const delayMs = 50;'])
      warm.push({ source, folder: await edit('lib/settings.ts', source) });
    expect(text).toMatch(/^VALID[^]*messages per operation: .*; previous run: /);
    child.kill('SIGINT');
    expect(await end).toMatchObject({ status: 0 });

    expect(existsSync(join(warm[1]!.folder, 'report.html'))).toBe(false);
    expect(await run('report', 'loop')).toMatchObject({ status: 0 });
    expect(existsSync(join(warm[1]!.folder, 'report.html'))).toBe(true);
    for (const { source, folder } of warm) {
      write('loop/lib/settings.ts', source);
      await run(command, 'loop');
      for (const file of ['history.ndjson', 'messages.ndjson'])
        expect(readFileSync(join(folder, file), 'utf8')).toBe(read(`loop/store/latest/${file}`));
    }
  } finally {
    child.kill('SIGKILL');
  }
});

it('challenge --test-count runs consecutive seeds, and stops at the first failure', async () => {
  writeNode('count');
  const options = '--bin mine.ts --simulate --seed 5 --test-count 3';
  const passed = await run(`challenge 3b ${options}`, 'count');
  expect(passed).toMatchObject({
    status: 0,
    stdout: expect.stringMatching(/--seed 7\n[^]*All 3 runs passed/),
  });
  const failed = await run(`challenge 3c ${options}`, 'count');
  expect(failed).toMatchObject({
    status: 1,
    stdout: expect.stringMatching(/--seed 5\n[^]*Run 1 of 3 failed/),
  });
});

it.each([
  ['test --simulate', 'latest'],
  ['explore --runs 2 --jobs 1', 'broadcast'],
])(
  '%s --coverage lists and draws the unreached parts of a child machine',
  async (command, folder) => {
    writeNode(folder);
    const { stdout } = await run(
      `${command} -w broadcast --bin mine.ts --time-limit 2 --seed 1 --coverage`,
      folder,
    );
    expect(stdout).toMatch(
      /1 of 2 states and 5 of 6 transitions\n +never entered: link.closed\n +never taken in link.open: close → closed\n/,
    );
    const marked = read(`${folder}/store/${folder}/coverage/2-link.svg`).match(
      / unreached" data-\w+="\w+"/g,
    );
    expect(new Set(marked)).toEqual(
      new Set([' unreached" data-state="closed"', ' unreached" data-source="open"']),
    );
  },
);

it('diagram --format stately says how to export a child machine', async () => {
  writeNode('export');
  const { stdout } = await run('diagram mine.ts --format stately', 'export');
  const [command = ''] = /(?<=^\/\/ .* )diagram .*/m.exec(stdout) ?? [];
  expect((await run(command, 'export')).stdout).toMatch(
    /^createMachine[^]*"id": "link"[^]*"send push"[^]*\);\n$/,
  );
});

it.each([
  ['test -w echo --bin mine.ts --coverage', /--coverage needs --simulate/],
  ['challenge --all --bin-dir . --watch', /--watch needs one challenge/],
])('%s is rejected', async (command, error) => {
  writeNode('rejected');
  expect((await run(command, 'rejected')).stderr).toMatch(error);
});
