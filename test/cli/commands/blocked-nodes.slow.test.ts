import { existsSync, readFileSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { setTimeout as sleep } from 'node:timers/promises';
import { expect, it } from '@jest/globals';
import { waitUntil } from '../../support/wait-until.ts';
import { createCliRunner } from '../../support/processes/cli-runner.ts';

const { folder, run, start } = createCliRunner();

/**
 * Tests an echo node that replies to `init` and runs `onEcho` for every other message. Returns the
 * finding types.
 */
async function getFindingTypes(name: string, onEcho: string): Promise<string[]> {
  const bin = join(folder, `${name}.cjs`);
  writeFileSync(
    bin,
    `require('node:readline').createInterface({ input: process.stdin }).on('line', (line) => {
       const { src, dest, body } = JSON.parse(line);
       if (body.type !== 'init') { ${onEcho}; return; }
       console.log(JSON.stringify({ src: dest, dest: src, body: { type: 'init_ok', in_reply_to: body.msg_id } }));
     });`,
  );
  await run(
    `test -w echo --bin ${bin} --node-count 1 --concurrency 8 --rate 3 --time-limit 3`.split(' '),
    name,
  );
  const results = JSON.parse(readFileSync(join(folder, name, 'store/latest/results.json'), 'utf8'));
  return results.findings.map(({ type }: { type: string }) => type);
}

it('reports blocked stdin only for a node that stops reading', async () => {
  const [blocking, ignoring] = await Promise.all([
    getFindingTypes('blocking', 'Atomics.wait(new Int32Array(new SharedArrayBuffer(4)), 0, 0)'),
    getFindingTypes('ignoring', ''),
  ]);
  // The harness needs Linux's /proc to see whether a process reads.
  expect(blocking.includes('blocked stdin')).toBe(existsSync('/proc/self/io'));
  expect(ignoring).toContain('silent');
  expect(ignoring).not.toContain('blocked stdin');
});

it('exits verify on Ctrl-C while an action is in an infinite loop', async () => {
  const marker = join(folder, 'spinning');
  writeFileSync(
    join(folder, 'spin.ts'),
    `import { defineProtocol, request } from 'maelstate';
     import { writeFileSync } from 'node:fs';
     import { setup } from 'xstate';
     export default setup({ schemas: defineProtocol({ echo: request() }) }).createMachine({
       on: { echo: { actions: () => { writeFileSync(${JSON.stringify(marker)}, ''); for (;;); } } },
     });`,
  );
  const { child, end } = start('verify -w echo --bin spin.ts'.split(' '));
  await waitUntil(() => existsSync(marker) || child.exitCode !== null);
  await sleep(500);
  child.kill('SIGINT');
  expect(await end).toMatchObject({ signal: 'SIGINT' });
});
