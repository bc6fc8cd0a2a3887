/*
 * A SQLSTATE has five characters, and the first two are its class. The patterns below use these:
 *
 * 08 connection, 0A unsupported feature, 25 transaction state, 28 authorization, 3D unknown database,
 * 3F unknown schema, 40 rollback, 42 syntax or access rule, 53 insufficient resources, 55 object state,
 * 57 operator intervention, 58 system error, F0 configuration file, and XX internal error.
 */

/** Node.js system errors, such as `ECONNREFUSED`, except the one for an unreadable file or socket. */
const NETWORK_CODE = /^E(?!RR_|ACCES)[A-Z_]+$/;
/**
 * SQLSTATEs of a server that is restarting, overloaded, or failing over. The single codes are a
 * read-only transaction, two transaction timeouts, and a lock timeout.
 */
const TRANSIENT_CODE = /^((08|40|53|57)...|25006|25P0[34]|55P03)$/;
/** The driver's own errors have no code. */
const TRANSIENT_MESSAGE = /timed out|timeout|connection terminated|not queryable/i;
/** PgBouncer reports these problems with the SQLSTATE of a connection error. */
const PERMANENT_MESSAGE = /authentication failed|no such (user|database)|SSL required/i;

/** SQLSTATEs with which a server or a connection pooler can end a session after a commit. */
const AMBIGUOUS_CODE = /^(08|25P0[34]|40003|53|57|58|XX)/;

/** SQLSTATE classes that describe the server, the session, or the schema. A trigger can raise any other class. */
const SERVER_CODE = /^(08|0A|25|28|3D|3F|40|42|53|55|57|58|F0|XX)/;

/**
 * A policy violation has the same SQLSTATE as a missing privilege, but the server also names the C
 * function that raised an error. These check row-level security policies and run a trigger's `RAISE`.
 */
const REJECTING_ROUTINES = new Set(['ExecWithCheckOptions', 'exec_stmt_raise']);

export const LOCK_TIMEOUT = '55P03';
export const STATEMENT_TIMEOUT = '57014';
export const READ_ONLY = '25006';
export const NO_PRIVILEGE = '42501';
const INVALID_PASSWORD = '28P01';
const DUPLICATE_TABLE = '42P07';
const UNKNOWN_DATABASE = '3D000';

/** A problem that this process detected, and that a retry can overcome. */
export class TransientError extends Error {}

/** Every free connection of an application's pool has an open transaction. */
export class OpenTransactionError extends TransientError {}

/**
 * A failed connection attempt or query. It omits the driver's error object, which can hold credentials.
 * The server translates its messages and severities, so they never classify its errors.
 */
export class DatabaseError extends Error {
  /** The SQLSTATE, the code of a network error, or an empty string. */
  readonly code: string;
  /** Whether a retry can succeed without a configuration change. */
  readonly isTransient: boolean;
  /** Whether the server may have committed the statement. */
  readonly mayHaveCommitted: boolean;
  /** Whether an index, constraint, policy, or trigger rejected a row. */
  readonly isRowRejected: boolean;
  /** Whether an `OpenTransactionError` prevented the statement from being sent. */
  readonly isPoolInTransaction: boolean;

  /** @param wasSent whether the error occurred after a statement that can write was sent */
  constructor(error: unknown, wasSent = false) {
    const {
      code = '',
      message,
      name = '',
      severity,
      routine = '',
      syscall,
    } = error as Record<string, string | undefined>;
    const text = message || code || name; // An AggregateError has no message.
    const isFromServer = severity !== undefined;
    const isAboutRow =
      code === NO_PRIVILEGE ? REJECTING_ROUTINES.has(routine) : !SERVER_CODE.test(code);
    const isRowRejected = wasSent && isFromServer && isAboutRow;
    super(`PostgreSQL: ${text}${isRowRejected ? '' : getAdvice(code, text)}`);
    this.code = code;
    // A stopped server removes its Unix socket. Any other missing file is a configuration error.
    const isFileMissing = code === 'ENOENT' && syscall !== 'connect';
    this.isTransient =
      error instanceof TransientError || (!isFileMissing && isTransient(code, text, isFromServer));
    this.mayHaveCommitted = wasSent && (!isFromServer || AMBIGUOUS_CODE.test(code));
    this.isRowRejected = isRowRejected;
    this.isPoolInTransaction = error instanceof OpenTransactionError;
  }
}

/** A statement never started, because earlier statements took too long. */
export class QueueTimeoutError extends DatabaseError {
  constructor() {
    super(new TransientError('timed out behind other statements'));
  }
}

function isTransient(code: string, text: string, isFromServer: boolean): boolean {
  if (PERMANENT_MESSAGE.test(text)) return false;
  if (NETWORK_CODE.test(code) || TRANSIENT_CODE.test(code)) return true;
  return !isFromServer && TRANSIENT_MESSAGE.test(text);
}

/** Returns sentences to append to the error's message, or an empty string. */
function getAdvice(code: string, message: string): string {
  if (code === NO_PRIVILEGE) {
    return '. The role needs CREATE on the database or the schema for the first start. After that, it needs USAGE on the schema and SELECT, INSERT, UPDATE, and DELETE on its tables.';
  }
  if (code === UNKNOWN_DATABASE) return '. Create the database, or correct its name in the URL.';
  if (code === DUPLICATE_TABLE) return '. Choose a schema that only maelstate uses.';
  if (code === READ_ONLY || message.includes('during recovery'))
    return '. The database is read-only. Connect to the primary server, not to a replica.';
  if (code === LOCK_TIMEOUT)
    return '. Another session holds a lock, or its commit is waiting for a synchronous standby. To add an index, use CREATE INDEX CONCURRENTLY.';
  if (/SSL|certificate/.test(message)) return '. Check sslmode and sslrootcert in the URL.';
  if (code === INVALID_PASSWORD || /password|authentication/.test(message))
    return '. Check the user and password in the URL.';
  return '';
}
