import { afterAll, beforeAll, expect, test } from '@jest/globals';
import { sharedMap } from 'maelstate/gossip';
import { serve } from 'maelstate/service';
import { describeOnNats, NatsServer } from '../../support/nats/nats-server.ts';
import { waitUntil } from '../../support/wait-until.ts';

const KEYS = ['a', 'b', 'c', 'd'] as const;
const countSockets = () =>
  process.getActiveResourcesInfo().filter((name) => name === 'TCPSocketWrap').length;

describeOnNats('the gossip services of one serve() call', () => {
  let server: NatsServer;
  beforeAll(async () => (server = await NatsServer.start()));
  afterAll(() => server.stop());

  const join = (cluster: string, lines: string[] = []): Promise<any> =>
    serve(Object.fromEntries(KEYS.map((key) => [key, sharedMap()])), {
      nats: server.url,
      cluster,
      nodes: 'auto',
      log: (text) => lines.push(text),
    });

  test('share a connection until the last one closes, and log each event once', async () => {
    const lines: string[] = [];
    const count = (pattern: RegExp) => lines.filter((line) => pattern.test(line)).length;
    const before = countSockets();
    const first = await join('once', lines);
    await waitUntil(() => countSockets() <= before + 1, 'one socket is left');
    const second = await join('once');
    await server.kill();
    await server.restart();
    await first.a.close();
    await first.b.set('key', 1);
    await waitUntil(() => second.b.get('key'), 'the write arrives');
    await second.close();
    await waitUntil(() => count(/ left$/) > 0, 'the departure is logged');
    await first.close();
    expect([/ joined$/, /^Disconnected/, /^Reconnected/, / left$/].map(count)).toEqual([
      1, 1, 1, 1,
    ]);
    await waitUntil(() => countSockets() <= before, 'no socket is left');
  });

  test("show a peer's writes in their order", async () => {
    const [writer, reader] = [await join('order'), await join('order')];
    const writes = Array.from({ length: 300 }, (_, index) => KEYS[((index * index) % 7) % 4]!);
    const missing: number[] = [];
    const watching = (async () => {
      for await (const { key } of reader[writes.at(-1)!].watch()) {
        const previous = Number(key) - 1;
        if (previous >= 0 && !(await reader[writes[previous]!].get(`${previous}`)))
          missing.push(previous);
        if (previous === writes.length - 2) return;
      }
    })();
    for (const [index, key] of writes.entries()) await writer[key].set(`${index}`, true);
    await watching;
    await Promise.all([writer.close(), reader.close()]);
    expect(missing).toEqual([]);
  });
});
