import { expect, it } from '@jest/globals';
import { readFileSync } from 'node:fs';
import { join } from 'node:path';
import { defineService, List, request, VersionedMap } from 'maelstate/raft';
import { serve } from 'maelstate/service';
import { createMachine } from 'xstate';
import flags from '../../../machines/flags/flags.ts';
import { createCommandLine } from '../../support/processes/command-line.ts';
import { waitUntil } from '../../support/wait-until.ts';
import { callerOf } from '../order-scenario.ts';
import { KeyRecorder } from './key-recorder.ts';
import { allowTestRequests } from '../../support/actors/allow-test-requests.ts';

allowTestRequests();

// These fields appear only for services and machines that use particular features.

const { folder } = createCommandLine();
const quiet = { log: () => {} };

/** Migrates a service to a state whose snapshot needs `types` and `collections`. */
async function recordServiceMigration(keys: KeyRecorder): Promise<void> {
  const dataDir = join(folder, 'service');
  const requests = { touch: request() };
  const touch = <S>(state: S) => ({ state, reply: {} });
  const first = defineService({ name: 'shop', requests, initial: {}, apply: { touch } });
  const second = defineService({
    name: 'shop',
    version: 2,
    previous: first,
    requests,
    initial: {} as object,
    migrate: () => ({
      set1: Object.assign(new Set([1]), { label1: 'a' }),
      map1: new Map([[1, Infinity]]),
      list1: List.of([1]),
      rows1: VersionedMap.of(),
    }),
    apply: { touch },
  });
  for (const definition of [first, second]) {
    const service = await serve(definition, { dataDir, ...quiet });
    const call = callerOf(service);
    const version = definition === first ? 1 : 2;
    await waitUntil(
      async () => (await call('GET', '/status')).service?.versions.service === version,
    );
    await call('POST', '/touch');
    // The snapshot after a migration is written in the background.
    await waitUntil(
      () => version === 1 || readFileSync(join(dataDir, 'n0/log')).includes('"types"'),
    );
    keys.record('backup', await call('GET', '/backup'));
    await service.close();
  }
  keys.recordLog(dataDir);
}

/** Stores an actor that has a migration step, and a test actor whose action throws. */
async function recordActorOptions(keys: KeyRecorder): Promise<void> {
  const dataDir = join(folder, 'actors');
  const fail = () => {
    throw new Error('failed');
  };
  const machine = createMachine({ id: 'job', version: '2', on: { run: { actions: fail } } });
  const migrate = { 2: ({ context }: { context: object }) => ({ context }) };
  const jobs = await serve({ default: machine, migrate }, { dataDir, ...quiet });
  const call = callerOf(jobs);
  await call('POST', '/start', { id: 'job1', hasJournal: true });
  await call('POST', '/job/job1', { type: 'run' });
  await waitUntil(async () => (await call('GET', '/job/job1')).status === 'error');
  keys.recordLog(dataDir);
  await jobs.close();
}

it('services keep the keys of their optional features', async () => {
  const keys = new KeyRecorder();
  await recordServiceMigration(keys);
  await recordActorOptions(keys);

  const gossip = await serve(flags, quiet);
  keys.record('status', await callerOf(gossip)('GET', '/status'));
  await gossip.close();
  expect(keys.compareWithList('optional-fields')).toBeUndefined();
});
