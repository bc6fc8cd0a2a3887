import type { Metric } from '../../node/api/metric.ts';
import type { ServiceStatus } from '../../node/api/service-status.ts';
import type { ActorProgram } from '../actors/actor-storage.ts';
import { gaugeMetric } from '../http/metric.ts';
import type { Shard } from './shard.ts';
import type { Tables } from './tables/schema.ts';

/** The Raft engine version whose client protocol this back end implements. */
export const ENGINE_VERSION = 3;

const sum = (numbers: readonly number[]) => numbers.reduce((total, number) => total + number, 0);

/** @param others the other processes that are known to be running */
export function describeShards(
  options: { program: ActorProgram; tables: Tables; shardCount: number | undefined },
  shards: readonly Shard[],
  others: readonly string[],
): ServiceStatus {
  const owners = shards.flatMap(({ owner }) => owner ?? []);
  const ownerIds = shards.map(({ ownerId }) => ownerId);
  const seq = sum(shards.map(({ owner, state }) => (owner ?? state).seq));
  const { maxStateLength, store } = options.program.actorStorage;
  // Without a limit, a process knows only the size of its own shards.
  const known = owners.map(({ length = NaN, otherShardsLength }) => length + otherShardsLength);
  const stateLength = maxStateLength < Infinity ? Math.max(...known) : sum(known);
  const full = owners.find(({ isFull }) => isFull)?.fullMessage;
  return {
    role: owners.length > 0 ? 'owner' : 'standby',
    leader: ownerIds.includes('') ? null : (ownerIds[0] as string),
    // If the crash of one process made the others unready, a load balancer would stop all traffic.
    isReady:
      shards.some(({ isAvailable }) => isAvailable) &&
      owners.every(({ problem }) => problem === undefined),
    term: Math.max(...shards.map(({ owner, state }) => (owner?.state ?? state).token)),
    commitIndex: seq,
    appliedIndex: seq,
    logEntries: 0,
    snapshotLength: 0,
    ...(owners.length > 0 && stateLength >= 0 && { stateLength }),
    ...(owners.length > 0 && maxStateLength < Infinity && { maxStateLength }),
    ...(full !== undefined && { full }),
    lag: {},
    members: [...new Set([options.tables.processId, ...others, ...ownerIds])]
      .filter(Boolean)
      .toSorted(),
    ...(options.shardCount !== undefined && { shards: ownerIds.map((id) => id || null) }),
    versions: { engine: ENGINE_VERSION, service: store.version },
  };
}

/** Returns the metrics of the whole machine. It omits a metric that some shard cannot report, because a partial sum would mislead. */
export async function getShardMetrics(
  shards: readonly Shard[],
  isSharded: boolean,
): Promise<Metric[]> {
  const reports = await Promise.all(shards.map((shard) => shard.getStateMetrics()));
  const metrics = (reports[0] ?? []).flatMap((metric) => {
    const parts = reports.flat().filter(({ name }) => name === metric.name);
    // The exporter adds up the samples that have the same labels.
    const samples = parts.flatMap((part) => part.samples);
    return parts.length === shards.length ? [{ ...metric, samples }] : [];
  });
  if (!isSharded) return metrics;
  const owned = shards.map(({ isLocal }, shard) => ({
    labels: { shard: `${shard}` },
    value: Number(isLocal),
  }));
  return [...metrics, gaugeMetric('shard_owned', 'Whether this process owns the shard.', owned)];
}
