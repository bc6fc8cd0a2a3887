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

/** Returns whether a connection is the driver's own object, not an application's wrapper. */
export const isDriverClient = (connection: PostgresConnection): boolean =>
  'getTypeParser' in connection;

/** Runs the statements in `text`, and returns the rows of the last one. */
export async function queryRows<Row>(connection: PostgresConnection, text: string): Promise<Row[]> {
  // An application's wrapper around `pg` only has to accept a string.
  const query = isDriverClient(connection) ? { text, types } : text;
  // The cast is needed because `PostgresConnection` declares only what every connection accepts.
  const result = await connection.query(query as string);
  return [result].flat().at(-1)?.rows as Row[]; // Several statements return an array of results.
}
