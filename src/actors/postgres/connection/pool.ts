import type { EventEmitter } from 'node:events';
import { UsageError } from '../../../node/wire/usage-error.ts';

/** The parts of a `Pool` from the `pg` package that maelstate uses. They are declared here because `pg` is optional. */
export interface PostgresPool {
  readonly totalCount: number;
  readonly idleCount?: number;
  readonly waitingCount?: number;
  readonly ending?: boolean;
  connect(): Promise<PostgresConnection>;
  end(): Promise<void>;
  on(event: 'error', listener: () => void): unknown;
  off(event: 'error', listener: () => void): unknown;
}

/** A connection that is checked out of a `PostgresPool`. */
export interface PostgresConnection {
  query(text: string, values?: unknown[]): Promise<{ rows: unknown[] }>;
  release(destroy?: boolean): void;
  on(event: 'error', listener: () => void): unknown;
  off(event: 'error', listener: () => void): unknown;
}

/** A broken connection also fails its current or next query, and the pool replaces the connection. */
function ignoreError(): void {}

export function ignoreConnectionErrors(connection: PostgresConnection): void {
  connection.off('error', ignoreError);
  connection.on('error', ignoreError);
}

/**
 * Keeps the `error` events of a pool and its connections from crashing the process.
 *
 * The pool removes its own listener from a connection right after it emits `acquire`. An error can
 * follow in the same tick, before the caller of `connect()` has the connection.
 *
 * @returns a function that removes the listeners from the pool
 */
export function ignorePoolErrors(pool: PostgresPool): () => void {
  // `PostgresPool` doesn't require `acquire`, so an application's wrapper may emit anything instead.
  const emitter = pool as unknown as EventEmitter;
  const onAcquire = (connection?: PostgresConnection) =>
    connection?.off && ignoreConnectionErrors(connection);
  emitter.on('error', ignoreError);
  emitter.on('acquire', onAcquire);
  return () => {
    emitter.off('error', ignoreError);
    emitter.off('acquire', onAcquire);
  };
}

/** Closes a connection instead of returning it to its pool. */
export function destroyConnection(connection: PostgresConnection): void {
  ignoreConnectionErrors(connection); // A broken connection can report further errors.
  connection.release(true);
}

/** Returns a value that two URLs or pools have in common only if they lead to the same database. */
export function identifyDatabase(target: string | PostgresPool): unknown {
  if (typeof target === 'string') return target;
  const { options = {} } = target as { options?: Record<string, unknown> };
  const { connectionString, host, port, database, user, stream } = options;
  // A custom stream or an environment variable can lead anywhere.
  if (stream || !(connectionString || (host && database))) return target;
  return connectionString || JSON.stringify([host, port, database, user]);
}

/** Time limit for opening a connection. */
export const CONNECT_TIMEOUT_MS = 3000;

/** Returns the driver's settings for one connection. */
export const getConnectionSettings = (url: string) => ({
  connectionString: url,
  connectionTimeoutMillis: CONNECT_TIMEOUT_MS,
  fallback_application_name: 'maelstate',
});

/** @throws UsageError if `url` is not a URL with one host, or if `pg` is not installed */
export async function createPool(url: unknown, optionName: string): Promise<PostgresPool> {
  if (typeof url === 'string' && hasSeveralHosts(url)) {
    throw new UsageError(
      `Invalid ${optionName}: the pg driver doesn't support URLs with several hosts. Use one address that always leads to the primary server, such as a DNS name or a proxy.`,
    );
  }
  if (typeof url !== 'string' || !isPostgresUrl(url)) {
    throw new UsageError(
      `Invalid ${optionName}: expected a URL such as postgres://USER:PASSWORD@HOST:5432/DATABASE, or a pg Pool. Percent-encode special characters in the password.`,
    );
  }
  const { Pool } = await importDriver();
  return new Pool(getConnectionSettings(url));
}

/** Detects libpq's `HOST1:5432,HOST2:5432` and `?host=HOST1,HOST2`. */
function hasSeveralHosts(url: string): boolean {
  const afterCredentials = /^postgres(?:ql)?:\/\/(?:[^/?#]*@)?([^@]*)$/.exec(url)?.[1] ?? '';
  return /^[^/?]*(,|%2C)|[?&]host(addr)?=[^&]*(,|%2C)/i.test(afterCredentials);
}

/** Also rejects a password with an unescaped `/`, `?`, or `#`, because errors would show parts of it as the address. */
function isPostgresUrl(text: string): boolean {
  const withHost = text.replace('@/', '@localhost/'); // A URL for a Unix socket has no host.
  if (!/^postgres(ql)?:\/\//.test(text) || !URL.canParse(withHost)) return false;
  const { pathname, hash, searchParams } = new URL(withHost);
  return ![pathname, hash, ...searchParams.keys()].some((part) => part.includes('@'));
}

async function importDriver() {
  // Bundlers tolerate a missing package if its import is inside a try block.
  try {
    return (await import('pg')).default;
  } catch (error) {
    const [reason] = (error as Error).message.split('\n');
    throw new UsageError(
      `Storing actors in PostgreSQL requires the "pg" package. Add it to the dependencies of your project. (${reason})`,
    );
  }
}
