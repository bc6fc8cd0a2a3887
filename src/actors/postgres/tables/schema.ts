import { UsageError } from '../../../node/wire/usage-error.ts';
import { DatabaseError, NO_PRIVILEGE, READ_ONLY } from '../connection/database-error.ts';
import type { Database, Query } from '../connection/database.ts';
import { buildAdditions } from './additions.ts';
import { buildWriteFunction, isWriteFunctionOutdated } from './write-function.ts';

const MIGRATION_TIMEOUT_MS = 60_000;

/** The tables of one machine or shard, as one process uses them. */
export interface Tables {
  database: Database;
  /** The result of `quoteSchemaName`. */
  schema: string;
  machine: string;
  /** The name of the lease, and of the rows that belong to it: the machine's, or a shard's. */
  leaseName: string;
  shard?: { index: number; count: number };
  processId: string;
}

/** The tables of some shards of one machine, or of a machine without shards. */
export type ShardTables = [Tables, ...Tables[]];

/** One column of each table that the service writes. */
const WRITTEN_COLUMNS = {
  machines: 'machine',
  actors: 'machine',
  entries: 'machine',
  history: 'machine',
  messages: 'recipient',
  wakeups: 'machine',
  idempotency_keys: 'machine',
  permits: 'machine',
};

/** Lets one process change the schema at a time. The lock ends with the transaction. */
const LOCK_SCHEMA = `SELECT pg_advisory_xact_lock(hashtext('maelstate.schema'))`;

/**
 * One migration per schema version. Released migrations never change. For further tables, see `additions.ts`.
 *
 * - `machines` has the lease and the header of each machine or shard. See `lease.ts` and `header.ts`.
 * - `actors` has each actor in `data`. Its other columns are projections for queries.
 * - `entries` has the other maps of the actor store. See `rows.ts`.
 * - `history` has the recent events of each actor. See `history-table.ts`.
 * - `messages` carries requests between processes. See `mailbox.ts`.
 */
const migrations = [
  (schema: string) => `
    CREATE TABLE ${schema}.machines (
      machine text PRIMARY KEY,
      owner text NOT NULL DEFAULT '',
      lease_until timestamptz NOT NULL DEFAULT '-infinity',
      seq bigint NOT NULL DEFAULT 0,
      token bigint NOT NULL DEFAULT 0,
      clock float8 NOT NULL DEFAULT 0,
      header text
    );
    CREATE TABLE ${schema}.actors (
      machine text,
      id text COLLATE "C",
      status text NOT NULL,
      value jsonb NOT NULL,
      context jsonb NOT NULL,
      changed_at timestamptz,
      data text NOT NULL,
      PRIMARY KEY (machine, id)
    ) WITH (fillfactor = 80);
    CREATE TABLE ${schema}.entries (
      machine text,
      key text COLLATE "C",
      data text NOT NULL,
      PRIMARY KEY (machine, key)
    );
    CREATE TABLE ${schema}.history (
      machine text,
      id text COLLATE "C",
      version bigint,
      seq bigint NOT NULL,
      data text NOT NULL,
      PRIMARY KEY (machine, id, version)
    );
    CREATE UNLOGGED TABLE ${schema}.messages (
      recipient text NOT NULL,
      sent_at timestamptz NOT NULL DEFAULT now(),
      body text NOT NULL
    );
    CREATE INDEX ON ${schema}.messages (recipient);`,
];

/**
 * Returns the schema name as an SQL identifier. Identifiers cannot be query parameters, so only plain names are allowed.
 *
 * @throws UsageError if the name is invalid
 */
export function quoteSchemaName(name: string, optionName: string): string {
  if (typeof name === 'string' && /^(?!pg_)[a-z_][a-z\d_]{0,62}$/.test(name)) return `"${name}"`;
  throw new UsageError(
    `Invalid ${optionName}: use 1 to 63 lowercase letters, digits, and underscores, and don't start with a digit or "pg_".`,
  );
}

/**
 * Creates or upgrades the schema and checks that this role can use it.
 *
 * @param schema the result of `quoteSchemaName`
 */
export async function prepareSchema({ control: query }: Database, schema: string): Promise<void> {
  const role = await checkServer(query);
  await query(buildMigration(schema), [], MIGRATION_TIMEOUT_MS);
  await checkSchemaVersion(query, schema);
  await applyAdditions(query, schema, role);
  await repairWriteFunction(query, schema, role);
  await query(buildPrivilegeChecks(schema));
  await discardStaleAdditions(query, schema);
}

/** Checks that the database is writable, uses UTF-8, and waits for its standbys. Returns this role's name as an SQL identifier. */
async function checkServer(query: Query): Promise<string> {
  type Setting = 'encoding' | 'role' | 'read_only' | 'commit' | 'standbys';
  const [server] = await query<Record<Setting, string>>(
    `SELECT current_setting('server_encoding') AS encoding, quote_ident(current_user) AS role,
       current_setting('transaction_read_only') AS read_only,
       current_setting('synchronous_commit') AS commit,
       current_setting('synchronous_standby_names') AS standbys`,
  );
  if (server?.read_only === 'on') {
    throw new DatabaseError({ code: READ_ONLY, message: 'cannot write' });
  }
  if (server?.encoding !== 'UTF8') {
    throw new UsageError(
      `The PostgreSQL database uses the encoding ${server?.encoding}. Use a database that was created with ENCODING 'UTF8'.`,
    );
  }
  if (server.commit === 'local' && server.standbys !== '') {
    throw new UsageError(
      `The PostgreSQL server has synchronous standbys, but synchronous_commit = local doesn't wait for them, so a failover could lose acknowledged events. Run: ALTER ROLE ${server.role} SET synchronous_commit = on`,
    );
  }
  return server.role;
}

