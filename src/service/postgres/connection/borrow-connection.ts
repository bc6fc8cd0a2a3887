import { TransientError } from './database-error.ts';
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

/**
 * Checks a connection out of an application's pool. The pool doesn't reset its connections, and in a
 * transaction that the application has left open, writes would succeed without ever committing.
 *
 * @throws TransientError if the connection is in a transaction
 */
export async function borrowConnection(pool: PostgresPool): Promise<PostgresConnection> {
  const connection = await pool.connect();
  // A wrapper may start and commit a transaction for each query.
  if (!isDriverClient(connection)) return connection;
  ignoreConnectionErrors(connection);
  try {
    const rows = await withTimeout(
      queryRows(connection, FIND_OPEN_TRANSACTION),
      CONNECT_TIMEOUT_MS,
    );
    if (rows.length === 0) return connection;
  } catch (error) {
    destroyConnection(connection);
    throw error;
  }
  connection.release(false); // Closing it would discard the application's own writes.
  throw new TransientError(
    'a connection in the pool has an open transaction. Run COMMIT or ROLLBACK before you release a client, and never send BEGIN with pool.query().',
  );
}
