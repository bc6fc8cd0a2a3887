import { writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { expect, test } from '@jest/globals';
import { createCliRunner, echoBin, cliBin } from '../../support/processes/cli-runner.ts';

const { folder, runShell } = createCliRunner();

// Imitates Windows, which has neither process groups nor SIGSTOP.
writeFileSync(
  join(folder, 'windows.cjs'),
  `Object.defineProperty(process, 'platform', { value: 'win32' });
  process.env.TEMP = __dirname;
  const { kill } = process;
  process.kill = (pid, signal) => {
    if (pid < 0 || signal === 'SIGSTOP') throw new Error('Not supported');
    console.error('delivered', signal);
    return kill(pid, signal);
  };`,
);

const runTest = (flags: string) =>
  runShell(
    `node -r ./windows.cjs '${cliBin}' test -w echo --bin '${echoBin}' --node-count 1 --time-limit 1 ${flags}`,
  );

test('on Windows, the pause fault is rejected unless the test is simulated', async () => {
  expect(await runTest('--nemesis pause')).toMatchObject({
    status: 254,
    stderr: expect.stringContaining('WSL 2'),
  });
  expect(await runTest('--nemesis pause --simulate --rate 100 --seed 1')).toMatchObject({
    status: 0,
  });
});

test("on Windows, a kill reaches the node's process", async () => {
  expect((await runTest('--nemesis kill')).stderr).toContain('delivered SIGKILL');
});
