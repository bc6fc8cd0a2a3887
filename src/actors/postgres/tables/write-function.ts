import { LOCK_TIMEOUT_MS } from '../connection/statement.ts';

/** How long a commit waits for a row that another session has locked. Only that row's write fails. */
const ROW_LOCK_TIMEOUT_MS = 100;

/**
 * Returns an SQL condition that holds if `write_changes` is missing, ignores erased keys, or refers
 * to its tables by a former name of the schema. PostgreSQL stores a function's body as text, which a rename doesn't update.
 */
export const isWriteFunctionOutdated = (schema: string) => `NOT EXISTS (
  SELECT FROM pg_proc WHERE pronamespace = to_regnamespace('${schema}') AND proname = 'write_changes'
    AND strpos(prosrc, 'LOCK TABLE ${schema}.actors') > 0 AND strpos(prosrc, 'item->>6') > 0)`;

/** Returns the statement that takes the table locks that every commit needs. */
export const buildTableLock = (schema: string) =>
  `LOCK TABLE ${schema}.actors, ${schema}.entries, ${schema}.history, ${schema}.wakeups,
    ${schema}.idempotency_keys IN ROW EXCLUSIVE MODE`;

/**
 * Returns the function that commits `RowChanges`. See `WriteResult` for its result.
 *
 * The server caches a function's plans, even behind PgBouncer. The function returns errors instead
 * of raising them, which keeps the statement, and the users' data in it, out of the server's log.
 * It updates the lease last, so that a write that waits for a lock never blocks a takeover. That
 * update repeats the check of the owner and `seq`. If it finds no row, every change is rolled back.
 */
export const buildWriteFunction = (schema: string) => `
CREATE OR REPLACE FUNCTION ${schema}.write_changes(
  p_machine text, p_lease text, p_owner text, p_seq bigint, p_lease_until timestamptz, p_clock float8,
  changes jsonb
) RETURNS text LANGUAGE plpgsql
SET plan_cache_mode = force_generic_plan SET enable_seqscan = off SET jit = off AS $function$
DECLARE
  stage text := 'tables';
  duplicates json;
  name text;
BEGIN
  ${buildTableLock(schema)};
  PERFORM FROM ${schema}.machines WHERE machine = p_lease AND owner = p_owner AND seq = p_seq;
  IF NOT FOUND THEN RETURN '{"stage":"fenced"}'; END IF;
  stage := 'rows';${buildRowWrites(schema, `RETURN json_build_object('duplicates', duplicates)`)}
  stage := 'lease';
  PERFORM set_config('lock_timeout', '${LOCK_TIMEOUT_MS}', true);
  UPDATE ${schema}.machines SET seq = seq + 1, lease_until = p_lease_until, clock = p_clock,
    token = coalesce((changes->>'token')::bigint, token), header = coalesce(changes->>'header', header)
  WHERE machine = p_lease AND owner = p_owner AND seq = p_seq;
  IF FOUND AND NOT changes ? 'isProbe' THEN RETURN '{}'; END IF;
  stage := CASE WHEN FOUND THEN 'probed' ELSE 'fenced' END;
  RAISE EXCEPTION 'rolled back';
EXCEPTION WHEN OTHERS OR query_canceled THEN
  RETURN json_build_object('stage', stage, 'code', SQLSTATE, 'message', SQLERRM);
END $function$;`;

/**
 * Returns a statement for `Database.dryRun` that writes the same rows as `write_changes`, but doesn't
 * catch errors. It always fails, which releases its locks even if this process is paused.
 */
export const buildDryRun = (schema: string) => `
DO $dry_run$
DECLARE
  args jsonb := current_setting('maelstate.data');
  p_machine text := args->>0;
  p_lease text := args->>1;
  p_seq bigint := args->>2;
  p_clock float8 := args->>3;
  changes jsonb := (args->>4)::jsonb;
  duplicates json;
  name text;
BEGIN${buildRowWrites(schema, `RAISE EXCEPTION 'rolled back'`)}
  RAISE EXCEPTION 'rolled back';
END $dry_run$`;

