import { execFile } from 'node:child_process';
import { mkdtempSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { promisify } from 'node:util';
import { afterAll, expect, it, jest } from '@jest/globals';
import { some } from '../../../support/runs.ts';

// `capacity.test.ts` compares the engine with its own estimates. These tests compare it with V8.

jest.setTimeout(300_000);

const directory = mkdtempSync(join(tmpdir(), 'capacity-'));
afterAll(() => rmSync(directory, { recursive: true }));

interface Plan {
  shape: 'text' | 'object' | 'wideObject' | 'fractions' | 'halves';
  length: number;
  /** The number of keys in a change. */
  batchSize?: number;
  mapCount?: number;
  /** The number of changes that overwrite the same keys, before each map gets new keys. */
  overwrites?: number;
  ttlMs?: number;
  dataDir?: string;
  /** Whether a watcher reads all data too. */
  watches?: boolean;
  /** The start of each new key. */
  prefix?: string;
}

/** Fills a process with a 100 MB heap, and returns the number of keys that it accepted. */
async function fill(plan: Plan): Promise<number> {
  const script = join(import.meta.dirname, '../../../support/gossip/fill-heap.mjs');
  const args = ['--max-old-space-size=100', script, JSON.stringify(plan)];
  const { keyCount, ...result } = JSON.parse(
    (await promisify(execFile)(process.execPath, args)).stdout,
  );
  expect(result).toEqual({ code: 14, statuses: [200] });
  return keyCount;
}

/** Each number is about 99% of the keys that `e7139343` accepts on Node.js 20. */
const rows: [Plan, number][] = [
  [{ shape: 'fractions', length: 5, batchSize: 100 }, 105_000],
  [{ shape: 'fractions', length: 10, batchSize: 100 }, 86_000],
  [{ shape: 'object', length: 185, batchSize: 100 }, 65_300],
  [{ shape: 'wideObject', length: 185, batchSize: 100 }, 44_800],
  [{ shape: 'text', length: 185, batchSize: 100 }, 73_500],
  [{ shape: 'text', length: 20_000, overwrites: 1000 }, 650],
  [{ shape: 'text', length: 185, batchSize: 100, ttlMs: 3_600_000 }, 0],
  [{ shape: 'text', length: 185, batchSize: 100, mapCount: 4 }, 73_500],
];

it.each(some(rows, 1))(
  'a map that fills a real heap serves all of its data, also after a restart: %j',
  async (plan, minKeyCount) => {
    const dataDir = mkdtempSync(join(directory, 'data-'));
    expect(await fill({ ...plan, dataDir })).toBeGreaterThan(minKeyCount);
    expect(await fill({ ...plan, dataDir, overwrites: 0, prefix: 'n' })).toBe(0);
  },
);

it('a watcher of a full map needs no copy of its values', async () => {
  expect(await fill({ shape: 'halves', length: 1000, watches: true })).toBeGreaterThan(2000);
});

it('four maps of one process reject changes before they fill its heap', async () => {
  expect(await fill({ shape: 'text', length: 20_000, mapCount: 4 })).toBeGreaterThan(1280);
});
