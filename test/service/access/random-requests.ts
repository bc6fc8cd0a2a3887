import { actorProtocol } from '../../../src/actors/requests/actor-requests.ts';
import { pack } from '../../../src/actors/values/serialization.ts';
import fc from '../../support/fast-check.ts';
import { CLIENT_HEADERS, type HttpCall } from './shop.ts';

const actorMembers = { _parent: null, sessionId: 's', id: 1n, send: 'send' };
const NUMBER_PREFIX = '\uE000number:';

/** JSON that resembles the service's own encodings and objects. */
const jsonItem = fc.oneof(
  fc.jsonValue({ maxDepth: 2 }),
  fc.constantFrom<unknown>(
    { machine: { __xstatenode: true }, value: 'missing', historyValue: {} },
    { machine: 'order', id: 'bob:1' },
    { type: 'xstate.error.actor.x', error: 'Cookie: (hidden)' },
    { [`${NUMBER_PREFIX}1`]: `"${NUMBER_PREFIX}2` },
    '\u007Fu',
    '\0\uD800',
  ),
);

const packedItem = fc.oneof(
  jsonItem,
  fc.anything({ maxDepth: 2, withBigInt: true, withDate: true, withMap: true, withSet: true }),
  fc.constantFrom<unknown>(
    Object.assign([], actorMembers),
    Object.assign(new Error('item'), actorMembers),
    { type: 1n },
    { type: Object.create(null) },
    `${NUMBER_PREFIX}1-`,
  ),
);

const eventType = fc.oneof(
  { weight: 4, arbitrary: fc.constantFrom('add', 'note.a', 'forward', 'remind') },
  { weight: 4, arbitrary: fc.constantFrom('checkout', 'cancel') },
  { weight: 2, arbitrary: fc.constantFrom('paymentConfirmed', 'maelstate') },
  { weight: 1, arbitrary: fc.constantFrom('maelstate.undelivered', 'xstate.stop', '*', ['add']) },
);

const createEvent = (item: fc.Arbitrary<unknown>) =>
  fc.record({ type: eventType, item }, { noNullPrototype: true });

/** Each field is present in one of `n` requests. */
const oneIn = <T>(n: number, value: fc.Arbitrary<T>) =>
  fc.oneof({ weight: n - 1, arbitrary: fc.constant(undefined) }, value);

const id = fc.oneof(
  { weight: 6, arbitrary: fc.constantFrom('ann:1', 'ann:2') },
  fc.constant('bob:1'),
);
const version = fc.constantFrom(0, 1, 2 ** 50);

/** Every field of the protocol, and fields that only the service's internal messages have. */
const fields = fc.record({
  id,
  event: createEvent(jsonItem),
  packed: oneIn(
    2,
    createEvent(packedItem).map((event) => pack(event)),
  ),
  input: oneIn(4, createEvent(jsonItem)),
  key: oneIn(3, fc.constantFrom('a', 'b', 'c')),
  repeated_after_ms: oneIn(5, fc.constant(1)),
  onlyIfThere: oneIn(10, fc.boolean()),
  since: oneIn(2, fc.oneof(version, fc.array(fc.tuple(id, version), { maxLength: 3 }))),
  state: oneIn(4, fc.constantFrom<unknown>('cart', '{"cart":{}}', { missing: 1 })),
  as: oneIn(2, fc.constant('test')),
  at: oneIn(2, fc.constant(pack({ value: 'paid', context: { items: [], checkouts: 0 } }))),
  hasJournal: oneIn(8, fc.constant(true)),
  passedOn: oneIn(12, fc.constant({ token: 1, id: '' })),
  hops: oneIn(3, fc.constant(10_000)),
  delivery: oneIn(4, fc.constantFrom<unknown>('key', { hops: 10_000 })),
  in_reply_to: oneIn(10, fc.constant(1)),
  msg_id: oneIn(10, fc.constant(1)),
  from: fc.constant({ machine: 'order', id: 'bob:1', sessionId: 's' }),
  stream: fc.constant('stream'),
  number: fc.integer({ min: 1, max: 1000 }),
});

const requestType = fc.oneof(
  { weight: 6, arbitrary: fc.constant('send') },
  { weight: 4, arbitrary: fc.constantFrom('start', 'start', 'start', 'end') },
  {
    weight: 3,
    arbitrary: fc.constantFrom(...Object.keys(actorProtocol.specs), 'keep', 'members.add'),
  },
);

const protocolCall = fc
  .tuple(requestType, fields)
  .map(([type, body]) => ({ method: 'POST', route: `/${type}`, body, headers: CLIENT_HEADERS }));

const routeCall = fc.oneof(
  fc.record({
    method: fc.constantFrom('POST', 'POST', 'PUT', 'DELETE'),
    route: id.map((actorId) => `/order/${actorId}`),
    body: createEvent(jsonItem),
    headers: fc.constant(CLIENT_HEADERS),
  }),
  fc.record({
    method: fc.constant('GET'),
    route: fc.oneof(
      fc
        .tuple(id, fc.constantFrom('', '/history', '/history?as=test&id=bob:1'))
        .map(([actorId, suffix]) => `/${actorId}${suffix}`),
      fc.constantFrom('/order?with=context', '/backup'),
    ),
  }),
);

/** A request that the user `ann` might send. */
export const randomCall: fc.Arbitrary<HttpCall> = fc.oneof(
  { weight: 4, arbitrary: protocolCall },
  routeCall,
);
