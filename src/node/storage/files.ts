import {
  closeSync,
  constants,
  existsSync,
  fdatasync,
  fsync,
  fsyncSync,
  mkdirSync,
  openSync,
  renameSync,
  rmSync,
  statSync,
  write,
  writeFileSync,
} from 'node:fs';
import { dirname, join } from 'node:path';
import { promisify } from 'node:util';
import type { EndpointId } from '../wire/message.ts';

/**
 * Returns a node's data directory. The node ID is escaped to prevent path traversal out of
 * `dataDir`.
 */
export function getNodeDirectory(dataDir: string, nodeId: EndpointId): string {
  const name = encodeURIComponent(nodeId).replace(/^\.+$/, (dots) => dots.replaceAll('.', '%2E'));
  return join(dataDir, name);
}

/** Returns the path of the write-ahead log in a node's data directory. */
export const getLogPath = (directory: string) => join(directory, 'log');

/** Flushes a file descriptor to disk (`fsync`). */
export const fsyncAsync = promisify(fsync);

const datasync = promisify(fdatasync);

/**
 * On Linux, `O_DSYNC` makes each write durable without a separate sync call. On macOS it doesn't
 * flush the drive's cache, so other platforms use `fdatasync`.
 */
const SYNC_FLAG = process.platform === 'linux' ? constants.O_DSYNC : 0;

/** The flags for opening an existing file for use with `appendDurably`. */
export const READ_AND_APPEND = constants.O_RDWR | SYNC_FLAG;

/**
 * Writes bytes at offset `end`, the current end of the file, and resolves when they are durable.
 */
export async function appendDurably(file: number, bytes: Buffer, end: number): Promise<void> {
  for (let offset = 0; offset < bytes.length;)
    offset += await writeSome(file, bytes, offset, end + offset);
  if (SYNC_FLAG === 0) await datasync(file);
}

function writeSome(file: number, bytes: Buffer, offset: number, position: number): Promise<number> {
  return new Promise((resolve, reject) => {
    write(file, bytes, offset, bytes.length - offset, position, (error, count) =>
      error ? reject(error) : resolve(count),
    );
  });
}

/** The flags for creating or truncating a file for use with `appendDurably`. */
export const CREATE_OR_TRUNCATE = READ_AND_APPEND | constants.O_CREAT | constants.O_TRUNC;

/** Runs an optional file operation, such as a cleanup, and ignores any error. */
export function ignoreErrors(action: () => void): void {
  try {
    action();
  } catch {
    // The next startup removes any leftover files.
  }
}

/** Returns the path of the temporary file that is renamed to `path` when it is complete. */
export function getTemporaryPath(path: string): string {
  return `${path}.new`;
}

/**
 * Writes a file atomically, so that a crash leaves either the old file or the complete new file.
 * The rename isn't durable until the caller syncs the directory. Only the file's owner can read it.
 *
 * @param chunks The contents. Each chunk is written before the next one is generated.
 * @returns A file descriptor that is open for reading and appending.
 */
export function writeFileAtomically(path: string, chunks: Iterable<Buffer>): number {
  const tempPath = getTemporaryPath(path);
  const file = openSync(tempPath, CREATE_OR_TRUNCATE, 0o600);
  try {
    for (const chunk of chunks) writeFileSync(file, chunk);
    fsyncSync(file);
    renameSync(tempPath, path);
    return file;
  } catch (error) {
    ignoreErrors(() => closeSync(file));
    ignoreErrors(() => rmSync(tempPath)); // don't leave it using space on a full disk
    throw error;
  }
}

/**
 * Error codes that mean a directory can't be synced because of permissions or missing file system
 * support.
 */
const UNSYNCABLE = new Set(['EACCES', 'EPERM', 'EINVAL', 'ENOTSUP', 'EROFS']);

/** Syncs every ancestor directory of `path`, so that the path survives a power failure. */
export function syncParentDirectories(path: string): void {
  const directory = dirname(path);
  if (directory === path) return;
  try {
    syncFile(directory);
  } catch (error) {
    if (!UNSYNCABLE.has((error as NodeJS.ErrnoException).code ?? '')) throw error;
  }
  syncParentDirectories(directory);
}

/** Syncs a file's contents or a directory's entries to disk. */
export function syncFile(path: string): void {
  const file = openSync(path, 'r');
  try {
    fsyncSync(file);
  } finally {
    ignoreErrors(() => closeSync(file));
  }
}

/**
 * Creates a directory and any missing parents, which only their owner can read. Node.js's `recursive`
 * option isn't used because it loops forever on paths under `/proc`.
 */
export function ensureDirectory(path: string): void {
  if (isDirectory(path)) return;
  const parent = dirname(path);
  if (parent !== path && !existsSync(parent)) ensureDirectory(parent);
  try {
    mkdirSync(path, 0o700);
  } catch (error) {
    if (!isDirectory(path)) throw error; // another process may have created it concurrently
  }
}

function isDirectory(path: string): boolean {
  return statSync(path, { throwIfNoEntry: false })?.isDirectory() ?? false;
}

/**
 * The explanation and fix for each system error code. `ROOM` is a placeholder for advice about disk
 * space.
 */
const ADVICE_BY_CODE: Record<string, string> = {
  EACCES: 'permission denied. Grant this process access, or use a different directory',
  EPERM: 'permission denied. Grant this process access, or use a different directory',
  EROFS: 'the file system is read-only. Use a directory on a writable file system',
  ENOTDIR: 'part of the path is a file, not a directory. Use a different directory',
  EEXIST: 'the path is a file, not a directory. Use a different directory',
  ENOSPC: 'the disk is full. ROOM',
  EDQUOT: 'the disk quota is exceeded. ROOM',
  ENOENT: 'the directory does not exist or cannot be created. Use a different directory',
  EMFILE: 'too many open files. Raise the open file limit (LimitNOFILE= in a systemd unit)',
  EIO: 'I/O error. The disk may be failing, so check the system log',
};

/**
 * Formats a file system error with the path, the cause, and a suggested fix.
 *
 * @param bytes The size of the file to be written, used to suggest how much disk space to free.
 * @param remedy What the user should do after freeing disk space.
 */
export function explainFileError(
  path: string,
  error: unknown,
  bytes: number | 'unknown' = 0,
  remedy = 'restart this node',
): string {
  const { code = '', message, path: failedPath = path, syscall } = error as NodeJS.ErrnoException;
  const operation = syscall === 'read' ? 'read' : 'write to';
  const request =
    bytes === 'unknown' ? 'Free some space' : `Free at least ${Math.floor(bytes / 1e6) + 1} MB`;
  const freeSpaceAdvice = `${request}, then ${remedy}`;
  const reason = ADVICE_BY_CODE[code]?.replace('ROOM', freeSpaceAdvice) ?? message;
  return `Cannot ${operation} ${failedPath}: ${reason}${code && ` (${code})`}`;
}
