import { afterEach, beforeEach, expect, it } from '@jest/globals';
import { counter, defineReplicated, growingSet, lastWriterWins, request } from 'maelstate/gossip';
import { serve } from 'maelstate/service';
import { processMemory } from '../../../src/service/replica/process-memory.ts';
import { defineMap } from '../../support/gossip/map-cluster.ts';

/** A single node may use two thirds of this memory. */
const MEMORY_BYTES = 3e6;
/** A value of this length takes a hundredth of that limit. */
const PERCENT_TEXT = 'x'.repeat(9690);

const { limit } = processMemory;
const opened: { close(): Promise<void> }[] = [];
let lines: string[] = [];
beforeEach(() => void ([processMemory.limit, lines] = [MEMORY_BYTES, []]));
afterEach(async () => {
  processMemory.limit = limit;
  await Promise.all(opened.splice(0).map((service) => service.close()));
});

async function start(node: object = defineMap(lastWriterWins())): Promise<any> {
  const log = (text: string) => void (text.includes('memory limit') && lines.push(text));
  opened.push(await serve(node as ReturnType<typeof defineMap>, { log }));
  return opened.at(-1);
}

let lastKey = 1000;

/** Adds keys to the services in turn, and returns how many they accept before the first rejection. */
async function fill(services: any[], maxCount = 1000): Promise<number> {
  for (let count = 0; count < maxCount; count++) {
    const change = { [++lastKey]: PERCENT_TEXT };
    const { code } = await services[count % services.length].put({ change }).catch(Object);
    if (code === undefined) continue;
    expect(code).toBe(14);
    return count;
  }
  return maxCount;
}

async function getStatus(service: any) {
  return (await (await service.fetch(new Request('http://localhost/status'), () => true)).json())
    .gossip;
}

it.each([1, 2, 4])(
  '%d maps in one process together hold 100 percent of the limit',
  async (count) => {
    const maps = await Promise.all(Array.from({ length: count }, () => start()));
    expect(await fill(maps)).toBe(100);
    for (const map of maps) {
      expect(await fill([map])).toBe(0);
      const { logBytes, logLimitBytes } = await getStatus(map);
      expect(logBytes / logLimitBytes).toBeCloseTo(1, 1);
    }
    expect(lines.at(-1)).toMatch(
      count > 1 ? /has reached .* its process share/ : /has reached .* MB, so/,
    );
  },
);

it('a set and an expiring map share the limit with a map', async () => {
  const [set, expiring] = [growingSet, lastWriterWins({ ttlMs: 1e6 })].map(defineMap);
  await fill([await start(set)], 20);
  await fill([await start(expiring)], 20);
  expect(await fill([await start()])).toBe(31);
});

it('a large map next to small ones has the whole limit, even if they are busy', async () => {
  const small = [await start(), await start(), await start()];
  for (let count = 0; count < 20; count++)
    for (const map of small) await map.put({ change: { busy: PERCENT_TEXT.slice(5000) } });
  expect(await fill([await start()])).toBe(100);
});

it('a map that has had overwrites holds as much next to many idle services as alone', async () => {
  const counts: number[] = [];
  for (const idleCount of [0, 15]) {
    for (let count = 0; count < idleCount; count++) await start();
    const map = await start();
    for (let count = 0; count < 22; count++) await map.put({ change: { busy: PERCENT_TEXT } });
    counts.push(await fill([map]));
    await map.close();
  }
  expect(counts[1]).toBe(counts[0]);
});

it('a closed service returns its room, and a counter needs none', async () => {
  const [first, second] = [await start(), await start()];
  const answer = { add: () => ({ change: 1, reply: {} }) };
  const hits = await start(
    defineReplicated({ requests: { add: request() }, value: counter, answer }),
  );
  expect([await fill([first]), await fill([second]), await hits.add()]).toEqual([100, 1, {}]);
  await first.close();
  expect(await fill([second])).toBe(99);
});

it.each([1, 4])('a small map accepts every small change next to %d full ones', async (count) => {
  const flags = await start();
  await flags.put({ change: { signups: 'open' } });
  await fill(await Promise.all(Array.from({ length: count }, () => start())));
  await flags.put({ change: { signups: 'closed', theme: 'dark' } });
  await flags.put({ change: {}, deleted: ['theme'] });
  expect(await flags.get()).toEqual({ map: { signups: 'closed' } });
  const { logBytes, logLimitBytes } = await getStatus(flags);
  expect(logBytes).toBeLessThan(logLimitBytes);
});

it.each([
  ['a map', lastWriterWins(), 100],
  ['an expiring map', lastWriterWins({ ttlMs: 1e6 }), 50],
  ['a set', growingSet, 66],
])(
  '%s rejects one change that would take it far above the limit',
  async (_name, value, fitting) => {
    const service = await start(defineMap(value));
    const put = (count: number, prefix: string) => {
      const keys = Array.from({ length: count }, (_, key) => [prefix + key, PERCENT_TEXT]);
      return service.put({ change: Object.fromEntries(keys) });
    };
    await expect(put(1.5 * fitting, 'a')).rejects.toThrow('would take the log far above');
    await put(0.8 * fitting, 'a');
    await expect(put(0.8 * fitting, 'b')).rejects.toMatchObject({ code: 14 });
    expect(await fill([service], 1)).toBe(1);
  },
);

it('a map alerts once while another service keeps making room for one more key', async () => {
  const [map, other] = [await start(), await start()];
  await other.put({
    change: Object.fromEntries(Array.from({ length: 50 }, (_, key) => [key, PERCENT_TEXT])),
  });
  await fill([map]);
  for (let key = 0; key < 10; key += 2) {
    await other.put({ change: {}, deleted: [`${key}`, `${key + 1}`] });
    expect(await fill([map])).toBeGreaterThan(0);
  }
  expect(lines.filter((line) => line.includes('has reached')).length).toBeLessThanOrEqual(2);
});
