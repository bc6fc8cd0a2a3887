/** How long a statement waits for a lock. */
export const LOCK_TIMEOUT_MS = 500;

/** Precedes a statement that reads one page by index. Without statistics, the planner would sort the whole table for each page. */
export const IN_INDEX_ORDER = 'SET LOCAL enable_sort = off; SET LOCAL jit = off;';

/** A value for a `$1` placeholder. An array becomes a `text[]`. */
export type SqlValue = string | number | boolean | null | readonly string[];

/**
 * Builds one message of the simple query protocol, with the values as quoted literals.
 *
 * The server runs such a message as one transaction and commits it without waiting for the client.
 * With bound parameters, a client that vanishes between its Execute and Sync messages holds its
 * locks indefinitely. The settings are local to the transaction, so they work through PgBouncer.
 */
export const buildStatement = (text: string, values: readonly SqlValue[], timeoutMs: number) =>
  `SET TRANSACTION ISOLATION LEVEL READ COMMITTED; SET LOCAL lock_timeout = ${LOCK_TIMEOUT_MS}; ` +
  `SET LOCAL statement_timeout = ${Math.ceil(timeoutMs)}; ${fillPlaceholders(text, values)}`;

/** Replaces `$1`, `$2`, and so on in one pass, so that a value is never read as a placeholder. */
export const fillPlaceholders = (text: string, values: readonly SqlValue[]) =>
  text.replaceAll(/\$(\d+)/g, (_, number) => toLiteral(values[number - 1] as SqlValue));

function toLiteral(value: SqlValue): string {
  if (typeof value === 'number') return `'${value}'`;
  if (typeof value === 'boolean' || value === null) return String(value);
  const text =
    typeof value === 'string'
      ? value
      : `{${value.map((item) => `"${item.replaceAll(/["\\]/g, '\\$&')}"`).join(',')}}`;
  if (text.includes('\0')) throw new TypeError('PostgreSQL cannot store the NUL character');
  // Only the tag ends a dollar-quoted string, whatever the server's settings are.
  let tag = '$q';
  while (text.includes(tag)) tag = `$q${Math.random().toString(36).slice(2)}`;
  return `${tag}$${text}${tag}$`;
}
