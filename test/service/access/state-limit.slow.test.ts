import { randomUUID } from 'node:crypto';
import { setTimeout as delay } from 'node:timers/promises';
import { expect, test } from '@jest/globals';
import { serve } from 'maelstate/service';
import fc from '../../support/fast-check.ts';
import { runs } from '../../support/runs.ts';
import { createCaller, order, post } from './shop.ts';

const LONG_TEXT = 'x'.repeat(20_000);

/** One of the given strings, which is sometimes made long. */
const text = (...texts: string[]) =>
  fc
    .tuple(fc.constantFrom(...texts), fc.constantFrom('', '', LONG_TEXT))
    .map((parts) => parts.join(''));

const event = fc.record({
  type: fc.oneof(fc.constantFrom('add', 'forward', 'remind', 'checkout', 'cancel'), text('note.a')),
  item: fc.oneof(text('item'), fc.record({ type: text('note'), text: text('text') })),
});

const call = fc.tuple(
  fc.constantFrom('send', 'send', 'send', 'start', 'retry'),
  fc.record(
    {
      id: text('ann', 'ann', 'missing'),
      event,
      input: text('input'),
      key: fc.uuid(),
      repeated_after_ms: fc.constant(1),
    },
    { requiredKeys: ['id', 'event'] },
  ),
);

test("at the state limit, no user's request adds much to a backup", async () => {
  const service = await serve(order, { path: '/api', maxState: 1, log: () => {} });
  try {
    const operator = createCaller(service, '/api');
    const ann = createCaller(service, '/api', (id) => id !== undefined);
    for (const id of ['ann', `ann${LONG_TEXT}`]) await service.start(id);
    await service.send('large', { type: 'add', item: 'y'.repeat(1_100_000) });
    for (let id = 0; (await operator(post('start', { id: `${id}` }))).status === 200; id++)
      await delay(50);

    const { seed = Date.now() } = fc.readConfigureGlobal();
    const statuses = new Set<number>();
    const getSize = async () => (await operator({ method: 'GET', route: '/backup' })).text.length;
    let size = await getSize();
    expect(size).toBeGreaterThan(1_100_000);
    for (const [type, body] of fc.sample(call, { numRuns: runs(500, 3000), seed })) {
      const headers = { 'maelstate-client': randomUUID(), 'maelstate-request': '1' };
      statuses.add((await ann({ ...post(type, body), headers })).status);
      const growth = (await getSize()) - size;
      size += growth;
      // An outbox is stored under the ID of its actor.
      const sendsEvent = ['checkout', 'forward'].includes(body.event.type);
      const maxGrowth = LONG_TEXT.length / 4 + (sendsEvent ? body.id.length : 0);
      const request = `${type} ${JSON.stringify(body).replaceAll(LONG_TEXT, '…')}`;
      expect([seed, request, growth > maxGrowth]).toEqual([seed, request, false]);
    }
    expect([...statuses]).toEqual(expect.arrayContaining([200, 409]));
  } finally {
    await service.close();
  }
}, 600_000);
