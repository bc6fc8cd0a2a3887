import { expect, jest, test } from '@jest/globals';
import { serve } from 'maelstate/service';
import { createMachine } from 'xstate';
import { ServiceClient } from '../../src/service/client/service-client.ts';
import { createLocalTransport } from '../../src/service/raft/local-client.ts';
import { formatRejection, generateKey, getKeyTime } from '../../src/service/common/unique-id.ts';
import { LocalRequests } from '../../src/service/common/local-requests.ts';
import type { RunningService } from '../../src/service/lifecycle/run-lifecycle.ts';
import { RpcError } from '../../src/node/api/rpc-error.ts';
import { errorCodes, type ErrorName } from '../../src/node/wire/error-codes.ts';
import type { Body } from '../../src/node/wire/message.ts';
import { ActorRequestHandler } from '../../src/actors/backend/actor-request-handler.ts';
import { ServiceRegistry } from '../../src/actors/messaging/service-registry.ts';
import type { ServiceSettings } from '../../src/actors/backend/owner-session.ts';

/** An error, or the rejection of a key by an owner whose clock is this far ahead. */
type Reason = ErrorName | number;

/**
 * Returns the error code that a client gets if the owner responds to successive attempts with these
 * errors, and then repeats the last one.
 *
 * @param keys receives the idempotency key of each attempt
 */
async function forward(reasons: Reason[], fields = {}, keys: unknown[] = []): Promise<unknown> {
  const machine = createMachine({ id: 'order', on: { pay: { actions: () => {} } } });
  const settings = {
    name: 'order',
    machine,
    module: {},
    registry: new ServiceRegistry(),
  } as ServiceSettings;
  const handler = new ActorRequestHandler(settings, {
    log: () => {},
    now: () => 0,
    isPeer: () => false,
    forward: async (_node, { key, repeated_after_ms: ageMs }) => {
      const reason = reasons[keys.push(key) - 1] ?? reasons.at(-1);
      if (typeof reason === 'number') {
        const code = ageMs === undefined ? errorCodes.abort : errorCodes.timeout;
        const details = { rejected_key: key, now: Date.now() + reason };
        return { type: 'error', code, text: '', details };
      }
      return { type: 'error', code: errorCodes[reason as ErrorName], text: '' };
    },
  });
  handler.setOwner({ node: 'n1', token: 1 });
  const request = { type: 'send', id: '1', event: { type: 'pay' }, ...fields };
  const response = await handler.handle('c1', request);
  handler.stop();
  return response['code'];
}

test.each<[ErrorName, ErrorName]>([
  ['malformed-request', 'timeout'],
  ['not-supported', 'timeout'],
  ['key-does-not-exist', 'timeout'],
  ['abort', 'abort'],
  ['key-already-exists', 'key-already-exists'],
])(
  'if a forwarded command times out and its retry gets %s, the client gets %s',
  async (later, expected) => {
    expect(await forward([later])).toBe(errorCodes[later]);
    expect(await forward(['timeout', 'temporarily-unavailable', later])).toBe(errorCodes[expected]);
  },
);

test.each<[Reason[], object, number, ErrorName]>([
  [[60_000, 'txn-conflict'], {}, 2, 'txn-conflict'],
  [[-60_000], {}, 4, 'abort'],
  [['timeout', 60_000, 'txn-conflict'], {}, 2, 'txn-conflict'],
  [['timeout', 0, 'txn-conflict'], {}, 1, 'timeout'],
  [['timeout', -60_000, 'txn-conflict'], {}, 1, 'timeout'],
  [['key-already-exists', 'abort'], {}, 1, 'key-already-exists'],
  [[60_000], { key: generateKey() }, 1, 'abort'],
  [[60_000, 'abort'], { key: generateKey(), repeated_after_ms: 1 }, 1, 'timeout'],
])(
  'a node replaces only its own rejected key, and only if no attempt can apply: %j',
  async (reasons, fields, count, expected) => {
    const keys: unknown[] = [];
    expect(await forward(reasons, fields, keys)).toBe(errorCodes[expected]);
    expect(new Set(keys).size).toBe(count);
  },
);

test("the rejection of a key's time has the key and the service's time in its details", async () => {
  const boxes = await serve(createMachine({ id: 'box', on: { put: {} } }), { log: () => {} });
  const startedAt = Date.now();
  const key = generateKey(startedAt - 60_000);
  const body = JSON.stringify({ id: '1', event: { type: 'put' }, key });
  const request = new Request('http://localhost/send', { method: 'POST', body });
  const { details }: any = await (await boxes.fetch(request, () => true)).json();
  await boxes.close();
  expect(details.rejected_key).toBe(key);
  expect(details.now).toBeGreaterThan(startedAt - 10_000);
});

