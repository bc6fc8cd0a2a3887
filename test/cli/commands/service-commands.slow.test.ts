import { join } from 'node:path';
import { afterAll, afterEach, beforeAll, expect, test } from '@jest/globals';
import { serve, type ServedClient } from 'maelstate/service';
import { describeActor, describeActors } from '../../../src/cli/commands/service/actor-status.ts';
import { addressWithToken } from '../../../src/cli/commands/service/fetch-from-node.ts';
import { formatMigrationPlan } from '../../../src/cli/commands/service/plan.ts';
import cart from '../../support/actors/cart.ts';
import { findFreePort } from '../../support/free-port.ts';
import { createCliRunner } from '../../support/processes/cli-runner.ts';

const RAW = 'a\u001B[2J\n\u009Bb';
const ESCAPED = String.raw`a\u001b[2J\n\u009bb`;

const token = 'abcdefgh/ijk+lmnop==';
const cli = createCliRunner({ ...process.env, MAELSTATE_TOKEN: token });
let carts: ServedClient<typeof cart>;
let address: string;

beforeAll(async () => {
  const port = await findFreePort();
  address = `http://127.0.0.1:${port}`;
  carts = await serve(cart, { port, token, log: () => {} });
  await carts.send(RAW, { type: 'add', item: RAW });
});
afterAll(() => carts.close());
afterEach(() => void delete process.env['MAELSTATE_TOKEN']);

test.each([
  [['status'], 'actors: 1 active'],
  [['status', RAW], `{"items":["${ESCAPED}"]}`],
  [['request', 'list'], `"id":"${ESCAPED}"`],
  [['retry'], 'Failed actors resumed: 0 of 0'],
  [['backup', '--out', 'backup'], 'cart-actors'],
  [['plan', join(import.meta.dirname, '../../support/actors/cart.ts')], 'Active cart actors: 1'],
])(
  'the command %j authenticates with MAELSTATE_TOKEN and prints no control characters',
  async (args, expected) => {
    const { status, stdout, stderr } = await cli.run([...args, '--address', address]);
    expect([status, stderr]).toEqual([0, '']);
    expect(stdout).toContain(expected);
    expect(stdout.replaceAll('\n', '')).not.toMatch(/\p{Cc}/u);
  },
  60_000,
);

test('an error from the service is printed with its control characters escaped', async () => {
  const { status, stderr } = await cli.run(['status', `${RAW}!`, '--address', address]);
  expect(status).toBe(1);
  expect(stderr).toContain(`${ESCAPED}!`);
}, 60_000);

test('MAELSTATE_TOKEN applies to the default address, but not to an address with a token', () => {
  process.env['MAELSTATE_TOKEN'] = token;
  expect(decodeURIComponent(new URL(addressWithToken()).password)).toBe(token);
  expect(addressWithToken('http://:other@localhost:1')).toBe('http://:other@localhost:1');
});

test('plan escapes control characters in actor IDs and reasons', () => {
  const waits = [{ what: RAW, count: 1, example: RAW }];
  const text = formatMigrationPlan('cart', {
    living: 1,
    unchanged: 0,
    enters: [],
    waits,
    skips: [],
  });
  expect(text).toContain(`${ESCAPED}): ${ESCAPED}`);
});

test('status escapes control characters in state names', async () => {
  const counts = { statuses: { active: 1 }, states: { [RAW]: 1 }, stuck: 0, actors: [] };
  expect(await describeActors({ ask: async () => counts })).toContain(`1 ${ESCAPED}`);
});

test('status reports that a timer with an infinite delay never fires', () => {
  const timers = [{ event: 'remind', dueAt: new Date(Infinity).toJSON() }];
  const actor = { version: 1, value: 'open', status: 'active', context: {}, timers };
  expect(describeActor('1', actor)).toContain('remind (never fires)');
});
