import type { ActorStorage } from '../../backend/actor-storage.ts';
import { type Definitions, isLater } from '../../host/environment/definition.ts';
import type { Definition } from '../../store/deliveries.ts';
import { createBatchReader } from '../owner/state/batch-reader.ts';
import { getLeaseEnd, REQUIRE_FLUSH } from '../tables/lease.ts';
import type { Tables } from '../tables/schema.ts';

/** A definition counts as rolled back after no process has run it for this long. A restart takes less. */
const ROLLBACK_AFTER_MS = 60_000;

/** The order of this many definitions is remembered. */
const MAX_DEFINITIONS = 100;

interface DefinitionRow {
  clock: number;
  header: string;
}

/** Selects the definitions, given their prefix as `$1`. Another machine's name can have that prefix too, but no lease has the token -1. */
const IS_DEFINITION = `starts_with(machine, $1) AND token = -1`;

/**
 * Records the order in which the definitions of a sharded machine were first deployed. Each has a
 * row in `machines` that is named `MACHINE@DIGEST`. Its `clock` is `deployedAt`, its `header` has the
 * machine's `version`, and its lease is renewed by the processes that run it.
 */
export interface DefinitionRegistry extends Definitions {
  /** Records that this process still runs its definition. */
  renew(leaseMs: number): Promise<unknown>;
}

/** Adds this process's definition unless it is known, and deletes the least recently used definitions. */
export async function registerDefinition(
  { database, schema, machine }: Tables,
  storage: ActorStorage,
): Promise<DefinitionRegistry> {
  const { digest, version } = storage.identifyDefinition();
  const prefix = `${machine}@`;
  // Unlike a counter, a time also orders the deliveries that are restored into an empty schema.
  // A new definition is later than every known one, even if the clock was set back. A known
  // definition keeps its time, so a rollback doesn't make it the latest.
  const [row] = await database.control<DefinitionRow>(
    `DELETE FROM ${schema}.machines WHERE machine <> $2 AND machine IN (
       SELECT machine FROM ${schema}.machines WHERE ${IS_DEFINITION}
       ORDER BY lease_until DESC OFFSET ${MAX_DEFINITIONS - 1});
     INSERT INTO ${schema}.machines (machine, token, lease_until, header, clock)
     SELECT $2::text, -1, ${getLeaseEnd(ROLLBACK_AFTER_MS)}, $3::text,
       greatest(floor(extract(epoch FROM clock_timestamp()) * 1000), max(clock) + 1)
     FROM ${schema}.machines WHERE ${IS_DEFINITION}
     ON CONFLICT (machine) DO UPDATE SET lease_until = excluded.lease_until
     RETURNING clock, header, ${REQUIRE_FLUSH}`,
    [prefix, prefix + digest, JSON.stringify({ machineVersion: version })],
  );
  const listRunning = createBatchReader(() =>
    database.read<DefinitionRow>(
      `SELECT clock, header FROM ${schema}.machines WHERE ${IS_DEFINITION} AND lease_until > now()`,
      [prefix],
    ),
  );
  return {
    own: toDefinition(row as DefinitionRow),
    renew: (leaseMs) =>
      database.control(
        `UPDATE ${schema}.machines SET lease_until = ${getLeaseEnd(Math.max(ROLLBACK_AFTER_MS, leaseMs))} WHERE machine = $1`,
        [prefix + digest],
      ),
    isRolledBack: (definition) =>
      listRunning()
        .then((rows) => rows.every((running) => isLater(definition, toDefinition(running))))
        .catch(() => false), // The owners of the shards report database errors.
  };
}

const toDefinition = ({ clock, header }: DefinitionRow): Definition => ({
  deployedAt: Number(clock),
  version: JSON.parse(header).machineVersion,
});
