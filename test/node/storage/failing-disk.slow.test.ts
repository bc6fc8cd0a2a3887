import { afterEach, describe, expect, it, jest } from '@jest/globals';
import { linkSync, readdirSync, rmSync, truncateSync } from 'node:fs';
import { join } from 'node:path';
import { setTimeout as delay } from 'node:timers/promises';
import type { Batch, StoredSnapshot } from '../../../src/node/storage/store.ts';
import { FailingDisk } from '../../support/disk/failing-disk.ts';

let disk = new FailingDisk();
const mockedFs = Object.fromEntries(
  Object.entries(disk.module).map(([name, value]) => [
    name,
    typeof value === 'function' && /^[a-z]/.test(name)
      ? (...args: never[]) =>
          (disk.module[name as 'fsyncSync'] as (...all: never[]) => void)(...args)
      : value,
  ]),
);
jest.unstable_mockModule('node:fs', () => mockedFs);
// Skip the slow `flock` subprocess, because no other process uses these directories.
jest.unstable_mockModule('node:child_process', () => ({ spawnSync: () => ({ status: 0 }) }));
const { FileStore } = await import('../../../src/node/storage/file-store.ts');
const { hasStarted, restoreBackup, writeBackup } =
  await import('../../../src/service/backup/backup.ts');
const { UsageError } = await import('../../../src/node/wire/usage-error.ts');

/** Opens a store whose records are consecutive numbers. `last` is the highest number recovered. */
function openStore(directory: string) {
  const logs: string[] = [];
  const store = new FileStore(join(directory, 'data'), { name: 'g-set' }, (text) =>
    logs.push(text),
  );
  const recovered = store.open('n0');
  const last = (recovered.records.at(-1) ?? recovered.snapshot ?? 0) as number;
  return { store, logs, last, incarnation: recovered.incarnation + 1 };
}

const isReported = (error: unknown) => /EIO|Cannot write to/.test((error as Error).message);

/** Runs a node repeatedly on the same disk and tracks the last acknowledged record. */
class NodeRunner {
  acknowledged = 0;

  /**
   * Starts the node, performs every kind of write, and stops it. A disk error ends the run early.
   */
  async run(): Promise<void> {
    let node;
    try {
      node = openStore(disk.directory);
    } catch (error) {
      if (!(error instanceof UsageError)) throw error;
      return;
    }
    const { store, incarnation } = node;
    let { last } = node;
    if (last < this.acknowledged)
      throw new Error(`Recovered only ${last} of ${this.acknowledged} acknowledged records`);
    const write = async (batch: object = {}) => {
      const records = [String(++last)];
      const problem = await new Promise((done) => store.write({ records, ...batch }, done));
      if (problem !== undefined) throw new Error(String(problem));
      this.acknowledged = last;
    };
    const compact = async () => {
      const summary: StoredSnapshot = { incarnation, snapshot: last, records: [] };
      store.compact?.(summary);
      for (let count = 0; count < 3; count++) await write();
      await delay(5);
      await write();
    };
    try {
      await write({ incarnation });
      await compact();
      await write({ incarnation, snapshot: String(last) });
      await compact();
    } catch (error) {
      if (!isReported(error)) throw error;
    }
    store.close();
    await delay(1);
  }

  /**
   * Simulates a power failure now and returns a description of any lost acknowledged data.
   * `location` identifies the failure point.
   */
  findLosses(location: unknown): unknown[] {
    return (['synced', 'all'] as const).flatMap((entries): unknown[] => {
      try {
        const { store, last } = openStore(disk.afterPowerLoss(entries));
        store.close();
        return last >= this.acknowledged
          ? []
          : [{ place: location, entries, last, of: this.acknowledged }];
      } catch (error) {
        return [{ place: location, entries, error }];
      }
    });
  }
}

afterEach(() => {
  disk.close();
  disk = new FailingDisk();
});

describe('acknowledged writes', () => {
  it('survive a power failure after any file system call', async () => {
    const runner = new NodeRunner();
    const losses: unknown[] = [];
    disk.onCall = (name) => losses.push(...runner.findLosses([disk.calls, name]));
    await runner.run();
    await runner.run();
    expect(losses).toEqual([]);
    expect([runner.acknowledged, disk.calls > 50]).toEqual([20, true]);
  });

  it('survive a failure of any file system call', async () => {
    const failed = new Set<string>();
    const losses: unknown[] = [];
    for (let failAt = 1; ; failAt++) {
      const runner = new NodeRunner();
      disk.failAt = failAt;
      await runner.run();
      if (disk.failed === '') break;
      const location = [failAt, disk.failed];
      failed.add(disk.failed);
      const { acknowledged } = runner;
      losses.push(...disk.withoutFaults(() => runner.findLosses(location)));
      let writes = 0;
      disk.onCall = (name) => {
        if (name === 'write' && ++writes < 4)
          losses.push(...runner.findLosses([...location, 'later']));
      };
      await runner.run();
      if (runner.acknowledged < acknowledged + 10)
        losses.push([...location, 'does not start again']);
      disk.close();
      disk = new FailingDisk();
    }
    expect(losses).toEqual([]);
    expect([...failed]).toEqual(expect.arrayContaining(['write', 'fsync', 'renameSync']));
  });
});

