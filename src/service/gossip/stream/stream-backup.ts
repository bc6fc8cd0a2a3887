import { createHash } from 'node:crypto';
import { closeSync, readFileSync } from 'node:fs';
import type { Log } from '../../../node/api/log.ts';
import { syncParentDirectories, writeFileAtomically } from '../../../node/storage/files.ts';
import { UsageError } from '../../../node/wire/usage-error.ts';
import { covers, type ReplicatedLog } from '../../../replication/gossip/crdts/replicated-log.ts';
import { mergeCopy, type StreamCopy } from './stream-copy.ts';
import type { ReadingNode } from './stream-reader.ts';
import type { ProgressTracker } from '../watch/progress-tracker.ts';
import { isStreamBackup, STREAM_BACKUP_SIGNATURE } from '../../backup/backup.ts';

/*
 * A backup of gossip services has the messages of their streams, so it needs none of their code. Its lines:
 *
 * - `maelstate stream backup FORMAT`.
 * - For each stream, `{ cluster, first, last }`, and then `[subject, seq, header, base64]` for each message.
 * - The SHA-256 digest of the other lines.
 */
const FORMAT = 1;
const DIGEST_LINE_BYTES = 65;

function* encodeLines(copies: readonly StreamCopy[]): Generator<string> {
  yield STREAM_BACKUP_SIGNATURE + FORMAT;
  for (const { messages, ...stream } of copies) {
    yield JSON.stringify(stream);
    for (const [subject, list] of messages)
      for (const { seq, header, data } of list)
        yield JSON.stringify([subject, seq, header, data.toString('base64')]);
  }
}

export function writeStreamBackup(file: string, copies: readonly StreamCopy[]): void {
  function* encode() {
    const hash = createHash('sha256');
    for (const line of encodeLines(copies)) {
      const bytes = Buffer.from(`${line}\n`);
      hash.update(bytes);
      yield bytes;
    }
    yield Buffer.from(`${hash.digest('hex')}\n`);
  }
  closeSync(writeFileAtomically(file, encode()));
  syncParentDirectories(file);
}

/** @throws UsageError if the file is missing, damaged, or of another kind. */
export function readStreamBackup(file: string): StreamCopy[] {
  if (!isStreamBackup(file))
    throw new UsageError(
      `${file} is not a backup of a gossip service. Create one with "maelstate backup --nats URL --cluster NAME --out FILE".`,
    );
  const bytes = readFileSync(file);
  let start = bytes.indexOf('\n') + 1;
  const format = Number(bytes.toString('utf8', STREAM_BACKUP_SIGNATURE.length, start));
  if (format > FORMAT)
    throw new UsageError(`${file} has format ${format}, which needs a newer release of maelstate.`);
  const end = Math.max(0, bytes.length - DIGEST_LINE_BYTES);
  const digest = createHash('sha256').update(bytes.subarray(0, end)).digest('hex');
  if (bytes.toString('utf8', end) !== `${digest}\n`)
    throw new UsageError(`${file} is incomplete or damaged. Use another backup.`);

  const copies: StreamCopy[] = [];
  while (start < end) {
    const next = bytes.indexOf('\n', start) + 1;
    const line = JSON.parse(bytes.toString('utf8', start, next));
    start = next;
    if (!Array.isArray(line)) {
      copies.push({ ...line, messages: new Map() });
      continue;
    }
    const [subject, seq, header, base64] = line;
    const { messages } = copies.at(-1)!;
    if (!messages.has(subject)) messages.set(subject, []);
    messages.get(subject)!.push({ seq, header, data: Buffer.from(base64, 'base64') });
  }
  return copies;
}

/**
 * Returns the function that merges a cluster's backup into a node, and resolves when reads show its data.
 *
 * @throws UsageError unless the file is a complete backup that includes the cluster.
 */
export function openStreamBackup(file: string, { cluster, log }: { cluster: string; log: Log }) {
  const copies = readStreamBackup(file);
  let copy = copies.find((each) => each.cluster === cluster);
  if (!copy) {
    const names = copies.map((each) => `"${each.cluster}"`);
    throw new UsageError(
      `${file} has no data of cluster "${cluster}", only of ${names.join(', ')}. Restore it under the cluster name that it was saved from.`,
    );
  }
  return async (node: ReadingNode, progress: ProgressTracker): Promise<void> => {
    await mergeCopy(copy!, file, node);
    copy = undefined; // The caller may keep this function, and the copy has values that must be erased.
    const version = node.getLog().version();
    await progress.waitFor((next) => covers(next.log as ReplicatedLog, version));
    log(`Merged the backup ${file}`);
  };
}
