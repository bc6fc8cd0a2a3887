import { spawnSync } from 'node:child_process';
import { expect, test } from '@jest/globals';
import { describeOnNats, NatsServer } from '../support/nats/nats-server.ts';
import { CURRENT_RELEASE } from '../support/releases.ts';

const PROGRAM = `
  import { serve } from 'maelstate/service';
  import { createMachine } from 'xstate';
  import flags from './machines/flags/flags.ts';
  import locks from './machines/locks/locks.ts';
  const group = await serve({ flags, locks, order: createMachine({}) }, { log() {} });
  await group.flags.turn({ flag: 'dark', on: true });
  await group.locks.acquire({ lock: 'a', owner: 'ann' });
  await group.order.start('a');
  await group.close();
  const options = { nats: process.argv[1], nodes: 'auto', log() {} };
  const first = await serve(flags, options);
  await first.turn({ flag: 'dark', on: true });
  const second = await serve(flags, options);
  await first.close();
  await second.close();`;

// Vitest loads this build of XState.
describeOnNats("XState's development build", () => {
  test('prints no warning about the code of serve()', async () => {
    const server = await NatsServer.start();
    const flags = ['--conditions', 'development', '--import', 'maelstate/typescript'];
    const args = [...flags, '--input-type=module', '-e', PROGRAM, server.url];
    const options = { cwd: CURRENT_RELEASE, encoding: 'utf8', timeout: 60_000 } as const;
    const { status, stderr } = spawnSync(process.execPath, args, options);
    await server.stop();
    expect({ status, stderr }).toEqual({ status: 0, stderr: '' });
  });
});