it('opening a freshly copied log makes it durable', async () => {
  const runner = new NodeRunner();
  await runner.run();
  const { copyFileSync, mkdirSync } = disk.module;
  const from = join(disk.directory, 'data/n0/log');
  const moved = join(disk.directory, 'moved');
  mkdirSync(moved);
  mkdirSync(join(moved, 'data'));
  mkdirSync(join(moved, 'data/n0'));
  copyFileSync(from, join(moved, 'data/n0/log'));
  const { store, last } = openStore(moved);
  expect(last).toBe(runner.acknowledged);
  for (const entries of ['synced', 'all'] as const) {
    const after = openStore(join(disk.afterPowerLoss(entries), 'moved'));
    expect(after.last).toBe(last);
    after.store.close();
  }
  store.close();
});

it('rebuilding a truncated log either restores all data or reports the failure', async () => {
  const outcomes = new Set<unknown>();
  for (let failAt = 1; ; failAt++) {
    const { store } = openStore(disk.directory);
    const write = (batch: Batch) =>
      new Promise<unknown[]>((done) => store.write(batch, (...args) => done(args)));
    await write({ records: ['1'] });
    truncateSync(join(disk.directory, 'data/n0/log'));
    disk.failAt = disk.calls + failAt;
    const [, isLogLost] = await write({ records: ['2'] });
    const isRestored = isLogLost && (await write({ snapshot: '2', records: [] })).length === 0;
    for (const entries of isRestored ? (['synced', 'all'] as const) : []) {
      const after = disk.withoutFaults(() => openStore(disk.afterPowerLoss(entries)));
      outcomes.add(after.last);
      after.store.close();
    }
    if (!isRestored) outcomes.add('failure reported');
    store.close();
    if (disk.failed === '') break;
    disk.close();
    disk = new FailingDisk();
  }
  expect([...outcomes].toSorted()).toEqual([2, 'failure reported']);
});

it('a failed log rewrite leaves no temporary file', async () => {
  const leftovers: unknown[] = [];
  for (let failAt = 1; ; failAt++) {
    const runner = new NodeRunner();
    await runner.run();
    const directory = join(disk.directory, 'data/n0');
    linkSync(join(directory, 'log'), join(directory, 'log.unsynced')); // forces a rewrite of the log
    disk.failAt = disk.calls + failAt;
    await runner.run();
    if (disk.failed === '') break;
    const isRemoval = disk.failed === 'rmSync';
    if (!isRemoval && readdirSync(directory).includes('log.new'))
      leftovers.push([failAt, disk.failed]);
    disk.close();
    disk = new FailingDisk();
  }
  expect(leftovers).toEqual([]);
});

it('hasStarted is false for a restored backup until the node starts', async () => {
  const { copyFileSync, mkdirSync } = disk.module;
  writeBackup(join(disk.directory, 'saved'), { kind: 'g-set', snapshot: 7 });
  const started = () => hasStarted(join(disk.directory, 'data'), 'n0');
  const before = started();
  mkdirSync(join(disk.directory, 'data/n0'), { recursive: true });
  copyFileSync(join(disk.directory, 'saved'), join(disk.directory, 'data/n0/log'));
  const restored = started();
  const { store } = openStore(disk.directory);
  const write = (batch: Batch) => new Promise((done) => store.write(batch, done));
  await write({ incarnation: 1, records: [] });
  const afterStart = started();
  await write({ incarnation: 1, snapshot: '8', records: [] });
  store.close();
  expect([before, restored, afterStart, started()]).toEqual([false, false, true, true]);
});

it('opening a store does not require permission to list its parent directories', () => {
  disk.unlistableDirectory = disk.directory;
  expect(openStore(disk.directory).last).toBe(0);
});

it('a backup survives a failure of any file system call during backup and restore', () => {
  const attempt = (action: () => void) => {
    try {
      action();
      return true;
    } catch (error) {
      if (!isReported(error)) throw error;
      return false;
    }
  };
  const recoverLastNumber = (directory: string) => {
    const { store, last } = openStore(directory);
    store.close();
    return last;
  };
  const after = () => [disk.directory, disk.afterPowerLoss('synced'), disk.afterPowerLoss('all')];
  const save = () => writeBackup(join(disk.directory, 'saved'), { kind: 'g-set', snapshot: 7 });
  const restore = (directory: string) =>
    restoreBackup(join(directory, 'data'), 'n0', {
      file: join(directory, 'saved'),
      program: { name: 'g-set' },
      restore: ({ snapshot }) => snapshot ?? null,
    });
  for (let failAt = 1; ; failAt++) {
    disk.failAt = failAt;
    if (!attempt(save)) save(); // retry, as an operator would
    for (const directory of disk.withoutFaults(after))
      expect(disk.withoutFaults(() => restore(directory))).toBeDefined();
    rmSync(join(disk.directory, 'data'), { recursive: true });
    if (!attempt(() => restore(disk.directory))) restore(disk.directory);
    const dataDir = join(disk.directory, 'data');
    expect(disk.withoutFaults(() => hasStarted(dataDir, 'n0'))).toBe(false);
    if (!attempt(() => recoverLastNumber(disk.directory))) recoverLastNumber(disk.directory);
    for (const directory of disk.withoutFaults(after))
      expect(disk.withoutFaults(() => recoverLastNumber(directory))).toBe(7);
    if (disk.failed === '') break;
    disk.close();
    disk = new FailingDisk();
  }
});

it('a store detects a truncation right after a snapshot replaces the log', async () => {
  const { store } = openStore(disk.directory);
  disk.onCall = (name) => {
    if (name === 'fsync') truncateSync(join(disk.directory, 'data/n0/log'));
  };
  const problem = await new Promise((done) => store.write({ snapshot: '1', records: [] }, done));
  store.close();
  expect(problem).toEqual(expect.stringContaining('was truncated'));
});
