import { writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { afterAll, expect, test } from '@jest/globals';
import { connect } from '../../src/client.ts';
import { ServiceProcess } from '../support/nats/service-process.ts';
import { createCliRunner } from '../support/processes/cli-runner.ts';

const cli = createCliRunner();
let node: ServiceProcess | undefined;
afterAll(() => node?.end());

test('the status command lists failed actors, and the retry command resumes one or all of them', async () => {
  const file = join(cli.folder, 'bank.mjs');
  const bankOpenFile = join(cli.folder, 'open');
  writeFileSync(
    file,
    `import { existsSync } from 'node:fs';
import { createMachine, fromPromise } from '${import.meta.resolve('xstate')}';
const src = fromPromise(async () => {
  if (!existsSync(${JSON.stringify(bankOpenFile)})) throw new Error('out of order');
});
const paying = { invoke: { src, onDone: 'paid' } };
export default createMachine({ id: 'order', initial: 'paying', states: { paying, paid: {} } });
`,
  );
  node = new ServiceProcess(file, ['--port', '0']);
  const address = await node.address();
  const orders = await connect('order', { address });
  const ids = Array.from({ length: 12 }, (_, index) => `o${index}`);
  await Promise.all(ids.map((id) => orders.start(id)));
  for (const id of ids) while ((await orders.get(id)).status === 'active');

  const status = await cli.run(['status', '--address', address]);
  expect(status.stdout).toContain('error   out of order\nand 2 more\n');
  writeFileSync(bankOpenFile, '');
  const retry = (...args: string[]) => cli.run(['retry', ...args, '--address', address]);
  expect(await retry('o3')).toMatchObject({ status: 0, stdout: 'Failed actors resumed: 1 of 1\n' });
  expect(await retry('o3')).toMatchObject({
    status: 1,
    stderr: expect.stringContaining(
      'Cannot retry actor "o3" because it has not failed. Its status is "active".',
    ),
  });
  expect(await retry()).toMatchObject({ status: 0, stdout: 'Failed actors resumed: 11 of 11\n' });
  await Promise.all(ids.map((id) => orders.waitFor(id, 'paid')));
  await orders.close();
}, 60_000);
