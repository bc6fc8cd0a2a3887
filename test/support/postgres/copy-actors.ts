import type { PostgresServer } from './postgres-server.ts';

/** Copies the stored actor `template`, with its timer, to the IDs `copy1` to `copyCOUNT`. */
export async function copyActors(server: PostgresServer, schema: string, count: number) {
  const copies = `generate_series(1, ${count}) AS n WHERE id = 'template'`;
  await server.query(`
    INSERT INTO ${schema}.actors
    SELECT machine, 'copy' || n, status, value, context, changed_at, replace(data, 'template', 'copy' || n)
    FROM ${schema}.actors, ${copies};
    DO $$ BEGIN IF to_regclass('${schema}.wakeups') IS NOT NULL THEN
      INSERT INTO ${schema}.wakeups SELECT machine, 'copy' || n, wake_at FROM ${schema}.wakeups, ${copies};
    END IF; END $$`);
}

/** Leaves the tables as if a build before the additions had written them. `@` is the schema. */
export const REMOVE_ADDITIONS = `
  INSERT INTO @.entries SELECT machine, 'keys ' || key, data FROM @.idempotency_keys WHERE created_at IS NOT NULL;
  DROP TABLE @.wakeups, @.idempotency_keys, @.permits, @.schema_additions;
  DROP FUNCTION @.write_changes;
  UPDATE @.machines SET header = header::jsonb - '{isIndexed,migratedTo}'::text[]`;

/** Adds idempotency keys of the actor `template`. */
export async function addOldKeys(server: PostgresServer, schema: string, count: number) {
  await server.query(`
    INSERT INTO ${schema}.idempotency_keys
    SELECT machine, key, id, '["keys",' || to_json(key) || ',true]', extract(epoch FROM now()) * 1000
    FROM ${schema}.actors, generate_series(1, ${count}) AS n, format('["template","old%s"]', n) AS key
    WHERE id = 'template'`);
}
