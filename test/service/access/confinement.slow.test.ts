import { mkdtempSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { expect, test } from '@jest/globals';
import { type Authorize, serve } from 'maelstate/service';
import { type AnyEventObject, initialTransition, transition } from 'xstate';
import { waitUntil } from '../../support/wait-until.ts';
import fc from '../../support/fast-check.ts';
import { describeOnPostgres } from '../../support/postgres/describe-on-postgres.ts';
import { usePostgres } from '../../support/postgres/postgres-fixture.ts';
import { runs } from '../../support/runs.ts';
import { randomCall } from './random-requests.ts';
import { createCaller, ledger, order, post } from './shop.ts';

const SECRET = 'only for bob';
const ANNS_IDS = ['ann:1', 'ann:2'];
const options = { path: '/api', totalTimeoutMs: 30_000 };
const startShop = (dataDir?: string) =>
  serve({ order, ledger }, { ...options, ...(dataDir && { dataDir }), log: () => {} });
type Shop = Awaited<ReturnType<typeof startShop>>;

/** Ann may do anything with her orders, except confirm a payment or discard a charge. */
const allowAnn: Authorize = (id, { type, event }) =>
  id?.startsWith('ann:') && type !== 'drop' && event?.type !== 'paymentConfirmed';

interface OrderState {
  value: unknown;
  context: { items: unknown[]; checkouts: number };
}

const summarize = ({ value, context }: OrderState) =>
  `${value}, ${context.items.length} items, ${context.checkouts} checkouts`;

/** Returns the states that plain XState allows after a request that carries these events, if any. */
function listNextStates(before: OrderState | undefined, events: AnyEventObject[]): string[] {
  const [initial] = initialTransition(order);
  const snapshot = before ? order.resolveState(before as never) : initial;
  const next = events.flatMap((event) => {
    try {
      return [transition(order, snapshot, event)[0]];
    } catch {
      return [];
    }
  });
  return [snapshot, ...next].map(summarize);
}

/**
 * Sends Ann's random requests while Bob works, and checks the outcome of each. Ann and Bob use the
 * same client ID and request number.
 */
async function checkConfinement(shop: Shop, authorize = allowAnn, count = runs(300, 3000)) {
  const operator = createCaller(shop.order, '/api/order');
  const bob = createCaller(shop.order, '/api/order', (id) => id === 'bob:1');
  const read = async (id: string): Promise<OrderState | undefined> => {
    const { status, body } = await operator({ method: 'GET', route: `/${id}` });
    expect([200, 404]).toContain(status);
    return status === 200 ? body : undefined;
  };
  const { seed = Date.now() } = fc.readConfigureGlobal();
  const states = new Map<string, OrderState | undefined>();
  const polls: Promise<unknown>[] = [];
  const statuses = new Set<number>();
  let checkouts = 0;
  await shop.ledger.start('charges');
  await shop.order.send('bob:1', { type: 'add', item: SECRET });

  for (const [index, call] of fc.sample(randomCall, { numRuns: count, seed }).entries()) {
    // Many inputs matter only for an actor that doesn't exist yet.
    if (index % 5 === 0 && states.get('ann:2')) {
      while (!(await shop.order.end('ann:2')).isGone);
      states.delete('ann:2');
    }
    const allowedEvents: AnyEventObject[] = [];
    const ann = createCaller(shop.order, '/api/order', (id, request) => {
      const isAllowed = authorize(id, request);
      if (isAllowed && request.event) allowedEvents.push(request.event);
      return isAllowed;
    });
    const sendAsAnn = async () => {
      const { status, text } = await ann(call);
      statuses.add(status);
      expect(text).not.toContain(SECRET);
      // A request that calls itself a retry, but has no key, has an unknown outcome.
      expect(status).toBeLessThan(text.includes('that would identify it') ? 505 : 500);
    };
    try {
      const bobsType = index % 2 === 0 ? 'send' : 'get';
      const bobsResponse = bob(post(bobsType, { id: 'bob:1', event: { type: 'note.b' } }));
      const annsResponse = sendAsAnn();
      // Long polls stay open during the following requests.
      if (/^\/(watch|latest)$/.test(call.route)) polls.push(annsResponse.catch((error) => error));
      else await annsResponse;
      expect((await bobsResponse).body).toMatchObject({
        type: `${bobsType}_ok`,
        status: 'active',
        value: 'cart',
        context: { items: [SECRET] },
      });
      for (const id of ANNS_IDS) {
        const [before, after] = [states.get(id), await read(id)];
        states.set(id, after);
        if (!after) continue;
        expect(['cart', 'paying']).toContain(after.value);
        expect(listNextStates(before, allowedEvents)).toContain(summarize(after));
        checkouts += after.context.checkouts - (before?.context.checkouts ?? 0);
      }
    } catch (error) {
      const where = `Request ${index} of seed ${seed}: ${JSON.stringify(call)}`;
      throw new Error(`${where}\n${(error as Error).message}`, { cause: error });
    }
  }

  expect((await Promise.all(polls)).filter(Boolean)).toEqual([]);
  expect([...statuses]).toEqual(expect.arrayContaining([200, 400, 403]));
  expect(checkouts).toBeGreaterThan(0);
  await waitUntil(async () => (await shop.order.undelivered({ status: 'waiting' })).length === 0);
  const charges = await shop.ledger.get('charges');
  expect(charges.context.charges).toBe(checkouts);
  const { body } = await operator({ method: 'GET', route: '/order?with=context' });
  expect(body.actors.filter((actor: object) => !('context' in actor))).toEqual([]);
  expect(body.actors.at(-1)).toMatchObject({ id: 'bob:1', context: { items: [SECRET] } });
  return body.actors;
}

test("random requests stay within their user's actors and events on a data directory", async () => {
  const dataDir = mkdtempSync(join(tmpdir(), 'confinement-'));
  let shop = await startShop(dataDir);
  try {
    const actors = await checkConfinement(shop);
    await shop.close();
    shop = await startShop(dataDir);
    const operator = createCaller(shop.order, '/api/order');
    await shop.order.get('bob:1');
    const { body } = await operator({ method: 'GET', route: '/order?with=context' });
    expect(body.actors).toEqual(actors);
  } finally {
    await shop.close();
    rmSync(dataDir, { recursive: true });
  }
}, 600_000);

test('the random requests escape if access to an ID includes the inputs of peers and tests', async () => {
  const shop = await startShop();
  const withoutAudiences: Authorize = (id, request) =>
    allowAnn(id ?? (request.type === 'start' ? (request['id'] as string) : undefined), request);
  try {
    await expect(checkConfinement(shop, withoutAudiences, runs(300, 3000))).rejects.toThrow(
      /"at":.*"paid"/s,
    );
  } finally {
    await shop.close();
  }
});

describeOnPostgres('on PostgreSQL', () => {
  const postgres = usePostgres();

  test.each([
    ['the owner', 0],
    ['a standby', 1],
  ])(
    "random requests to %s stay within their user's actors and events",
    async (_, index) => {
      const shops: Shop[] = [];
      while (shops.length <= index) shops.push(await postgres.start({ order, ledger }, options));
      await checkConfinement(shops[index] as Shop, allowAnn, runs(100, 500));
      expect(postgres.logs.filter((line) => line.includes('no longer owns'))).toEqual([]);
    },
    600_000,
  );
});
