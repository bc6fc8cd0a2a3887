import { randomUUID } from 'node:crypto';
import { hostname } from 'node:os';
import type { NodeDefinition } from '../../node/api/define-node.ts';
import type { Log } from '../../node/api/log.ts';
import type { ConfiguredNode } from '../../node/runtime/options/command-line.ts';
import { UsageError } from '../../node/wire/usage-error.ts';
import type { ActorProgram } from '../backend/actor-storage.ts';
import { type RunningService, runLifecycle } from '../../service/lifecycle/run-lifecycle.ts';
import type { Relations, ServiceStartOptions } from '../../service/lifecycle/start-options.ts';
import { Database } from './connection/database.ts';
import type { PostgresPool } from './connection/pool.ts';
import { type OptionNamer, resolvePostgresOptions } from './options.ts';
import { createPostgresBackend } from './postgres-backend.ts';
import { quoteSchemaName } from './tables/schema.ts';

/**
 * Starts a process that stores a machine's actors in PostgreSQL. It waits for a server that is unreachable, and fails
 * on errors that need a configuration change.
 *
 * @param nameOf returns an option's name as the user writes it
 * @throws UsageError if the options are invalid or `pg` is not installed
 */
export async function startPostgresService(
  definition: NodeDefinition,
  run: ConfiguredNode,
  options: ServiceStartOptions & Relations & { postgres: string | PostgresPool; log: Log },
  nameOf: OptionNamer,
): Promise<RunningService> {
  const { postgres, postgresSchema = 'maelstate', restore, related, log } = options;
  const program = checkOptions(definition, run, options, nameOf);
  const actors = definition.actors as string;
  const schema = quoteSchemaName(postgresSchema, nameOf('postgresSchema'));
  const settings = resolvePostgresOptions(options, nameOf);
  const database = await Database.open(postgres, nameOf('postgres'));
  const processId = `${hostname()}-${process.pid}-${randomUUID().slice(0, 8)}`;
  const tables = { database, schema, machine: actors, leaseName: actors, processId };
  const url = typeof postgres === 'string' ? postgres : undefined;
  const setup = { definition, program, tables, settings, url, restore, related, log };
  return runLifecycle(program, { ...options, id: processId, actors }, (context) =>
    createPostgresBackend(setup, context),
  );
}

/**
 * Returns the program with its actor storage.
 *
 * @throws UsageError if the program or another option can't be used with PostgreSQL
 */
function checkOptions(
  { actors, name }: NodeDefinition,
  run: ConfiguredNode,
  { nats, nodes }: ServiceStartOptions,
  nameOf: OptionNamer,
): ActorProgram {
  const postgres = nameOf('postgres');
  for (const [option, value] of Object.entries({ dataDir: run.dataDir, nats, nodes })) {
    if (value === undefined) continue;
    throw new UsageError(
      `${postgres} cannot be combined with ${nameOf(option as 'dataDir' | 'nats' | 'nodes')}. Remove one of them. To move existing actors, create a backup and pass it to ${nameOf('restore')}.`,
    );
  }
  if (actors === undefined) {
    throw new UsageError(
      `${postgres} supports only durable actors, but "${name}" is another kind of service. Use ${nameOf('dataDir')} for it.`,
    );
  }
  const program = run as ConfiguredNode & ActorProgram;
  if (program.actorStorage.isUnnamed) {
    throw new UsageError(
      `${postgres} requires a machine with an ID, because the ID identifies its rows. Add one, as in createMachine({ id: 'order' }).`,
    );
  }
  return program;
}
