import { resolve } from 'node:path';
import type { TSchema } from 'typebox';
import { toNodeDefinition } from '../node/api/define-node.ts';
import { UsageError } from '../node/wire/usage-error.ts';
import type { ServiceDefinition } from '../service/common/service-definition.ts';
import type { ServiceKind } from '../service/lifecycle/service-kind.ts';
import { createLocalClient } from '../service/raft/local-client.ts';
import { raftKind } from '../service/raft/raft-kind.ts';
import { type ActorsNode, actorsNode } from './actors-node.ts';
import type { MachineModule } from './api/machine-module.ts';
import type { ActorProgram } from './backend/actor-storage.ts';
import { checkDirectoryRestore } from './backup/check-restore.ts';
import { createActorClient } from './client/actor-client.ts';
import { createActorApp } from './http/actor-app.ts';
import { ServiceRegistry } from './messaging/service-registry.ts';
import { identifyDatabase } from './postgres/connection/pool.ts';
import type { PostgresOptions } from './postgres/options.ts';
import { startPostgresService, validateForPostgres } from './postgres/start-postgres.ts';
import store from './store/actors.ts';

/**
 * Returns the definition for a plain machine or its module.
 *
 * @throws UsageError if a machine has a `version`, but comes without the module that has its steps
 */
export function defineActors(
  source: object,
  name: string,
  group: { registry?: ServiceRegistry },
): ServiceDefinition {
  const module = 'default' in source ? (source as { default: unknown } & MachineModule) : undefined;
  const registry = (group.registry ??= new ServiceRegistry());
  const node = actorsNode(module?.default ?? source, store, name, module, registry);
  const definition = toNodeDefinition(node) as ServiceDefinition;
  if (module || definition.kind !== 'actors' || Object(source).version === undefined)
    return definition;
  throw new UsageError(
    `Machine "${definition.actors}" has a version, so it needs the migration steps of its module. Pass the whole module (import * as), or { default: machine }.`,
  );
}

/** Actors are stored in PostgreSQL, or else in a Raft service. */
export const actorsKind: ServiceKind<ActorsNode, PostgresOptions & { restore?: string }> = {
  getSchemas({ options }, { postgres }) {
    if (postgres === undefined) return options;
    // `maxState` has a default and a maximum only because Raft keeps the state in memory.
    const { maximum: _, ...limit } = options.properties['maxState'] as TSchema & {
      maximum?: number;
    };
    const maxState = { ...limit, default: undefined };
    const required = options.required?.filter((name) => name !== 'maxState');
    return { ...options, required, properties: { ...options.properties, maxState } } as never;
  },
  register({ actors: machine, registry }, { postgres, postgresSchema: schema, dataDir, restore }) {
    const storage = postgres ? identifyDatabase(postgres) : dataDir && resolve(dataDir);
    registry.members.push({ machine, storage, schema, file: restore });
  },
  validate: (setup) =>
    setup.options.postgres === undefined ? raftKind.validate(setup) : validateForPostgres(setup),
  async start(setup) {
    const { definition, options } = setup;
    const own = { definition, program: setup.program as ActorProgram };
    if (options.postgres === undefined)
      await (definition.registry.restoreCheck ??= checkDirectoryRestore(own, options.id));
    const { remotes } = own.program.actorStorage;
    const others = new Set([
      ...(options.related ?? []),
      ...remotes.filter((name) => name !== definition.actors),
    ]);
    const related = others.size > 0 ? [...others] : undefined;
    const start = options.postgres === undefined ? raftKind.start : startPostgresService;
    return start({ ...setup, options: { ...options, related } });
  },
  createApp: createActorApp,
  createClient: ({ actors }, service, options) =>
    createLocalClient(service, options, (ask) => {
      const client = createActorClient(actors, { ask, close: async () => {} });
      return { methods: { ...client, close: () => options.close() }, endWatchers: client.close };
    }),
};
