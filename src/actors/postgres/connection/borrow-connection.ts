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

/**
 * Returns a function that checks a connection out of an application's pool. The pool doesn't reset
 * its connections, and in a transaction that the application has left open, writes would succeed
 * without ever committing. The function skips such a connection, and rejects with an
 * `OpenTransactionError` if the pool has no other.
 */
export function createBorrower(
  pool: PostgresPool & { options?: { max?: number } },
): () => Promise<PostgresConnection> {
  const hasAnother = () => !!pool.idleCount || pool.totalCount < (pool.options?.max ?? 0);
  return async function borrow(heldCount = 1): Promise<PostgresConnection> {
    const connection = await pool.connect();
    if (!(await isInTransaction(connection))) return connection;
    try {
      // Hold this connection, or the pool would return it again.
      if (hasAnother() && heldCount <= pool.totalCount) return await borrow(heldCount + 1);
    } finally {
      connection.release(false); // Closing it would discard the application's own writes.
    }
    throw new OpenTransactionError(`a connection in the pool has an open transaction. ${ADVICE}`);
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
