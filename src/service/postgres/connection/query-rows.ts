import type { PostgresConnection } from './pool.ts';

/** PostgreSQL's IDs for the column types that aren't returned as text. */
const OID = { bool: 16, int2: 21, int4: 23, float4: 700, float8: 701, json: 114, jsonb: 3802 };

const PARSERS = new Map<number, (text: string) => unknown>([
  [OID.bool, (text) => text === 't'],
  [OID.int2, Number],
  [OID.int4, Number],
  [OID.float4, Number],
  [OID.float8, Number],
  [OID.json, JSON.parse],
  [OID.jsonb, JSON.parse],
]);

/** Replaces the driver's parsers, which an application can change. Other types, including `bigint`, stay text. */
const types = { getTypeParser: (oid: number) => PARSERS.get(oid) ?? String };

/** Runs the statements in `text`, and returns the rows of the last one. */
export async function queryRows<Row>(connection: PostgresConnection, text: string): Promise<Row[]> {
  // An application's wrapper around `pg` only has to accept a string.
  const query = 'getTypeParser' in connection ? { text, types } : text;
  // For several statements, the driver returns an array of results.
  const results = [await connection.query(query as string)].flat();
  return results.at(-1)?.rows as Row[];
}