/**
 * Returns the statements that write `RowChanges`. They check the idempotency keys before they write
 * any row, so a repeated request changes nothing. `p_lease` equals `p_machine` unless the machine has
 * shards, which order their history by time instead of by `seq`.
 *
 * Each `item` is a row as an array. The last release calls this function too, so the positions can't change.
 *
 * @param onDuplicates the statement to run if an idempotency key is already stored
 */
const buildRowWrites = (schema: string, onDuplicates: string) => `
  PERFORM set_config('lock_timeout', '${ROW_LOCK_TIMEOUT_MS}', true);
  IF changes ? 'keys' THEN
    SELECT json_agg(item->>0) INTO duplicates FROM jsonb_array_elements(changes->'keys') AS item
    WHERE item->>4 = 'false' AND coalesce(
      (SELECT true FROM ${schema}.idempotency_keys WHERE machine = p_machine AND key = item->>0),
      (SELECT true FROM ${schema}.idempotency_keys WHERE machine = p_machine AND key = item->>6),
      CASE WHEN item->>5 IS NOT NULL THEN coalesce(
        (SELECT true FROM ${schema}.entries WHERE machine = p_lease AND key = item->>3),
        (SELECT true FROM ${schema}.entries WHERE machine = p_lease AND key = item->>5)) END);
    IF duplicates IS NOT NULL THEN ${onDuplicates}; END IF;
    INSERT INTO ${schema}.idempotency_keys (machine, key, id, data, created_at)
    SELECT p_machine, item->>0, item->>1, item->>2, p_clock
    FROM jsonb_array_elements(changes->'keys') AS item
    ON CONFLICT (machine, key) DO UPDATE SET (data, created_at, orphaned_at) = (excluded.data, p_clock, NULL);
  END IF;
  IF changes ? 'deletedActors' THEN
    FOR name IN SELECT jsonb_array_elements_text(changes->'deletedActors') LOOP
      DELETE FROM ${schema}.actors WHERE machine = p_machine AND id = name;
      DELETE FROM ${schema}.history WHERE machine = p_machine AND id = name;
    END LOOP;
  END IF;
  IF changes ? 'deletedEntries' THEN
    FOR name IN SELECT jsonb_array_elements_text(changes->'deletedEntries') LOOP
      DELETE FROM ${schema}.entries WHERE machine = p_lease AND key = name;
    END LOOP;
  END IF;
  IF changes ? 'deletedWakeups' THEN
    FOR name IN SELECT jsonb_array_elements_text(changes->'deletedWakeups') LOOP
      DELETE FROM ${schema}.wakeups WHERE machine = p_lease AND id = name;
    END LOOP;
  END IF;
  IF changes ? 'actors' THEN
    INSERT INTO ${schema}.actors (machine, id, status, value, context, changed_at, data)
    SELECT p_machine, item->>0, item->>1, item->2, item->3, to_timestamp((item->>4)::float8 / 1000), item->>5
    FROM jsonb_array_elements(changes->'actors') AS item
    ON CONFLICT (machine, id) DO UPDATE SET (status, value, context, changed_at, data) =
      (excluded.status, excluded.value, excluded.context, excluded.changed_at, excluded.data);
  END IF;
  IF changes ? 'entries' THEN
    INSERT INTO ${schema}.entries (machine, key, data) SELECT p_lease, item->>0, item->>1
    FROM jsonb_array_elements(changes->'entries') AS item
    ON CONFLICT (machine, key) DO UPDATE SET data = excluded.data;
  END IF;
  IF changes ? 'wakeups' THEN
    INSERT INTO ${schema}.wakeups (machine, id, wake_at, original_id)
    SELECT p_lease, item->>0, (item->>1)::float8, item->>2
    FROM jsonb_array_elements(changes->'wakeups') AS item
    ON CONFLICT (machine, id) DO UPDATE SET wake_at = excluded.wake_at;
  END IF;
  IF changes ? 'history' THEN
    INSERT INTO ${schema}.history (machine, id, version, seq, data)
    SELECT p_machine, item->>0, (item->>1)::bigint,
      CASE p_lease WHEN p_machine THEN p_seq + 1 ELSE p_clock END, item->>2
    FROM jsonb_array_elements(changes->'history') AS item ON CONFLICT DO NOTHING;
  END IF;`;
