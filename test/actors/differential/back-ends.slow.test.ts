import { mkdtempSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { afterAll, beforeAll, expect, jest, test } from '@jest/globals';
import type { ServeOptions } from 'maelstate/service';
import { eventually } from '../../support/wait-until.ts';
import { ActorHost } from '../../../src/actors/host/actor-host.ts';
import type { HostOptions } from '../../../src/actors/host/environment/host-environment.ts';
import type { Owner } from '../../../src/actors/postgres/owner/owner.ts';
import { getShardIndex } from '../../../src/actors/postgres/tables/layout.ts';
import { describeOnPostgres } from '../../support/postgres/describe-on-postgres.ts';
import { call } from '../../support/postgres/call.ts';
import { PostgresServer } from '../../support/postgres/postgres-server.ts';
import { runs } from '../../support/runs.ts';
import { findDisagreement } from './compare.ts';
import type { Backend, CreateHost, Service } from './run-durable.ts';

const MACHINES = Number(process.env['MACHINES'] ?? runs(5, 40));
const TIMEOUT_MS = 120_000 + 10_000 * MACHINES;

// Only the host's clock and crash points are replaced. Requests and writes take their real paths.
let createHost: CreateHost;
jest.unstable_mockModule('../../../src/actors/host/actor-host.ts', () => ({
  ActorHost: function (environment: HostOptions) {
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

/** Three processes with four shards. A host starts only once the shards have stopped moving, because a move restarts promises. */
const createShardedBackend = (postgres: string): Backend => ({
  usesIo: true,
  runsActor: ({ source }, id) =>
    (source as Owner).options.tables.shard?.index === getShardIndex(id, 4),
  prepare: (machine, create) => async () => {
    const unstarted = new Map<object, () => ActorHost>();
    createHost = (...args) => {
      const idle = { stop: () => unstarted.delete(idle), wake: async () => false } as object;
      let target = idle;
      unstarted.set(idle, () => (target = create(...args)));
      return new Proxy({} as ActorHost, {
        get: (_, name) => Reflect.get(target, name)?.bind(target) ?? (() => {}),
      });
    };
    const options = { postgres, shards: 4, totalTimeoutMs: 60_000, timeoutMs: 60_000, log() {} };
    const services = await Promise.all([1, 2, 3].map(() => serve(machine, options)));
    await eventually(async () => {
      for (const service of services) {
        const { shards } = (await call(service, 'GET', '/status')).body.service;
        expect([new Set(shards).size, shards.includes(null), unstarted.size]).toEqual([
          3,
          false,
          4,
        ]);
      }
    });
    for (const start of unstarted.values()) start();
    const close = async () => void (await Promise.all(services.map((service) => service.close())));
    const reports = await Promise.all(services.map((service) => call(service, 'GET', '/status')));
    // Events go to the owner, because a forwarded request has no async context. Reads are forwarded.
    const findOwner = (id: string) =>
      services[
        reports.findIndex(({ body }) => body.service.shards[getShardIndex(id, 4)] === body.node)
      ] as unknown as Service;
    return {
      start: (id, ...args) => findOwner(id).start(id, ...args),
      send: (id, ...args) => findOwner(id).send(id, ...args),
      get: (id) => (services[0] as unknown as Service).get(id),
      history: (id) => (services[0] as unknown as Service).history(id),
      close,
    };
  },
});

test(
  'random machines behave as in plain XState on a data directory',
  async () => {
    const root = mkdtempSync(join(tmpdir(), 'maelstate-differential-'));
    try {
      const backend = createBackend((id) => ({ dataDir: join(root, id) }));
      expect(await findDisagreement(backend, 100_001, MACHINES)).toBeUndefined();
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
      expect(await findDisagreement(backend, firstSeed, MACHINES)).toBeUndefined();
    },
    TIMEOUT_MS,
  );

  test(
    'random machines behave as in plain XState with four shards and three processes',
    async () => {
      const backend = createShardedBackend(server.getUrl());
      expect(await findDisagreement(backend, 400_001, MACHINES)).toBeUndefined();
    },
    TIMEOUT_MS,
  );
});
