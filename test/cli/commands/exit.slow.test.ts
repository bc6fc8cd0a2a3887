import { readFileSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { expect, it } from '@jest/globals';
import { createLab } from '../../support/processes/lab-process.ts';

const lab = createLab();
const echo = readFileSync(join(import.meta.dirname, '../../../machines/echo/echo.ts'), 'utf8');

it('maelstate play -o exits although the module has an interval', async () => {
  writeFileSync(join(lab.folder, 'node.ts'), `${echo}\nsetInterval(() => {}, 1000);`);
  expect(await lab.run('play -o page.html -w echo --bin node.ts'.split(' '))).toMatchObject({
    status: 0,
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
  const timer = "setTimeout(console.error, 12_000, 'flushed');";
  writeFileSync(join(lab.folder, 'node.ts'), `${echo}\n${timer}`);
  const { stderr } = await lab.run('verify --node-count 1 -w echo --bin node.ts'.split(' '));
  expect(stderr).toContain('flushed');
  expect(stderr).toContain('finished, but waiting');
});
