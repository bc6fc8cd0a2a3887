import { once } from 'node:events';
import { existsSync, readFileSync, writeFileSync } from 'node:fs';
import { createServer } from 'node:http';
import type { AddressInfo } from 'node:net';
import { join } from 'node:path';
import { afterAll, expect, test } from '@jest/globals';
import { ServiceProcess } from '../support/nats/service-process.ts';
import { createCliRunner } from '../support/processes/cli-runner.ts';

const bin = join(import.meta.dirname, '../../bin/locks');
const cli = createCliRunner();
const nodes: ServiceProcess[] = [];
afterAll(() => Promise.all(nodes.map((node) => node.end())));

async function start(...args: string[]): Promise<string> {
  const node = new ServiceProcess(bin, ['--port', '0', ...args]);
  nodes.push(node);
  return node.address();
}

test('--restore bootstraps a new cluster from a backup and is ignored once the node has data', async () => {
  const runCli = async (address: string, ...args: string[]) => {
    const { stdout, stderr } = await cli.run([...args, '--address', address]);
    return stdout + stderr;
  };
  const acquire = (lock: string) => ['request', 'acquire', JSON.stringify({ lock, owner: 'ann' })];
  const source = await start();
  await runCli(source, ...acquire('a'));
  expect(await runCli(source, 'backup', '--out', 'saved')).toBe(
    'Saved a backup of locks to saved\n',
  );
  expect(await runCli(source, 'status')).toMatch(/^NODE .*\nn0 +leader /);
  await runCli(source, ...acquire('b'));
  const check = async (file: string) => {
    const { stdout, stderr, status } = await cli.run(['backup', '--check', file]);
    return [status === 0, stdout + stderr];
  };
  const saved = readFileSync(join(cli.folder, 'saved'));
  const completeMessage = `saved is a complete backup of locks (${saved.length} bytes)\n`;
  expect(await check('saved')).toEqual([true, completeMessage]);
  saved[saved.length - 9] = 0;
  writeFileSync(join(cli.folder, 'damaged'), saved);
  expect(await check('damaged')).toEqual([
    false,
    'maelstate: damaged is incomplete and contains no data\n',
  ]);

  const restoreArgs = [
    '--restore',
    join(cli.folder, 'saved'),
    '--data-dir',
    join(cli.folder, 'new'),
  ];
  const restored = await start(...restoreArgs);
  expect(await runCli(restored, 'request', 'holders')).toBe('{"holders":{"a":"ann"}}\n');
  await runCli(restored, ...acquire('c'));
  await nodes.at(-1)?.end();
  const restarted = await start(...restoreArgs);
  expect(nodes.at(-1)?.stderr).toContain('n0 already has data, so --restore is ignored');
  expect(await runCli(restarted, 'request', 'holders')).toBe('{"holders":{"a":"ann","c":"ann"}}\n');
});

test('a backup preserves a stored string that has the reserved number prefix', async () => {
  const file = join(cli.folder, 'names.mjs');
  writeFileSync(
    file,
    `import { defineService, request, Type } from 'maelstate/raft';
    export default defineService({
      name: 'names',
      requests: { add: request({ name: Type.String() }) },
      initial: [],
      apply: { add: (state, { name }) => ({ state: [...state, name.trim()], reply: {} }) },
    });`,
  );
  const node = new ServiceProcess(file, ['--port', '0']);
  nodes.push(node);
  const address = ['--address', await node.address()];
  const name = '\uE000number:9007199254740993';
  await cli.run(['request', 'add', JSON.stringify({ name: ` ${name}` }), ...address]);
  await cli.run(['backup', '--out', 'names', ...address]);
  expect(readFileSync(join(cli.folder, 'names'), 'utf8')).toContain(JSON.stringify([name]));
});

test('a backup preserves an exact number that an earlier release sends', async () => {
  const server = createServer((_, response) =>
    response.end('{"kind":"names","snapshot":[12345678901234567891,12345678901234567000]}'),
  ).listen(0, '127.0.0.1');
  await once(server, 'listening');
  const address = `http://127.0.0.1:${(server.address() as AddressInfo).port}`;
  await cli.run(['backup', '--out', 'numbers', '--address', address]);
  server.close();
  expect(readFileSync(join(cli.folder, 'numbers'), 'utf8')).toContain(
    '["\uE000number:12345678901234567891",12345678901234567000]',
  );
});

test.each([
  ['missing', undefined, 'does not exist. Check the path'],
  ['another', 'a: b', 'is not a maelstate log file'],
  ['Jan. 5', 'Yes. No', 'Jan. 5 is not a maelstate log file: it starts with "Yes. No"'],
  ['cut', 'maelstate-log 2 locks\n', 'is incomplete and contains no data'],
])('--restore rejects an invalid backup and creates no log: %s', async (name, text, problem) => {
  if (text !== undefined) writeFileSync(join(cli.folder, name), text);
  const { stderr, status } = await cli.run([
    'run',
    join(import.meta.dirname, '../../machines/locks/locks.ts'),
    '--restore',
    join(cli.folder, name),
    '--data-dir',
    join(cli.folder, 'none'),
  ]);
  expect(stderr).toContain('--restore requires a file written by "maelstate backup"');
  expect(stderr).toContain(problem);
  expect(status).toBe(254); // The exit status for usage errors.
  expect(existsSync(join(cli.folder, 'none/n0/log'))).toBe(false);
});
