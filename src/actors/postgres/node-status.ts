import type { Metric } from '../../node/api/metric.ts';
import type { ServiceStatus } from '../../node/api/service-status.ts';
import type { ActorProgram } from '../backend/actor-storage.ts';
import { byLabel, toMetrics } from '../../service/common/metric.ts';
import type { Owner } from './owner/owner.ts';
import type { Shard } from './shard.ts';
import { ENGINE_VERSION, STATE_VERSION } from './tables/header.ts';
import type { Tables } from './tables/schema.ts';

const sum = (numbers: readonly number[]) => numbers.reduce((total, number) => total + number, 0);

/**
 * Describes this process in the status format that all back ends share. The fencing token stands in
 * for Raft's term, and the sequence number for its log indexes.
 *
 * @param others the other processes that are known to be running
 */
export function describeShards(
  options: { program: ActorProgram; tables: Tables; shardCount: number | undefined },
  shards: readonly Shard[],
  others: readonly string[],
): ServiceStatus {
  const owners = shards.flatMap(({ owner }) => owner ?? []);
  const ownerIds = shards.map(({ ownerId }) => ownerId);
  // For its own shards, this process has newer numbers than the leases that it last read.
  const seq = sum(shards.map(({ owner, state }) => (owner ?? state).seq));
  const term = Math.max(...shards.map(({ owner, state }) => (owner?.state ?? state).token));
  const { maxStateLength } = options.program.actorStorage;
  const hasLimit = maxStateLength < Infinity;
  const stateLength = getStateLength(owners, hasLimit);
  const full = owners.find(({ isFull }) => isFull)?.fullMessage;
  return {
    role: owners.length > 0 ? 'owner' : 'standby',
    // The leader is the first shard's owner, but only while every shard has an owner.
    leader: ownerIds.includes('') ? null : (ownerIds[0] as string),
    // If the crash of one process made the others unready, a load balancer would stop all traffic.
    isReady:
      shards.some(({ isAvailable }) => isAvailable) &&
      owners.every(({ problem }) => problem === undefined),
    term,
    commitIndex: seq,
    appliedIndex: seq,
    logEntries: 0,
    snapshotLength: 0,
    ...(stateLength !== undefined && { stateLength }),
    ...(owners.length > 0 && hasLimit && { maxStateLength }),
    ...(full !== undefined && { full }),
    lag: {},
    members: [...new Set([options.tables.processId, ...others, ...ownerIds])]
      .filter(Boolean)
      .toSorted(),
    ...(options.shardCount !== undefined && { shards: ownerIds.map((id) => id || null) }),
    versions: { engine: ENGINE_VERSION, service: STATE_VERSION },
  };
}

/**
 * Returns the size of the state, or `undefined` until this process owns actors and has counted them.
 * With a limit, each owner knows the total. Without one, a process knows only its own shards.
 */
function getStateLength(owners: readonly Owner[], hasLimit: boolean): number | undefined {
  if (owners.length === 0 || owners.some(({ length }) => length === undefined)) return undefined;
  const lengths = owners.map(({ length = 0, otherShardsLength }) => length + otherShardsLength);
  return hasLimit ? Math.max(...lengths) : sum(lengths);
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
  const owned = shards.map(({ isLocal }, index) => [`${index}`, isLocal] as const);
  return [...metrics, ...toMetrics({ shard_owned: byLabel('shard', owned) })];
}
