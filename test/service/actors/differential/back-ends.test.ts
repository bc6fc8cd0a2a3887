import { mkdtempSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { afterAll, beforeAll, expect, jest, test } from '@jest/globals';
import type { ServeOptions } from 'maelstate/service';
import { ActorHost } from '../../../../src/service/actors/host/actor-host.ts';
import type { HostEnvironment } from '../../../../src/service/actors/host/host-environment.ts';
import { describeOnPostgres } from '../../../support/postgres/describe-on-postgres.ts';
import { PostgresServer } from '../../../support/postgres/postgres-server.ts';
import { runs } from '../../../support/runs.ts';
import { compareSeeds } from './compare.ts';
import type { Backend, CreateHost, Service } from './run-durable.ts';

const MACHINES = Number(process.env['MACHINES'] ?? runs(5, 40));
const TIMEOUT_MS = 120_000 + 10_000 * MACHINES;

// Only the host's clock and crash points are replaced. Requests and writes take their real paths.
let createHost: CreateHost;
jest.unstable_mockModule('../../../../src/service/actors/host/actor-host.ts', () => ({
  ActorHost: function (environment: HostEnvironment) {
    return createHost(environment, ActorHost);
  },
}));
const { serve } = await import('maelstate/service');

const createBackend = (getStorage: (machineId: string) => ServeOptions): Backend => ({
  usesIo: true,
  prepare: (machine, create) => async () => {
    const hostCreated = new Promise<void>((resolve) => {
      createHost = (...args) => {
        resolve();
        return create(...args);
      };
    });
    const options = {
      ...getStorage(machine.id),
      totalTimeoutMs: 60_000,
      timeoutMs: 60_000,
      log: () => {},
    };
    const service = await serve(machine, options);
    await hostCreated;
    return service as unknown as Service;
  },
});

test(
  'random machines behave as in plain XState on a data directory',
  async () => {
    const root = mkdtempSync(join(tmpdir(), 'maelstate-differential-'));
    try {
      const backend = createBackend((id) => ({ dataDir: join(root, id) }));
      expect((await compareSeeds(backend, 100_001, MACHINES)).failure).toBeUndefined();
    } finally {
      rmSync(root, { recursive: true, force: true });
    }
  },
  TIMEOUT_MS,
);

describeOnPostgres('on PostgreSQL', () => {
  let server: PostgresServer;
  beforeAll(async () => void (server = await PostgresServer.start()));
  afterAll(() => server.stop());

  test.each<[string, number, ServeOptions]>([
    ['the default options', 200_001, {}],
    ['a cache size of zero', 300_001, { cacheSize: 0 }],
  ])(
    'random machines behave as in plain XState with %s',
    async (_, firstSeed, options) => {
      const backend = createBackend(() => ({ postgres: server.getUrl(), ...options }));
      expect((await compareSeeds(backend, firstSeed, MACHINES)).failure).toBeUndefined();
    },
    TIMEOUT_MS,
  );
});
