import { once } from 'node:events';
import { createServer } from 'node:http';
import type { AddressInfo } from 'node:net';
import { join } from 'node:path';
import { afterAll, beforeAll, describe, expect, test } from '@jest/globals';
import { findFreePort } from '../../support/free-port.ts';
import { createCliRunner } from '../../support/processes/cli-runner.ts';

const { run } = createCliRunner();
const order = join(import.meta.dirname, '../../examples/order.ts');

const commands: [string, string[], number][] = [
  ['status', [], 1],
  ['backup', ['--out', 'saved'], 1],
  ['plan', [order], 2],
];

test.each(commands)(
  '%s reports that nothing listens at the address',
  async (name, args, status) => {
    const address = `http://127.0.0.1:${await findFreePort()}`;
    expect(await run([name, ...args, '--address', address])).toMatchObject({
      status,
      stderr: expect.stringMatching(/^maelstate: Cannot connect to http/),
    });
  },
);

test('status reports an unreachable service if a global option comes first', async () => {
  const address = `http://127.0.0.1:${await findFreePort()}`;
  expect(await run(['--no-color', 'status', '--address', address])).toMatchObject({ status: 1 });
});

test.each([...commands, ['request', ['list'], 1], ['retry', [], 1], ['member', ['add', 'n1'], 1]])(
  '%s reports that NATS is down',
  async (name, args, status) => {
    const url = `nats://127.0.0.1:${await findFreePort()}`;
    expect(await run([name, ...args, '--nats', url])).toMatchObject({
      status,
      stderr: expect.stringMatching(/^maelstate: Cannot connect to NATS/),
    });
  },
);

describe('with another server at the address', () => {
  const server = createServer(({ url = '' }, response) => {
    response.writeHead(Number(url.split('/')[1])).end('<html>');
  });
  beforeAll(() => once(server.listen(0, '127.0.0.1'), 'listening'));
  afterAll(() => void server.close());

  test.each([
    [502, 1],
    [404, 254],
  ])('status maps HTTP %i to exit code %i', async (httpStatus, status) => {
    const address = `http://127.0.0.1:${(server.address() as AddressInfo).port}/${httpStatus}`;
    expect(await run(['status', '--address', address])).toMatchObject({ status });
  });

  test('status of one actor maps HTTP 502 to exit code 1', async () => {
    const address = `http://127.0.0.1:${(server.address() as AddressInfo).port}/502`;
    expect(await run(['status', '42', '--address', address])).toMatchObject({ status: 1 });
  });
});

test.each([
  ['an unknown flag', ['status', '--wrong']],
  ['a missing argument', ['run']],
  ['an unknown flag of the node', ['run', order, '--wrong']],
  ['a missing file', ['run', 'missing.ts']],
])('the error for %s starts with the name of the command', async (_, args) => {
  expect(await run(args)).toMatchObject({
    status: 254,
    stderr: expect.stringMatching(/^maelstate: /),
  });
});
