import { afterAll, afterEach, beforeAll, expect, it, jest, test } from '@jest/globals';
import { parseCodeBlocks, readPage } from '../support/markdown.ts';
import { describeOnNats, NatsServer } from '../support/nats/nats-server.ts';
import { waitUntil } from '../support/wait-until.ts';
import { startGateway } from './expiry/gateway.ts';

type Gateway = Awaited<ReturnType<typeof startGateway>>;

describeOnNats('the guide "Expire keys" with two gateways', () => {
  let server: NatsServer;
  let first: Gateway;
  let second: Gateway;

  beforeAll(async () => {
    server = await NatsServer.start();
    const options = { nats: server.url, cluster: 'app', nodes: 'auto' } as const;
    first = await startGateway(options);
    second = await startGateway(options);
  }, 60_000);
  afterEach(() => void jest.restoreAllMocks());
  afterAll(async () => {
    await Promise.all([first.close(), second.close()]);
    await server.stop();
  }, 60_000);

  /** Moves the system clock of both gateways, which then keeps running. */
  function moveClock(ms: number): void {
    const realNow = () => new Date().getTime();
    jest.spyOn(Date, 'now').mockImplementation(() => realNow() + ms);
  }

  test('revokes a token everywhere for 20 minutes', async () => {
    await first.logOut('token');
    await waitUntil(() => second.isRevoked('token'));
    expect(await second.isRevoked('constructor')).toBe(false);
    moveClock(19 * 60_000);
    expect(await second.isRevoked('token')).toBe(true);
    moveClock(20 * 60_000);
    expect(await second.isRevoked('token')).toBe(false);
  });

  test("counts a user's requests on both gateways, and starts again in the next minute", async () => {
    const toNextMinute = 60_000 - (Date.now() % 60_000);
    moveClock(toNextMinute);
    for (let count = 0; count < 100; count++) expect(await first.isAllowed('ann')).toBe(true);
    // The second gateway would need more than 100 requests to reach the limit alone.
    let count = 0;
    while (await second.isAllowed('ann')) {
      expect(++count).toBeLessThan(100);
      await new Promise((resolve) => setTimeout(resolve, 200));
    }
    expect(await second.isAllowed('bob')).toBe(true);
    moveClock(toNextMinute + 60_000);
    expect(await second.isAllowed('ann')).toBe(true);
  }, 60_000);

  test('reports a user who appears and then expires', async () => {
    let online: string[] | undefined;
    second.watchRoom('lobby', (users) => (online = users));
    await waitUntil(() => online?.length === 0);
    await Promise.all([first.markOnline('lobby2', 'cy'), first.markOnline('lobby', 'ann')]);
    await waitUntil(() => online!.length > 0);
    expect(online).toEqual(['ann']);
    moveClock(28_000);
    await second.markOnline('lobby', 'bob');
    await waitUntil(() => !online!.includes('ann'));
    expect(online).toEqual(['bob']);
  }, 60_000);
});

it('each example of the guide "Expire keys" needs at most 15 lines, and no casts', () => {
  const blocks = parseCodeBlocks(readPage('docs/how-to/expire-keys.md'));
  const [start = [], ...parts] = blocks.map(({ text }) => text.split('\n').filter(Boolean));
  const examples = parts.slice(0, 3).map((lines) => [...start, ...lines]);
  expect(Math.max(...examples.map((lines) => lines.length))).toBeLessThanOrEqual(15);
  expect(examples.flat().filter((line) => /\b(as|any)\b|!\./.test(line))).toEqual([]);
});
