// The registry of service kinds. Each loads on first use, so an application evaluates only the kinds
// that it serves. No other file of this directory may import `src/actors/`.
import type { ActorOptions } from '../actors/actor-options.ts';
import { toNodeDefinition } from '../node/api/define-node.ts';
import type { ServiceDefinition } from './common/service-definition.ts';
import type { ServiceKind } from './lifecycle/service-kind.ts';

export type { ActorOptions };

const loadRaft = async () => (await import('./raft/raft-kind.ts')).raftKind;
const importActors = () => import('../actors/actors-kind.ts');

const kinds = {
  gossip: async () => (await import('./gossip/gossip-kind.ts')).gossipKind,
  raft: loadRaft,
  actors: async () => (await importActors()).actorsKind,
  // A node without an engine needs the same fixed cluster as Raft.
  node: loadRaft,
  machine: loadRaft,
} satisfies Record<ServiceDefinition['kind'], unknown>;

/** @internal */
export const loadKind = ({ kind }: ServiceDefinition) => kinds[kind]() as Promise<ServiceKind>;

/** The options that have no effect without `postgres`. */
export const POSTGRES_OPTION_NAMES = [
  'shards',
  'leaseTimeout',
  'stallTimeout',
  'cacheSize',
] satisfies (keyof ActorOptions)[];

/**
 * Returns the definition for a machine, service, or module, or `undefined` if the value is none of
 * these.
 *
 * @param name The name of a machine that has no ID.
 * @param group The same object for all services of one `serve()` call.
 * @throws Error if a machine or its module is invalid.
 */
export async function toServiceDefinition(
  source: object,
  name: string,
  group: object = {},
): Promise<ServiceDefinition | undefined> {
  const definition = toNodeDefinition(('default' in source && source.default) || source);
  if (definition?.kind !== 'machine') return definition as ServiceDefinition | undefined;
  return (await importActors()).defineActors(source, name, group);
}
