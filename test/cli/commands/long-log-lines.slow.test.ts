import { writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { expect, test } from '@jest/globals';
import { createCliRunner } from '../../support/processes/cli-runner.ts';

const { folder: directory, run } = createCliRunner();

test.each([
  ['log line', 'console.error(text)'],
  ['error', 'console.error(new Error(text))'],
])('the summary of a failed test clips a long %s', async (_, log) => {
  writeFileSync(
    join(directory, 'wrong.mjs'),
    `import { createInterface } from 'node:readline';
     const text = 'Sent ' + 'x '.repeat(7500);
     createInterface({ input: process.stdin }).on('line', (line) => {
       const { src, dest, body } = JSON.parse(line);
       ${log};
       const reply = { type: body.type + '_ok', in_reply_to: body.msg_id };
       if (body.type === 'echo') reply.echo = 'wrong';
       console.log(JSON.stringify({ src: dest, dest: src, body: reply }));
     });`,
  );
  const { status, stdout } = await run(
    'test -w echo --bin wrong.mjs --node-count 1 --time-limit 1'.split(' '),
  );
  expect(status).toBe(1);
  expect(stdout).toContain('Sent x x');
  expect(stdout.split('x ').length).toBeLessThan(1000);
});
