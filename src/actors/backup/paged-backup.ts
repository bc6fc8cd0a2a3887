import { constants } from 'node:buffer';
import {
  closeSync,
  fstatSync,
  fsyncSync,
  openSync,
  renameSync,
  rmSync,
  writeFileSync,
  writeSync,
} from 'node:fs';
import { setImmediate as nextTurn } from 'node:timers/promises';
import { FileBytes } from '../../node/storage/file-bytes.ts';
import { getTemporaryPath, ignoreErrors, syncParentDirectories } from '../../node/storage/files.ts';
import {
  encodeLogHeader,
  LARGE_BACKUP_FORMAT,
  readHeader,
  STORAGE_FORMAT,
} from '../../node/storage/format.ts';
import {
  addToFrameHeader,
  getFrameEnd,
  PAYLOAD_OFFSET,
  startFrameHeader,
} from '../../node/storage/frames.ts';
import {
  type Backup,
  type BackupContents,
  createIncompleteError,
  openBackup,
  readBackup,
  toBackupError,
} from '../../service/backup/backup.ts';
import { type BackupPages, decodePages, encodePages } from './backup-pages.ts';

export interface PagedBackup extends Backup {
  /** The entries that `snapshot` omits, if they may not fit in memory. */
  pages?: BackupPages | undefined;
}

/**
 * Like `writeBackup`, but with one page in memory at a time. The file appears only when it is
 * complete, and its header is written last.
 */
export async function writePagedBackup(
  file: string,
  { kind, snapshot }: Backup,
  pages: BackupPages,
): Promise<void> {
  const temporaryPath = getTemporaryPath(file);
  const output = openSync(temporaryPath, 'w+', 0o600);
  try {
    const start = encodeLogHeader(kind).length + PAYLOAD_OFFSET;
    writeFileSync(output, Buffer.alloc(start));
    for await (const chunk of encodePages({ snapshot }, pages)) writeFileSync(output, chunk);
    const bytes = new FileBytes(output, fstatSync(output).size);
    const frameHeader = startFrameHeader(bytes.size - start);
    for (const chunk of bytes.readChunks(start)) addToFrameHeader(frameHeader, chunk);
    const isLarge = bytes.size - start > constants.MAX_STRING_LENGTH;
    const header = encodeLogHeader(kind, isLarge ? LARGE_BACKUP_FORMAT : STORAGE_FORMAT);
    writeSync(output, Buffer.concat([header, frameHeader]), 0, start, 0);
    fsyncSync(output);
    renameSync(temporaryPath, file);
  } catch (error) {
    ignoreErrors(() => rmSync(temporaryPath));
    throw error;
  } finally {
    closeSync(output);
  }
  syncParentDirectories(file);
}

/**
 * Validates a backup without loading it. A node's log is loaded.
 *
 * @throws UsageError if the backup is missing, invalid, or empty.
 */
export function checkBackup(file: string): Pick<BackupContents, 'kind' | 'end' | 'missing'> {
  const backup = openBackup(file);
  try {
    const frame = findBackupFrame(backup, file);
    if (!frame) return readBackup(file);
    for (const _ of frame.readPayload());
    return frame;
  } finally {
    closeSync(backup);
  }
}

/**
 * Validates a backup and passes it to `use`. Unless the backup has pages, `contents` holds all the data.
 *
 * @throws UsageError if the backup is missing, invalid, or empty.
 */
export async function withBackupFile<T>(
  file: string,
  kind: string,
  use: (contents: BackupContents, pages?: BackupPages) => Promise<T>,
): Promise<T> {
  const backup = openBackup(file);
  try {
    const frame = findBackupFrame(backup, file, kind);
    if (!frame) return await use(readBackup(file, kind));
    for (const _ of frame.readPayload()) await nextTurn();
    const { json, pages } = await decodePages(frame.readPayload());
    const kept = { incarnation: 0, records: [], ...JSON.parse(json) };
    return await use({ format: frame.format, kind, end: frame.end, kept, isCorrupt: false }, pages);
  } finally {
    closeSync(backup);
  }
}

/** Finds the only frame of a backup. Returns `undefined` for a node's log. */
function findBackupFrame(backup: number, file: string, kind?: string) {
  try {
    const bytes = new FileBytes(backup, fstatSync(backup).size);
    const { format, length, writer } = readHeader(bytes, file, kind, LARGE_BACKUP_FORMAT);
    const start = length + PAYLOAD_OFFSET;
    const isLarge = format === LARGE_BACKUP_FORMAT;
    const isOnlyFrame = (getFrameEnd(bytes, length) ?? 0) >= bytes.size;
    if (!isLarge && !(isOnlyFrame && bytes.read(start, 12).includes('{"snapshot":')))
      return undefined;
    /** Throws after the last chunk if the length or the checksum is wrong. */
    function* readPayload() {
      const header = startFrameHeader(Math.max(bytes.size - start, 0));
      for (const chunk of bytes.readChunks(start)) {
        addToFrameHeader(header, chunk);
        yield chunk;
      }
      if (!header.equals(bytes.read(length, PAYLOAD_OFFSET))) throw createIncompleteError(file);
    }
    // A large backup has the contents of format 2.
    return { format: isLarge ? 2 : format, kind: writer, end: bytes.size, readPayload };
  } catch (error) {
    throw toBackupError(error);
  }
}
