import { expect, it } from '@jest/globals';
import { findFreePort } from '../../support/free-port.ts';
import { createCommandLine } from '../../support/processes/command-line.ts';

const { run } = createCommandLine();

it('member replace rejects equal IDs before it connects', async () => {
  const { status, stderr } = await run(
    `member replace n1 n1 --nats nats://127.0.0.1:${await findFreePort()}`,
  );
  expect([status, stderr]).toEqual([254, expect.stringContaining('Cannot replace n1 with itself')]);
});
