import type { ActorStorage } from '../../backend/actor-storage.ts';
import { listVersionsToRegister } from '../../migration/versions/marker-version.ts';
import { isMarker } from '../../migration/versions/renames.ts';
import { type Charts, registerChartVersion } from '../../store/charts.ts';
import { REQUIRE_FLUSH } from './lease.ts';
import type { Header } from './header.ts';
import type { Tables } from './schema.ts';
import { checkShardCount, listShards } from './layout.ts';

/*
 * An actor refers to its machine version by a number, which the stored data calls a `chart`. With
 * shards, the numbered versions are in the machine's own row, which all shards share.
 */

/** An attempt fails only if another one succeeds, and each of at most 16 shards registers twice after a takeover. */
const MAX_ATTEMPTS = 100;

/**
 * Makes this process's machine version current. If `used` is given, it retains only those versions
 * and the version that a rollback needs.
 */
export function registerMachineVersion(
  { machineVersion }: ActorStorage,
  charts: Charts | undefined,
  used: readonly number[] = Object.keys(charts?.all ?? {}).map(Number),
): Charts {
  const predecessor = charts && findVersionBeforeRenames(charts);
  const retained = predecessor ? [...used, predecessor] : used;
  let next = charts;
  for (const version of listVersionsToRegister(charts, machineVersion))
    next = registerChartVersion(next, version, retained);
  return next as Charts;
}

/** A rollback reverses the current version's renames only if it finds the version before them. */
function findVersionBeforeRenames({ current, all }: Charts): number | undefined {
  const version = all[current];
  if (!version?.renamed) return undefined;
  const previous = all[version.after];
  return previous && isMarker(previous.renamed) ? previous.after : version.after;
}

/** Reads the machine's row and the header of each shard, in one snapshot. */
export async function readShardNotes(tables: Tables) {
  const { database, schema, machine, shard } = tables;
  const names = listShards(tables, shard?.count).map(({ leaseName }) => leaseName);
  const [own, ...shards] = await database.read<{ seq: string; header: string }>(
    `SELECT seq, header FROM ${schema}.machines WHERE machine = ANY ($1) ORDER BY array_position($1, machine)`,
    [[machine, ...names]],
  );
  checkShardCount(machine, own?.header ?? null, shard?.count); // A restore can change the number.
  const header = JSON.parse(own?.header as string) as Header;
  return {
    seq: own?.seq as string,
    header,
    notes: shards.map((row) => JSON.parse(row.header) as Header),
  };
}

/**
 * Registers the machine version in the machine's row, so that all shards number the versions alike.
 * Once every shard has checked its actors against this version, also discards the unused versions.
 *
 * A new owner clears its shard's `migratedTo` before it calls this, and every call advances the row's
 * `seq`, so a version that an owner is about to use is never discarded.
 */
export async function registerSharedVersion(tables: Tables, storage: ActorStorage) {
  const { database, schema, machine } = tables;
  for (let attempt = 0; attempt < MAX_ATTEMPTS; attempt++) {
    const { seq, header, notes } = await readShardNotes(tables);
    const isChecked = notes.every(({ migratedTo }) => migratedTo === storage.migrationKey);
    const used = isChecked ? notes.flatMap(({ usedCharts = [] }) => usedCharts) : undefined;
    const charts = registerMachineVersion(storage, header.charts, used);
    // Updates nothing if another shard has changed the row since it was read. The loop then retries.
    const updated = await database.write(
      `UPDATE ${schema}.machines SET seq = seq + 1, header = $3 WHERE machine = $1 AND seq = $2
       RETURNING ${REQUIRE_FLUSH}`,
      [machine, seq, JSON.stringify({ ...header, charts })],
    );
    if (updated.length > 0) return charts;
  }
  throw new Error(
    `Cannot register the version of "${machine}", because other processes changed its row ${MAX_ATTEMPTS} times in a row`,
  );
}
