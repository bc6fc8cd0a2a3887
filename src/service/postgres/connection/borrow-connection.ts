import type { Log } from '../../../node/api/log.ts';
import { OpenTransactionError } from './database-error.ts';
import {
  CONNECT_TIMEOUT_MS,
  destroyConnection,
  ignoreConnectionErrors,
  type PostgresConnection,
  type PostgresPool,
} from './pool.ts';
import { isDriverClient, queryRows } from './query-rows.ts';
import { withTimeout } from './timing.ts';

/** The two times are equal only during the first statement of a transaction. */
const FIND_OPEN_TRANSACTION = 'SELECT WHERE transaction_timestamp() <> statement_timestamp()';

const ADVICE =
  'Run COMMIT or ROLLBACK before you release a client, and never send BEGIN with pool.query().';

/** How the services on one pool treat the application's open transactions. */
export interface TransactionPolicy {
  /** Whether a service sets `strictData`. The services share connections, so it applies to all. */
  isStrict: boolean;
  /** Whether a connection with an open transaction has been borrowed. */
  hasJoined: boolean;
}

/**
 * Returns a function that checks a connection out of an application's pool. The pool doesn't reset
 * its connections, and in a transaction that the application has left open, writes would succeed
 * without ever committing. The function skips such a connection, and rejects with an
 * `OpenTransactionError` if the pool has no other.
 *
 * Some applications, and especially their tests, run every query in a transaction on purpose. If
 * the pool has only one connection, or has never had one outside a transaction, it only warns,
 * unless `policy.isStrict` is set.
 */
export function createBorrower(
  pool: PostgresPool & { options?: { max?: number } },
  policy: TransactionPolicy,
  log?: Log,
): () => Promise<PostgresConnection> {
  let hasSeenAutocommit = false;
  const hasAnother = () => !!pool.idleCount || pool.totalCount < (pool.options?.max ?? 0);
  // Otherwise, one transaction that is open at startup would look intentional.
  async function findAutocommit(heldCount = 1): Promise<void> {
    const connection = await pool.connect();
    hasSeenAutocommit = !(await isInTransaction(connection));
    // A test's pool can hand out one connection any number of times.
    if (!hasSeenAutocommit && hasAnother() && heldCount <= pool.totalCount)
      await findAutocommit(heldCount + 1).catch(() => {});
    connection.release(false);
  }
  let firstSearch: Promise<void> | undefined;
  return async function borrow(heldCount = 1): Promise<PostgresConnection> {
    await (firstSearch ??= findAutocommit().catch(() => {})); // The next line reports an error.
    const connection = await pool.connect();
    if (!(await isInTransaction(connection))) hasSeenAutocommit = true;
    else if (policy.isStrict || (hasSeenAutocommit && pool.options?.max !== 1)) {
      try {
        // Hold this connection, or the pool would return it again.
        if (hasAnother() && (!policy.isStrict || heldCount <= pool.totalCount))
          return await borrow(heldCount + 1);
      } finally {
        connection.release(false); // Closing it would discard the application's own writes.
      }
      throw new OpenTransactionError(`a connection in the pool has an open transaction. ${ADVICE}`);
    } else if (!policy.hasJoined) {
      policy.hasJoined = true;
      const text =
        'A connection in the pool has an open transaction. Unless it commits, acknowledged events are lost.';
      log?.(`${text} ${ADVICE} With strictData, such a connection is never used.`, 'warning');
    }
    return connection;
  };
}

/** Closes the connection if the check fails. */
async function isInTransaction(connection: PostgresConnection): Promise<boolean> {
  // A wrapper may start and commit a transaction for each query.
  if (!isDriverClient(connection)) return false;
  ignoreConnectionErrors(connection);
  try {
    const rows = await withTimeout(
      queryRows(connection, FIND_OPEN_TRANSACTION),
      CONNECT_TIMEOUT_MS,
    );
    return rows.length > 0;
  } catch (error) {
    destroyConnection(connection);
    throw error;
  }
}
