import { describe, expect, it } from '@jest/globals';
import { constants } from 'node:buffer';
import { growingSet } from 'maelstate/gossip';
import { encodeFrameHeader } from '../../../src/node/storage/frames.ts';
import {
  encodeBatch,
  encodeLog,
  encodeLogHeader,
  LARGE_BACKUP_FORMAT,
  MAP_STATE_FORMAT,
  migrateLog,
  readLog,
  STORAGE_FORMAT,
} from '../../../src/node/storage/format.ts';
import type { Batch } from '../../../src/node/storage/store.ts';
import { UsageError } from '../../../src/node/wire/usage-error.ts';
import { createGossipMigrations } from '../../../src/replication/gossip/storage/migrations.ts';
import { raftMigrations } from '../../../src/replication/raft/migrations.ts';
import { naiveRead } from '../../support/disk/naive-log.ts';
import fc from '../../support/fast-check.ts';
import { runs } from '../../support/runs.ts';

/** Wraps a buffer as a log source that counts the bytes read from it. */
function createCountingSource(bytes: Buffer) {
  const counted = {
    size: bytes.length,
    looked: 0,
    read: (offset: number, length: number) => {
      const part = bytes.subarray(offset, offset + length);
      counted.looked += part.length;
      return part;
    },
  };
  return counted;
}

const header = encodeLogHeader('g-set');

/** Returns the parsed log, or the error message if the log is rejected. */
function tryReadLog(bytes: Buffer): ReturnType<typeof readLog> | string {
  try {
    return readLog(createCountingSource(bytes), 'n0/log', 'g-set');
  } catch (error) {
    if (!(error instanceof UsageError)) throw error;
    return error.message;
  }
}

/** Converts a result to the format of the naive reference reader. */
function toReferenceResult(outcome: ReturnType<typeof tryReadLog>): ReturnType<typeof naiveRead> {
  if (typeof outcome === 'string')
    return /corrupt between byte \d+ and byte \d+/.exec(outcome)?.[0] ?? outcome;
  const { kept, end } = outcome;
  return { kept: { ...kept, records: [...kept.records] }, end };
}

const texts = fc.array(fc.json(), { minLength: 1, maxLength: 3 });
const batches = fc.array(
  fc.record(
    { records: texts, incarnation: fc.nat(), snapshot: fc.json() },
    { requiredKeys: ['records'] },
  ),
  { minLength: 1, maxLength: 6 },
) as fc.Arbitrary<Batch[]>;

/** Random corruptions that delete, duplicate, or replace a range of bytes. */
const changes = fc.array(
  fc.record({
    at: fc.nat(),
    count: fc.nat(40),
    put: fc.uint8Array({ maxLength: 12 }),
    twice: fc.boolean(),
  }),
  { minLength: 1, maxLength: 3 },
);

