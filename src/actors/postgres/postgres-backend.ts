import { setTimeout as delay } from 'node:timers/promises';
import { errorBody } from '../../node/wire/error-codes.ts';
import type { ActorsDefinition } from '../../service/common/service-definition.ts';
import type { Log } from '../../node/api/log.ts';
import { RpcError } from '../../node/api/rpc-error.ts';
import { now } from '../../node/runtime/process-environment.ts';
import type { ActorProgram } from '../backend/actor-storage.ts';
import {
  createStoppedError,
  type ServiceBackend,
  type ServiceContext,
} from '../../service/lifecycle/run-lifecycle.ts';
import { toPagedBody } from '../backup/backup-pages.ts';
import { startBackup } from './backup/backup.ts';
import { restoreToPostgres } from './backup/restore.ts';
import { DatabaseError } from './connection/database-error.ts';
import { startLeaseThread } from './lease-thread.ts';
import type { PostgresSettings } from './options.ts';
import { PostgresNode } from './postgres-node.ts';
import { registerDefinition, type DefinitionRegistry } from './shards/definitions.ts';
import { enableShards } from './shards/enable-shards.ts';
import { Lease } from './tables/lease.ts';
import { prepareSchema, type Tables } from './tables/schema.ts';

/** The delay before the database is prepared again after a transient error. */
const STARTUP_RETRY_MS = 250;

interface BackendSetup {
  definition: ActorsDefinition;
  program: ActorProgram;
  tables: Tables;
  settings: PostgresSettings;
  /** Absent if the application passed in a pool, which the lease thread can't use. */
  url: string | undefined;
  /** The services whose backups must be consistent with this service's backup. */
  related: string[] | undefined;
  /** The backup file to restore at startup. */
  restore: string | undefined;
  log: Log;
}

/** Creates the steps that `runLifecycle` calls: first `connect`, then `start`, and finally `stop`. */
export function createPostgresBackend(
  setup: BackendSetup,
  context: ServiceContext,
): ServiceBackend {
  const { program, tables, settings, url, related, log } = setup;
  const stopping = new AbortController();
  // `connect` sets these two variables.
  let definitions: DefinitionRegistry | undefined;
  let startupProblem: string | undefined;
  // `start` sets these three variables.
  let node: PostgresNode | undefined;
  let running: Promise<void> | undefined;
  let stopLeaseThread: (() => void) | undefined;

  return {
    async connect(signal) {
      for (;;) {
        try {
          definitions = await prepareDatabase(setup, signal);
          return;
        } catch (error) {
          if (signal.aborted || !(error instanceof DatabaseError && error.isTransient)) throw error;
          if (error.message !== startupProblem) log(`${error.message} (retrying)`, 'warning');
          startupProblem = error.message;
        }
        await delay(STARTUP_RETRY_MS, undefined, { signal });
      }
    },
    start() {
      if (url !== undefined) stopLeaseThread = startLeaseThread(url, tables, settings, log);
      const { isShuttingDown, hasStarted, send } = context;
      node = new PostgresNode({ program, tables, log, definitions, isShuttingDown, ...settings });
      // The node reports after every poll that it is ready.
      running = node
        .run(() => hasStarted() || isShuttingDown() || send({ type: 'node.started' }))
        .catch((error: Error) => send({ type: 'node.stopped', failure: error.message }));
    },
    announce: (address) =>
      log(address ? `${tables.machine} is listening on ${address}` : 'Connected to PostgreSQL'),
    deliver({ src, body }, respond) {
      if (context.hasStopped()) throw createStoppedError();
      if (!node) {
        const text = startupProblem ?? 'This node is still starting';
        throw new RpcError('temporarily-unavailable', text);
      }
      const since = now();
      void node
        .request(src, body)
        .catch((error: Error) => errorBody('crash', error.message))
        .then((response) => {
          context.requestMetrics.recordResponse(body.type, response, since);
          respond(response);
        });
    },
    getShardHint: () => node?.shardHint,
    getStatus: () => (node ? { service: node.status } : {}),
    getMetrics: async () => [
      ...program.actorStorage.getProcessMetrics(),
      ...((await node?.getMetrics()) ?? []),
    ],
    async backup() {
      if (!node) return undefined;
      const { pages, ...head } = await startBackup(tables, program, stopping.signal);
      return toPagedBody({ ...head, ...(related && { related }) }, pages);
    },
    handOver: async () => (node?.hasSuccessor ? node.release() : undefined),
    release: async () => node?.release(),
    async stop() {
      stopping.abort();
      stopLeaseThread?.();
      node?.stop();
      await running;
      await tables.database.close();
    },
  };
}

/**
 * Every step can be repeated, and can run in several processes concurrently.
 *
 * @returns the registry of definitions, if the machine has shards
 */
async function prepareDatabase(
  { definition, program, tables, settings, restore, log }: BackendSetup,
  signal: AbortSignal,
): Promise<DefinitionRegistry | undefined> {
  const { leaseMs, shardCount } = settings;
  const storage = program.actorStorage;
  await prepareSchema(tables.database, tables.schema);
  await new Lease(tables, leaseMs).register();
  if (restore !== undefined)
    await restoreToPostgres(restore, tables, { definition, program, log, shardCount }, signal);
  if (await enableShards(tables, storage, shardCount))
    log(`Divided the actors into ${shardCount} shards`);
  return shardCount === undefined ? undefined : registerDefinition(tables, storage);
}
