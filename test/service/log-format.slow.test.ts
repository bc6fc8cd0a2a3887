import { mkdtempSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { afterAll, expect, test } from '@jest/globals';
import { ServiceProcess } from '../support/nats/service-process.ts';

const bin = join(import.meta.dirname, '../../bin/locks');
const directory = mkdtempSync(join(tmpdir(), 'log-'));
afterAll(() => rmSync(directory, { recursive: true }));

/**
 * Starts a node with JSON logs and waits for its first line. `lines()` parses the log and omits
 * event loop stall warnings, which can appear at any time on a loaded host.
 */
async function startWithJsonLog(...args: string[]) {
  const node = new ServiceProcess(bin, ['--port', '0', '--log-format', 'json', ...args]);
  await node.waitForLog('"text":').catch(() => {});
  return {
    node,
    lines: () =>
      node.stderr
        .trimEnd()
        .split('\n')
        .map((line) => JSON.parse(line) as { time: string; level: string; text: string })
        .filter(({ text }) => !text.includes(' was unresponsive for ')),
  };
}

test('every JSON log line has a time and a level, including a fatal error', async () => {
  const inMemory = await startWithJsonLog();
  await inMemory.node.ready();
  const first = inMemory.lines();
  expect(first.map(({ level }) => level)).toEqual(['info']);
  expect(Date.parse(first[0]?.time ?? '')).toBeGreaterThan(Date.now() - 60_000);
  await inMemory.node.end();

  const owner = await startWithJsonLog('--data-dir', directory);
  await owner.node.ready();
  const duplicate = await startWithJsonLog('--data-dir', directory);
  expect(await duplicate.node.waitForExit()).toBe(1);
  expect(duplicate.lines()).toEqual([
    {
      time: expect.any(String),
      level: 'error',
      text: expect.stringContaining('is locked by process'),
    },
  ]);
  await owner.node.end();
});

test.each([
  ['an invalid value', ['--port', 'http'], '--port'],
  ['an unknown option', ['--datadir', directory], "unknown option '--datadir'"],
  ['conflicting options', ['--nodes', 'n1'], `--nodes must include this node's ID, "n0"`],
])('usage errors are logged as JSON: %s', async (_, args, problem) => {
  const { node, lines } = await startWithJsonLog(...args);
  await node.waitForExit();
  const entries = lines();
  expect(entries.map(({ level }) => level)).toEqual(entries.map(() => 'error'));
  expect(entries.map(({ text }) => text).join()).toContain(problem);
});

test('a node keeps running after SIGHUP', async () => {
  const node = new ServiceProcess(bin, ['--port', '0']);
  const address = await node.address();
  node.child.kill('SIGHUP');
  expect((await fetch(new URL('health', address))).status).toBe(200);
  expect(await node.end('SIGTERM')).toBe(0);
});
