import { buildWriteFunction } from './write-function.ts';

/**
 * Returns the SQL for additions 1, which is recorded in `schema_additions`. It only creates new
 * objects, so it is instant, and processes that know only `schema_versions` keep working.
 *
 * - `wakeups` lists the actors that must run without a request. See `wakeup-table.ts`.
 * - `idempotency_keys` holds the keys and the erasure queue. See `key-table.ts` and `erasure-queue.ts`.
 * - `permits` counts the calls that have a concurrency limit. See `shards/permits.ts`.
 *
 * The indexes are partial so that a plan cached for an empty table never prefers them to a
 * primary key.
 */
export const buildAdditions = (schema: string) => `
CREATE TABLE ${schema}.wakeups (
  machine text,
  id text COLLATE "C",
  wake_at float8,
  original_id text,
  PRIMARY KEY (machine, id)
);
CREATE TABLE ${schema}.idempotency_keys (
  machine text,
  key text COLLATE "C",
  id text COLLATE "C" NOT NULL,
  data text NOT NULL,
  created_at float8,
  orphaned_at float8,
  PRIMARY KEY (machine, key)
);
CREATE TABLE ${schema}.permits (
  machine text,
  name text,
  shard text,
  token bigint NOT NULL,
  running bigint NOT NULL,
  waiting bigint NOT NULL,
  due_at float8 NOT NULL,
  PRIMARY KEY (machine, name, shard)
);
CREATE INDEX ON ${schema}.wakeups (machine, wake_at, id) WHERE wake_at IS NOT NULL;
CREATE INDEX ON ${schema}.idempotency_keys (machine, created_at) WHERE created_at IS NOT NULL;
${buildWriteFunction(schema)}
CREATE TABLE ${schema}.schema_additions (version int PRIMARY KEY);
INSERT INTO ${schema}.schema_additions VALUES (1);`;