/** Applies the missing migrations in a single message, so a paused process cannot hold the lock. */
function buildMigration(schema: string): string {
  const steps = migrations.map(
    (migration, index) => `
      IF (SELECT coalesce(max(version), 0) FROM ${schema}.schema_versions) = ${index} THEN
        ${migration(schema)}
        INSERT INTO ${schema}.schema_versions VALUES (${index + 1});
      END IF;`,
  );
  return `
    ${LOCK_SCHEMA};
    DO $$ BEGIN
      IF to_regnamespace('${schema}') IS NULL THEN CREATE SCHEMA ${schema}; END IF;
      IF to_regclass('${schema}.schema_versions') IS NULL THEN
        CREATE TABLE ${schema}.schema_versions (version int PRIMARY KEY);
      END IF;
      ${steps.join('')}
    END $$`;
}

/** Returns statements that fail if the role can't write every table. EXPLAIN runs nothing. */
const buildPrivilegeChecks = (schema: string) =>
  Object.entries(WRITTEN_COLUMNS)
    .map(
      ([table, column]) => `
        EXPLAIN INSERT INTO ${schema}.${table} DEFAULT VALUES;
        EXPLAIN UPDATE ${schema}.${table} SET ${column} = ${column};
        EXPLAIN DELETE FROM ${schema}.${table};`,
    )
    .join('');

/**
 * Restoring a dump that predates the additions can replace the original tables and leave the added
 * ones. Their idempotency keys would then acknowledge requests whose effects are gone.
 *
 * Additions 2 detects this with two rows: its own, and a row 0 in `schema_versions`, which such a
 * restore removes. The owner rebuilds the added tables, as after an upgrade. If an owner has already
 * done so, they also hold current rows, and stay.
 */
async function discardStaleAdditions(query: Query, schema: string): Promise<void> {
  await runIf(
    query,
    `NOT EXISTS (SELECT FROM ${schema}.schema_versions WHERE version = 0)`,
    `IF EXISTS (SELECT FROM ${schema}.schema_additions WHERE version = 2)
       AND NOT EXISTS (SELECT FROM ${schema}.machines WHERE strpos(header, '"isIndexed":true') > 0)
     THEN
       DELETE FROM ${schema}.idempotency_keys; DELETE FROM ${schema}.wakeups; DELETE FROM ${schema}.permits;
     END IF;
     BEGIN
       INSERT INTO ${schema}.schema_versions VALUES (0);
       INSERT INTO ${schema}.schema_additions VALUES (2) ON CONFLICT DO NOTHING;
     EXCEPTION WHEN insufficient_privilege THEN -- A role may have only read access to these two tables.
     END;`,
  );
}

/**
 * Runs PL/pgSQL statements if a condition holds. No other process changes the schema in between.
 *
 * @param advice the message of the `UsageError` if the role is missing a privilege
 */
async function runIf(query: Query, condition: string, statements: string, advice?: string) {
  const text = `${LOCK_SCHEMA}; DO $$ BEGIN IF ${condition} THEN ${statements} END IF; END $$`;
  await query(text, [], MIGRATION_TIMEOUT_MS).catch((error: DatabaseError) => {
    throw advice && error.code === NO_PRIVILEGE ? new UsageError(advice) : error;
  });
}

function applyAdditions(query: Query, schema: string, role: string): Promise<void> {
  const additions = buildAdditions(schema);
  const advice = `This release adds tables to the PostgreSQL schema ${schema}, but the role ${role} lacks CREATE on that schema. Have an administrator run this SQL, which is safe while the service is running, and then start again:

BEGIN;${additions}
GRANT SELECT, INSERT, UPDATE, DELETE ON ALL TABLES IN SCHEMA ${schema} TO ${role};
GRANT EXECUTE ON ALL FUNCTIONS IN SCHEMA ${schema} TO ${role};
COMMIT;`;
  return runIf(query, `to_regclass('${schema}.schema_additions') IS NULL`, additions, advice);
}

function repairWriteFunction(query: Query, schema: string, role: string): Promise<void> {
  const definition = buildWriteFunction(schema);
  const advice = `The function write_changes in the PostgreSQL schema ${schema} must be replaced after an upgrade or a rename, but the role ${role} doesn't own that function or lacks CREATE on the schema. Have an administrator run this SQL, and then start again:

BEGIN;${definition}
COMMIT;`;
  return runIf(query, isWriteFunctionOutdated(schema), definition, advice);
}

/** @throws UsageError if a newer release has upgraded the schema */
export async function checkSchemaVersion(query: Query, schema: string): Promise<void> {
  const [row] = await query<{ version: number }>(
    `SELECT max(version) AS version FROM ${schema}.schema_versions`,
  );
  if (Number(row?.version) <= migrations.length) return;
  throw new UsageError(
    `The PostgreSQL schema ${schema} has version ${row?.version}, but this release supports only version ${migrations.length}. Upgrade maelstate.`,
  );
}
