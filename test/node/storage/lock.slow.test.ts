import { afterEach, beforeEach, expect, it, jest } from '@jest/globals';
import { spawn } from 'node:child_process';
import { once } from 'node:events';
import {
  cpSync,
  existsSync,
  mkdtempSync,
  readdirSync,
  readFileSync,
  renameSync,
  utimesSync,
  writeFileSync,
} from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import {
  type DirectoryLock,
  lockDirectory,
  waitUntilUnlocked,
} from '../../../src/node/storage/lock.ts';

const bootId = readFileSync('/proc/sys/kernel/random/boot_id', 'utf8').slice(0, 8);
let directory = '';
let locks: DirectoryLock[] = [];
/** The simulated time in milliseconds. The `Atomics.wait` mock advances it. */
let now = 0;
let whileWaiting = () => {};

beforeEach(() => {
  directory = mkdtempSync(join(tmpdir(), 'lock-'));
  locks = [];
  whileWaiting = () => {};
  jest.spyOn(performance, 'now').mockImplementation(() => now);
  jest.spyOn(Atomics, 'wait').mockImplementation(((...args: Parameters<typeof Atomics.wait>) => {
    now += args[3] ?? 0;
    whileWaiting();
    return 'timed-out';
  }) as never);
});

afterEach(() => {
  for (const lock of locks) lock.release();
  jest.restoreAllMocks();
});

function acquire(beforeTakeover?: () => void): DirectoryLock {
  const lock = lockDirectory(directory, beforeTakeover);
  locks.push(lock);
  return lock;
}

/**
 * Simulates a lock holder in another container that has the same PID as this process. Returns a
 * function that kills it.
 */
async function startOtherContainer(holderBootId = bootId): Promise<() => Promise<unknown>> {
  const path = join(directory, `lock-${holderBootId}-${process.pid}-0ther`);
  const script = 'flock -x 3 && echo locked && exec sleep 60';
  const holder = spawn('sh', ['-c', `exec 3>${path}; ${script}`], {
    stdio: ['ignore', 'pipe', 'inherit'],
  });
  await once(holder.stdout, 'data');
  return () => {
    holder.kill('SIGKILL');
    return once(holder, 'exit');
  };
}

it('rejects the lock while a container with a different boot ID holds it', async () => {
  const killHolder = await startOtherContainer('0ther000');
  expect(acquire).toThrow(`is locked by process ${process.pid}.`);
  await killHolder();
  const startedAt = now;
  expect(acquire().isHeld()).toBe(true);
  expect(now).toBe(startedAt);
});

it('respects a lease that another host renews when flock is unavailable', () => {
  const path = join(directory, 'lock-0ther000-7-abc-renewed');
  writeFileSync(path, '');
  whileWaiting = () => utimesSync(path, now, now);
  expect(acquire).toThrow('locked by process 7');
});

it('rejects the lock while another container holds it, and acquires it after that process exits', async () => {
  const killHolder = await startOtherContainer();
  expect(acquire).toThrow(`is locked by process ${process.pid}.`);
  await killHolder();
  const beforeTakeover = jest.fn();
  expect(acquire(beforeTakeover).isHeld()).toBe(true);
  expect(beforeTakeover).not.toHaveBeenCalled(); // the previous holder can no longer write
  expect(readdirSync(directory)).toHaveLength(1);
});

it('rejects a second lock in the same process and leaves no files after release', () => {
  const first = acquire();
  expect(acquire).toThrow('is locked by process');
  expect(first.isHeld()).toBe(true);
  first.release();
  acquire().release();
  expect(readdirSync(directory)).toEqual([]);
});

it('does not treat a copy of a locked directory as locked', () => {
  const original = acquire();
  const copy = mkdtempSync(join(tmpdir(), 'copy-'));
  cpSync(directory, copy, { recursive: true });
  directory = copy;
  const beforeTakeover = jest.fn();
  expect(acquire(beforeTakeover).isHeld()).toBe(true);
  expect(beforeTakeover).not.toHaveBeenCalled();
  expect(original.isHeld()).toBe(true);
});

it('acquires a lock that was left before a reboot without waiting', () => {
  writeFileSync(join(directory, 'lock-0ther000-7-abc'), '');
  const beforeTakeover = jest.fn();
  const startedAt = now;
  acquire(beforeTakeover);
  expect(now).toBe(startedAt);
  expect(beforeTakeover).toHaveBeenCalledTimes(1);
});

it('takes over a lease only after it expires when flock is unavailable', () => {
  const path = join(directory, `lock-${bootId}-7-abc-renewed`);
  writeFileSync(path, '');
  const beforeTakeover = jest.fn(() => expect(existsSync(path)).toBe(true));
  whileWaiting = () => utimesSync(path, now, now);
  expect(() => acquire(beforeTakeover)).toThrow('locked by process 7');
  expect(beforeTakeover).not.toHaveBeenCalled();
  whileWaiting = () => {}; // the holder hangs or its host loses power
  const startedAt = now;
  acquire(beforeTakeover);
  expect(now - startedAt).toBeGreaterThanOrEqual(5000);
  expect(beforeTakeover).toHaveBeenCalledTimes(1);
  expect(existsSync(path)).toBe(false);
});

it('detects that another process took over the lock', () => {
  const lock = acquire();
  const lockFile = readdirSync(directory).find((name) => name.startsWith('lock-')) ?? '';
  renameSync(join(directory, lockFile), join(directory, 'aside'));
  expect(lock.isHeld()).toBe(false);
});

it('waitUntilUnlocked resolves when the holder exits or the directory does not exist', async () => {
  const killHolder = await startOtherContainer();
  const free = waitUntilUnlocked(directory);
  setImmediate(() => void killHolder());
  await expect(free).resolves.toBeUndefined();
  await expect(waitUntilUnlocked(join(directory, 'none'))).resolves.toBeUndefined();
});
