import { mkdtempSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { afterAll, afterEach, beforeAll, expect, jest, test } from '@jest/globals';
import type { ServeOptions } from 'maelstate/service';
import { StallDetector } from '../../../../src/actors/host/crash-loops/stall-detector.ts';
import type { HostOptions } from '../../../../src/actors/host/environment/host-environment.ts';
import { describeOnPostgres } from '../../../support/postgres/describe-on-postgres.ts';
import { PostgresServer } from '../../../support/postgres/postgres-server.ts';
import { runs } from '../../../support/runs.ts';
import type { CreateHost } from '../run-durable.ts';
import type { Backend } from './compare.ts';
import { ledgerMachine } from './run-xstate.ts';

/** To run other seeds: `FIRST_SEED=1000 MACHINES=2000 npm run jest -- differential/lifecycle -t 'on disk' --testPathIgnorePatterns node_modules`. */
const FIRST_SEED = Number(process.env['FIRST_SEED'] ?? 1);
const MACHINES = Number(process.env['MACHINES'] ?? runs(4, 200));
const TIMEOUT_MS = 120_000 + 30_000 * MACHINES;

/** A failed comparison, as opposed to an error that an injected bug throws. */
const ONE_MISMATCH = [expect.stringContaining('toEqual')];

/** Replacements for functions of the modules below, by name. */
type Bug = Record<string, (...args: any[]) => unknown>;
let injectedBug: Bug = {};

// Each module must be replaced before another module imports it.
for (const file of [
  'values/copies/copy-data.ts',
  'state/system-actor.ts',
  'migration/snapshot/resolve-states.ts',
  'migration/snapshot/inline-code.ts',
]) {
  const path = `../../../../src/actors/${file}`;
  const functions = Object.entries<Bug[string]>(await import(path)).map(([name, original]) => [
    name,
    (...args: unknown[]) => (injectedBug[name] ?? original)(...args),
  ]);
  jest.unstable_mockModule(path, () => Object.fromEntries(functions));
}

// It would tick ten times in every simulated second.
StallDetector.prototype.start = () => {};

const { ActorHost } = await import('../../../../src/actors/host/actor-host.ts');
let createHost: CreateHost;
jest.unstable_mockModule('../../../../src/actors/host/actor-host.ts', () => ({
  ActorHost: function (options: HostOptions) {
    return options.name === 'ledger' ? new ActorHost(options) : createHost(options, ActorHost);
  },
}));
const { serve } = await import('maelstate/service');
const { findDifferences } = await import('./compare.ts');

const options = { totalTimeoutMs: 60_000, timeoutMs: 60_000, log: () => {} };
const root = mkdtempSync(join(tmpdir(), 'maelstate-lifecycle-'));
const ledgers = await serve(ledgerMachine, { ...options, history: 0 });

afterEach(() => void (injectedBug = {}));
afterAll(async () => {
  await ledgers.close();
  rmSync(root, { recursive: true, force: true });
});

const createBackend = (getStorage: (machineId: string) => ServeOptions): Backend => ({
  ledgers,
  async open(module, create) {
    const hostCreated = new Promise<void>((resolve) => {
      createHost = (...args) => (resolve(), create(...args));
    });
    const client = await serve(module, { ...options, ...getStorage(module.default.id) });
    await hostCreated;
    return client;
  },
});

const disk = createBackend((id) => ({ dataDir: join(root, id) }));

test(
  'restarts, deployments, retries, and failed commits change no behavior on disk',
  async () => {
    expect(await findDifferences(disk, FIRST_SEED, MACHINES)).toEqual([]);
  },
  TIMEOUT_MS,
);

test.each<[string, Bug]>([
  ['runs the children of a failed actor', { isSuspended: () => false }],
  ['shares its data with the machine', { copyData: (value) => value }],
  ["doesn't rename the state of an ended child", { renamePastState: (value) => value }],
  [
    'discards an interrupted action',
    { migrateConfigPath: (path) => (path.includes('.actions.') ? null : path) },
  ],
])(
  'the comparison detects a host that %s',
  async (_, bug) => {
    injectedBug = bug;
    expect(await findDifferences(disk, 1, 25, 1)).toEqual(ONE_MISMATCH);
  },
  TIMEOUT_MS,
);

describeOnPostgres('on PostgreSQL', () => {
  let server: PostgresServer;
  const postgres = createBackend(() => ({ postgres: server.getUrl() }));
  beforeAll(async () => void (server = await PostgresServer.start()));
  afterAll(() => server.stop());

  test(
    'restarts, deployments, retries, and failed commits change no behavior',
    async () => {
      expect(await findDifferences(postgres, FIRST_SEED, MACHINES)).toEqual([]);
    },
    TIMEOUT_MS,
  );

  test(
    "the comparison detects a host that repeats a step with a promise's changed result",
    async () => {
      injectedBug = { copyData: (value) => value };
      expect(await findDifferences(postgres, 1, 25, 1)).toEqual(ONE_MISMATCH);
    },
    TIMEOUT_MS,
  );
});
