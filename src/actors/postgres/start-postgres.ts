import { randomUUID } from 'node:crypto';
import { hostname } from 'node:os';
import type { ActorsDefinition } from '../../service/common/service-definition.ts';
import { type RunningService, runLifecycle } from '../../service/lifecycle/run-lifecycle.ts';
import type { ServiceSetup } from '../../service/lifecycle/service-kind.ts';
import type { ActorProgram } from '../backend/actor-storage.ts';
import { Database } from './connection/database.ts';
import { type PostgresOptions, resolvePostgresOptions } from './options.ts';
import { createPostgresBackend } from './postgres-backend.ts';
import { quoteSchemaName } from './tables/schema.ts';

type Setup = ServiceSetup<ActorsDefinition, PostgresOptions>;

/**
 * Starts a process that stores a machine's actors in PostgreSQL. It waits for a server that is unreachable, and fails
 * on errors that need a configuration change.
 *
 * @throws UsageError if the options are invalid or `pg` is not installed
 */
export async function startPostgresService(given: Setup): Promise<RunningService> {
  const { definition, options, formatOption } = given;
  const { postgres, postgresSchema = 'maelstate', restore, related, log } = options;
  const program = given.program as ActorProgram;
  const { actors } = definition;
  const schema = quoteSchemaName(postgresSchema, formatOption('postgresSchema'));
  const settings = resolvePostgresOptions(options, formatOption);
  const database = await Database.open(postgres!, formatOption('postgres'));
  const processId = `${hostname()}-${process.pid}-${randomUUID().slice(0, 8)}`;
  const tables = { database, schema, machine: actors, leaseName: actors, processId };
  const url = typeof postgres === 'string' ? postgres : undefined;
  const setup = { definition, program, tables, settings, url, restore, related, log };
  return runLifecycle(given, processId, (context) => createPostgresBackend(setup, context));
}

/** Returns why the machine or another option can't be used with PostgreSQL, if that is so. */
export function validateForPostgres({ program, options, formatOption }: Setup): string | undefined {
  const postgres = formatOption('postgres');
  const { nats, nodes } = options;
  for (const [option, value] of Object.entries({ dataDir: program.dataDir, nats, nodes })) {
    if (value !== undefined)
      return `${postgres} cannot be combined with ${formatOption(option)}. Remove one of them. To move existing actors, create a backup and pass it to ${formatOption('restore')}.`;
  }
  if (!(program as ActorProgram).actorStorage.isUnnamed) return undefined;
  return `${postgres} requires a machine with an ID, because the ID identifies its rows. Add one, as in createMachine({ id: 'order' }).`;
}
