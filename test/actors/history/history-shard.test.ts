import { appendFileSync, mkdtempSync, readFileSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { afterAll, expect, test } from '@jest/globals';
import {
  HISTORY_TOMBSTONE,
  compactHistoryLines,
  HistoryShard,
} from '../../../src/actors/history/history-shard.ts';

const directory = mkdtempSync(join(tmpdir(), 'volume-'));
afterAll(() => rmSync(directory, { recursive: true }));

const joinLines = (...lines: string[]) => lines.map((line) => `\n${line}`).join('');

test.each([
  [
    'keeps all lines that are within the limits',
    ['a\t1', 'b\t1', 'a\t2'],
    ['a\t1', 'b\t1', 'a\t2'],
  ],
  [
    'keeps the last two lines of each actor',
    ['a\t1', 'a\t2', 'b\t1', 'a\t3'],
    ['a\t2', 'b\t1', 'a\t3'],
  ],
  ['removes all lines of a deleted actor', ['a\t1', 'b\t1', `a\t${HISTORY_TOMBSTONE}`], ['b\t1']],
  [
    'removes the lines from before an actor was recreated',
    ['a\t1', `a\t${HISTORY_TOMBSTONE}`, 'a\t2'],
    ['a\t2'],
  ],
  ['drops a torn line', ['a\t1', 'a', 'b\t1'], ['a\t1', 'b\t1']],
  ['drops a torn last line', ['a\t1', 'b\t1', 'a'], ['a\t1', 'b\t1']],
  ['does not mistake a torn line for a tombstone', ['a\t1', 'a\t{"ve'], ['a\t1', 'a\t{"ve']],
  ['distinguishes non-ASCII actor IDs', ['é\t1', 'é\t2', 'é\t3', 'è\t1'], ['é\t2', 'é\t3', 'è\t1']],
])('history compaction %s', (_, before, after) => {
  const compacted = compactHistoryLines(Buffer.from(joinLines(...before)), {
    events: 2,
    bytes: 1000,
  });
  expect(compacted.toString()).toBe(joinLines(...after));
});

test('history compaction drops the oldest lines down to half of the size limit', () => {
  const lines = Array.from({ length: 100 }, (_, index) => `a${index}\t.....`);
  const compacted = compactHistoryLines(Buffer.from(joinLines(...lines)), {
    events: 9,
    bytes: 500,
  });
  expect(compacted.length).toBeLessThanOrEqual(250);
  expect(compacted.length).toBeGreaterThan(200);
  expect(compacted.toString()).toMatch(/a99\t\.{5}$/);
});

test('history compaction evicts from the actor with the most history first', () => {
  const quiet = Array.from({ length: 80 }, (_, index) => `${index + 100}\t.....`);
  const busy = Array.from({ length: 70 }, (_, index) => `busy\t${String(index).padStart(44)}`);
  const contents = Buffer.from(joinLines(...quiet, ...busy));
  const compacted = compactHistoryLines(contents, { events: 100, bytes: 1000 }).toString();
  expect(compacted).toMatch(/69$/);
  expect(compacted.split('\n').filter((line) => line.endsWith('.'))).toEqual(quiet);
});

test('a burst of large lines erases neither the lines nor the tombstones of other actors', async () => {
  const shard = new HistoryShard(undefined, { events: 100, bytes: 60_000 }, () => {});
  shard.add('deleted\t1');
  await shard.write();
  for (const line of ['quiet\t1', `deleted\t${HISTORY_TOMBSTONE}`]) shard.add(line);
  for (let index = 0; index < 70; index++) shard.add(`busy\t${String(index).padStart(20_000)}`);
  await shard.write();
  expect(await shard.readLines('quiet')).toEqual(['1']);
  expect(await shard.readLines('deleted')).toEqual([]);
  expect((await shard.readLines('busy')).at(-1)).toMatch(/69$/);
});

test('a restart keeps a history that is just below its size limit', async () => {
  const file = join(directory, 'restarted');
  const contents = joinLines(...Array.from({ length: 98 }, (_, index) => `${index + 100}\t.....`));
  appendFileSync(file, contents);
  const shard = new HistoryShard(file, { events: 9, bytes: 1000 }, () => {});
  shard.add('a\t1');
  await shard.write();
  await shard.write();
  expect(readFileSync(file, 'utf8')).toBe(contents + joinLines('a\t1'));
});

test.each([
  ['in memory', undefined],
  ['in a file', join(directory, 'one')],
])(
  'a history shard %s returns only the lines that an actor added since its last deletion',
  async (_, file) => {
    const shard = new HistoryShard(file, { events: 3, bytes: 1e6 }, (error) => {
      if (error) throw error;
    });
    for (const line of ['"4"\t1', '"42"\t1', `"4"\t${HISTORY_TOMBSTONE}`, '"4"\t2', '"42"\t2'])
      shard.add(line);
    expect(await shard.readLines('"4"')).toEqual(['2']);
    expect(await shard.readLines('"42"')).toEqual(['1', '2']);
    await shard.compact();
    expect(await shard.readLines('"4"')).toEqual(['2']);
    expect(await shard.readLines('"2"')).toEqual([]);
  },
);

test('a history shard appends to the torn file of a killed process and compacts it', async () => {
  const file = join(directory, 'killed');
  appendFileSync(file, joinLines('a\t1', 'a\t2', 'b\t1', 'b\tcut sho'));
  const shard = new HistoryShard(file, { events: 1, bytes: 1000 }, () => {});
  shard.add('a\t3');
  expect(await shard.readLines('a')).toEqual(['1', '2', '3']);
  await shard.write();
  expect(readFileSync(file, 'utf8')).toBe(joinLines('b\tcut sho', 'a\t3'));
});