test('a client learns the time of the last release from the text of one rejection', async () => {
  const keys: string[] = [];
  const call = async ({ key }: Body) => {
    const now = Date.now() - 60_000;
    keys.push(key as string);
    if (Math.abs(getKeyTime(key as string) - now) < 10_000) return {};
    throw new RpcError('abort', formatRejection(key, now));
  };
  const client = new ServiceClient({ call, engine: async () => 0, close: async () => {} }, {});
  for (const id of ['a', 'b']) await client.ask({ type: 'end', id, key: generateKey() }, true);
  expect(keys).toHaveLength(3);
});

test('a client whose clocks are frozen keeps its key after a retry is refused', async () => {
  const now = Date.now();
  const clocks = [Date, performance].map((clock) => jest.spyOn(clock, 'now').mockReturnValue(now));
  const keys: unknown[] = [];
  await forward(['timeout', 60_000], {}, keys);
  for (const clock of clocks) clock.mockRestore();
  expect(keys).toEqual([keys[0], keys[0]]);
});

test('a retry without a key is not forwarded, because nothing identifies its earlier attempt', async () => {
  expect(await forward(['abort'], { repeated_after_ms: 700 })).toBe(errorCodes.timeout);
  expect(await forward(['abort'], { repeated_after_ms: 700, key: 'k' })).toBe(errorCodes.abort);
});

test('the owner drops a forwarded attempt that arrives after its retry', async () => {
  const machine = createMachine({ id: 'order', on: { pay: { actions: () => {} } } });
  const settings = {
    name: 'order',
    machine,
    module: {},
    registry: new ServiceRegistry(),
  } as ServiceSettings;
  let delayed: Body | undefined;
  const backend = {
    log: () => {},
    now: () => 0,
    isPeer: (source: string) => source === 'n0',
    async forward(_node: string, body: Body): Promise<Body> {
      if (delayed) return owner.handle('n0', body);
      delayed = body;
      return { type: 'error', code: errorCodes.timeout, text: '' };
    },
  };
  const owner = new ActorRequestHandler(settings, backend);
  const follower = new ActorRequestHandler(settings, backend);
  const session = owner.startActors({ now: () => 0, source: {} } as never, 1, async () => {});
  let servedCount = 0;
  session.serve = async () => ({ count: ++servedCount });
  follower.setOwner({ node: 'n1', token: 1 });
  await follower.handle('c1', { type: 'send', id: '1', event: { type: 'pay' } });
  await owner.handle('n0', delayed as Body);
  for (const handler of [owner, follower]) handler.stop();
  expect(servedCount).toBe(1);
});

test('an in-process call is indefinite if its forwarded attempt can arrive after a rejection', async () => {
  const machine = createMachine({ id: 'order', on: { pay: { actions: () => {} } } });
  const settings = { name: 'order', machine, module: {}, registry: new ServiceRegistry() };
  let attempts = 0;
  const follower = new ActorRequestHandler(settings as ServiceSettings, {
    log: () => {},
    now: () => 0,
    isPeer: () => false,
    forward: async () =>
      ++attempts === 1
        ? new Promise(() => {})
        : { type: 'error', code: errorCodes.abort, text: '' },
  });
  follower.setOwner({ node: 'n1', token: 1 });
  const replies: Body[] = [];
  const requests = new LocalRequests('n0', ({ src, body }, onReply) => {
    void follower.handle(src, body).then((reply) => (replies.push(reply), onReply?.(reply)));
  });
  requests.open();
  const service = { nodeAccess: { requests }, ended: new Promise(() => {}) } as RunningService;
  const client = new ServiceClient(createLocalTransport(service), { timeoutMs: 20 });
  const pay = () => client.ask({ type: 'send', id: '1', key: 'k', event: { type: 'pay' } }, true);
  await expect(pay()).rejects.toMatchObject({ code: 0, cause: { code: errorCodes.abort } });
  await expect(pay()).rejects.toMatchObject({ code: errorCodes.abort, isDefinite: true });
  // HTTP clients get this field too, so its name must not change.
  expect(replies.map((reply) => reply['mayReorder'])).toEqual([true, undefined]);
  follower.stop();
});
