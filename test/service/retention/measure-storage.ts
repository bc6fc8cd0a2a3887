import { readdirSync, statSync } from 'node:fs';
import { join } from 'node:path';
import pg from 'pg';

/** The services limit their history to this size. Only the excess counts as growth. */
const HISTORY_BYTES = 2 ** 20;

export function measureFiles(directory: string): number {
  const bytes = { history: 0, other: 0 };
  for (const name of readdirSync(directory, { recursive: true, encoding: 'utf8' })) {
    const file = statSync(join(directory, name), { throwIfNoEntry: false });
    bytes[name.includes('history') ? 'history' : 'other'] += file?.size ?? 0;
  }
  return bytes.other + Math.max(0, bytes.history - HISTORY_BYTES);
}

/** Measures the live rows, because the size of the files depends on when VACUUM runs. */
export async function measureTables(url: string, schema: string): Promise<number> {
  const client = new pg.Client(url);
  await client.connect();
  const tables = await client.query('SELECT tablename FROM pg_tables WHERE schemaname = $1', [
    schema,
  ]);
  let total = 0;
  for (const { tablename } of tables.rows) {
    const { rows } = await client.query(
      `SELECT sum(length(t::text)) FROM ${schema}.${tablename} t`,
    );
    // The history is trimmed in batches.
    total += Math.max(0, Number(rows[0].sum) - (tablename === 'history' ? 2 * HISTORY_BYTES : 0));
  }
  await client.end();
  return total;
}