describe('the log file format', () => {
  it('recovers complete batches and discards a truncated batch', () => {
    fc.assert(
      fc.property(batches, fc.nat(), (written, position) => {
        const whole = Buffer.concat([header, ...written.map(encodeBatch)]);
        const length = header.length + (position % (whole.length + 1 - header.length));
        const cut = whole.subarray(0, length);
        const read = naiveRead(cut, header.length);
        const good = { format: 2, kind: 'g-set', isCorrupt: false };
        expect(tryReadLog(cut)).toEqual({ ...good, ...(read as object) });
      }),
    );
  });

  it('agrees with the reference reader on randomly corrupted logs', () => {
    const seen = { refused: 0, damaged: 0, good: 0 };
    fc.assert(
      fc.property(batches, changes, (written, corruptions) => {
        let log = Buffer.concat([header, ...written.map(encodeBatch)]);
        for (const { at, count, put, twice } of corruptions) {
          const from = header.length + (at % (log.length + 1 - header.length));
          const parts = [log.subarray(0, from), put, log.subarray(twice ? from : from + count)];
          log = Buffer.concat(
            twice ? [parts[0]!, log.subarray(from, from + count), parts[2]!] : (parts as Buffer[]),
          );
        }
        const outcome = tryReadLog(log);
        const naive = naiveRead(log, header.length);
        if (typeof outcome !== 'string' && typeof naive !== 'string' && outcome.isCorrupt) {
          naive.kept.mayLackRecords = true;
        }
        expect(toReferenceResult(outcome)).toEqual(naive);
        seen[typeof outcome === 'string' ? 'refused' : outcome.isCorrupt ? 'damaged' : 'good']++;
      }),
      { numRuns: runs(300) },
    );
    expect(Math.min(...Object.values(seen))).toBeGreaterThan(10);
  });

  it('sets mayLackRecords when one byte of the last batch is corrupt', () => {
    fc.assert(
      fc.property(
        batches,
        fc.nat(),
        fc.integer({ min: 1, max: 255 }),
        (written, position, change) => {
          const frames = written.map(encodeBatch);
          const last = frames.at(-1) as Buffer;
          const offset = position % last.length;
          last[offset] = (last[offset] as number) ^ change;
          expect(tryReadLog(Buffer.concat([header, ...frames]))).toMatchObject({
            isCorrupt: true,
            kept: { mayLackRecords: true },
          });
        },
      ),
    );
  });

  it.each([
    ['frame markers', () => Buffer.alloc(2 ** 18, 0xff)],
    ['frame headers that claim to end at the end of the file', createOverlappingFrames],
    [
      'frame headers that claim long payloads',
      () => Buffer.concat([createOverlappingFrames(), Buffer.alloc(2 ** 20)]),
    ],
  ])('reads a linear number of bytes when the log is full of %s', (_, make) => {
    const bytes = createCountingSource(Buffer.concat([header, make()]));
    readLog(bytes, 'n0/log', 'g-set');
    expect(bytes.looked).toBeLessThan(40 * bytes.size);
  });

  it('preserves mayLackRecords across a rewrite until the next record is written', () => {
    const kept = {
      incarnation: 7,
      mayLackRecords: true as const,
      snapshot: { a: 1 },
      records: Array.from({ length: 300 }, (_, index) => 'x'.repeat(9000) + index),
    };
    const log = Buffer.concat([...encodeLog('g-set', kept)]);
    expect(tryReadLog(log)).toMatchObject({ kept, isCorrupt: false });
    const started = Buffer.concat([log, encodeBatch({ incarnation: 8, records: [] })]);
    expect(tryReadLog(started)).toMatchObject({ kept: { ...kept, incarnation: 8 } });
    const { mayLackRecords: _mayLackRecords, ...whole } = kept;
    const after = tryReadLog(Buffer.concat([log, encodeBatch({ records: ['1'] })]));
    expect(after).toMatchObject({ kept: { ...whole, records: [...kept.records, 1] } });
    expect(after).not.toHaveProperty('kept.mayLackRecords');
  });

  it('rejects a newer format and files that are not logs', () => {
    const readText = (text: string) => tryReadLog(Buffer.from(text));
    expect(readText('maelstate-log 3\nwhatever')).toMatch(
      /n0\/log has storage format 3.*supports formats up to 2/,
    );
    expect(readText('{"a": 1}')).toMatch(/n0\/log is not a maelstate log file: it starts with/);
    expect(readText('')).toMatch(/is not a maelstate log file/);
    expect(readText('maelstate-log 1\n')).toMatch(/is not a maelstate log file/);
    expect(readText('maelstate-log 0 g-set\n')).toMatch(/is not a maelstate log file/);
  });

  it('rejects a log that another type of node wrote', () => {
    const readHeader = (kind: string) => tryReadLog(encodeLogHeader(kind));
    expect(readHeader('broadcast')).toMatch(
      /n0\/log was written by a node of type "broadcast".*type "g-set"/,
    );
    expect(readHeader('über set\n'.repeat(50))).toMatch(/of type "%C3%BCber%20set%0A/);
    const damaged = Buffer.from(encodeLogHeader('set').toString().replace('set', '%zz'));
    expect(tryReadLog(damaged)).toMatch(/of type "%zz", but this node is of type "g-set"/);
    expect(readHeader('g-set')).toMatchObject({ kept: { incarnation: 0, records: [] } });
  });
});

/** Returns consecutive frame headers, each with a length that extends to the end of the buffer. */
function createOverlappingFrames(): Buffer {
  const bytes = Buffer.alloc(9 * 2 ** 14);
  for (let offset = 0; offset < bytes.length; offset += 9) {
    bytes[offset] = 0xff;
    bytes.writeUInt32LE(bytes.length - offset - 9, offset + 1);
  }
  return bytes;
}

it('encodeFrameHeader rejects a frame that would be too large to read', async () => {
  const text = Buffer.allocUnsafeSlow(constants.MAX_STRING_LENGTH + 1);
  await expect(encodeFrameHeader([text])).rejects.toThrow(
    /is \d+ MB, which exceeds the Node\.js string limit/,
  );
});

describe.each([
  ['Raft', raftMigrations.length],
  ['gossip', createGossipMigrations(growingSet.nothing).length],
])('after %s gets another migration', (_, count) => {
  /** Returns the positions of the migrations that a log gets. */
  function listApplied(format: number) {
    const migrations = Array.from({ length: count + 1 }, (_item, index) => (data: any) => ({
      records: [...data.records, index],
    }));
    return migrateLog({ format, kept: { records: [] } } as never, migrations).records;
  }

  it('a log of the current format gets only that migration', () => {
    expect(listApplied(STORAGE_FORMAT)).toEqual([count]);
  });

  it('a log of every readable format gets that migration', () => {
    const newest = Math.max(STORAGE_FORMAT, LARGE_BACKUP_FORMAT, MAP_STATE_FORMAT);
    for (let format = 1; format <= newest; format++)
      expect([format, listApplied(format).at(-1)]).toEqual([format, count]);
    expect([3, 4].map(listApplied)).toEqual([2, 2].map(listApplied));
  });
});
