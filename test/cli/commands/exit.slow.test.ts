import { readFileSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { expect, it } from '@jest/globals';
import { createLab } from '../../support/processes/lab-process.ts';

const lab = createLab();
const echo = readFileSync(join(import.meta.dirname, '../../../machines/echo/echo.ts'), 'utf8');

it.each([
  ['play -o page.html', 0],
  ['test --simulate --max-messages 9', 2],
])('maelstate %s exits with %d although the module has an interval', async (command, status) => {
  writeFileSync(join(lab.folder, 'node.ts'), `${echo}\nsetInterval(() => {}, 1000);`);
  expect(await lab.run(`${command} -w echo --bin node.ts`.split(' '))).toMatchObject({
    status,
    stderr: expect.stringContaining('call unref()'),
  });
});

it("maelstate waits for the work of a module's beforeExit listener", async () => {
  const listener = "process.once('beforeExit', () => setTimeout(console.error, 5500, 'flushed'));";
  writeFileSync(join(lab.folder, 'node.ts'), `${echo}\n${listener}`);
  const { stderr } = await lab.run(
    'test --simulate --time-limit 1 -w echo --bin node.ts'.split(' '),
  );
  expect(stderr).toContain('flushed');
});

it("maelstate waits for a module's delayed write", async () => {
  const timer = "setTimeout(console.error, 4500, 'flushed');";
  writeFileSync(join(lab.folder, 'node.ts'), `${echo}\n${timer}`);
  const { stderr } = await lab.run('verify --node-count 1 -w echo --bin node.ts'.split(' '));
  expect(stderr).toContain('flushed');
  expect(stderr).not.toContain('unref()');
});
