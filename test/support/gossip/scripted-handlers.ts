import { inspect } from 'node:util';
import { RpcError } from 'maelstate';
import {
  defineReplicated,
  growingSet,
  lastWriterWins,
  type ReplicatedValue,
  request,
  Type,
} from 'maelstate/gossip';

/*
 * Gossip services whose handlers do what each request says. The names of mistakes start with `!`.
 */

class Point {
  x = 1;
}
const reused = { id: 0, items: [] };

/** What a handler stores. */
export const payloads: Record<string, (id: number) => unknown> = {
  object: (id) => ({ id, items: [2, 1] }),
  text: (id) => `é${id}`,
  null: () => null,
  empty: () => ({}),
  reused: (id) => Object.assign(reused, { id }),
  optional: (id) => ({ id, note: undefined, items: [undefined, -0] }),
  bare: (id) => Object.assign(Object.create(null), { id }),
  proto: (id) => ({ ['__proto__']: { id } }),
  getter(id) {
    let next = id;
    return Object.defineProperty({}, 'id', { enumerable: true, get: () => next++ });
  },
  '!Set': (id) => new Set([id]),
  '!Map': (id) => ({ byId: new Map([[id, 1]]) }),
  '!Date': (id) => [{ at: new Date(id) }],
  '!instance': () => new Point(),
  '!bytes': () => new Uint8Array(2),
  '!NaN': () => ({ ratio: NaN }),
  '!Infinity': () => Infinity,
  '!bigint': (id) => [BigInt(id)],
  '!function': () => ({ toJSON: () => 1 }),
  '!symbol': () => [Symbol('a')],
  '!cycle'() {
    const list: unknown[] = [];
    list.push({ list });
    return list;
  },
};

/** What a handler does to its value, and to the stored object `{ items: [2, 1] }`. */
export const edits: Record<string, (value: any, stored: any) => unknown> = {
  none() {},
  copy: (_, stored) => structuredClone(stored).items.push(3),
  '!assign': (value) => (value.extra = 1),
  '!define': (value) => Object.defineProperty(value, 'extra', { value: 1, enumerable: true }),
  '!add': (_, stored) => (stored.extra = 1),
  '!delete': (_, stored) => delete stored.items,
  '!index': (_, stored) => (stored.items[0] += 1),
  '!push': (_, stored) => stored.items.push(3),
  // oxlint-disable-next-line no-array-sort -- this is the mistake
  '!sort': (_, stored) => stored.items.sort(),
};

/** How a handler ends. */
export const endings: Record<string, (change: unknown) => unknown> = {
  change: (change) => ({ change, reply: {} }),
  noReply: (change) => ({ change }),
  noChange: () => ({ change: undefined, reply: {} }),
  '!promise': async (change) => ({ change, reply: {} }),
  '!rejection': () => Promise.reject(new Error('late')),
  // oxlint-disable-next-line no-thenable -- this is the mistake
  '!thenable': (change) => ({ then: (resolve: any) => resolve({ change, reply: {} }) }),
  *'!generator'(change) {
    yield { change, reply: {} };
  },
  '!lateChange': (change) => ({ change: Promise.resolve(change), reply: {} }),
  '!lateReply': (change) => ({ change, reply: Promise.reject(new Error('late')) }),
  '!textReply': (change) => ({ change, reply: 'ok' }),
  '!misspelled': (changes) => ({ changes, reply: {} }),
  '!Map': (change) => ({ change: new Map([['a', change]]), reply: {} }),
  '!undefined': () => undefined,
  '!true': () => true,
  '!Error': () => new Error('returned'),
  '!RpcError': () => new RpcError('abort', 'returned'),
  '!throw'() {
    throw new Error('thrown');
  },
  '!throwNull'() {
    throw null;
  },
};

/** Unlike JSON, this shows `undefined`, `-0`, and classes. */
export const show = (value: unknown) => inspect(value, { depth: null, sorted: true });

const Name = Type.String();
const Script = { id: Type.Integer(), key: Name, payload: Name, edit: Name, ending: Name };

/**
 * @param list Lists a value's contents, among them the stored object.
 * @param toChange Returns the change that stores a payload.
 */
export function defineScripted(
  value: ReplicatedValue<any, any>,
  list: (current: any) => [key: string, value: any][],
  toChange: (key: string, payload: unknown) => unknown,
) {
  const run = (current: any, { id, key, payload, edit, ending }: any): any => {
    edits[edit]!(current, list(current).find(([, item]) => item?.isStored)![1]);
    return endings[ending]!(toChange(key, payloads[payload]!(id)));
  };
  return defineReplicated({
    name: 'scripted',
    requests: {
      setUp: request(),
      write: request(Script),
      read: request(Script),
      show: request({}, { lines: Type.Array(Name) }),
    },
    isRead: ({ type }) => type === 'read' || type === 'show',
    value,
    answer: {
      setUp: () => ({ change: toChange('stored', { isStored: true, items: [2, 1] }), reply: {} }),
      write: run,
      read: run,
      show: (current) => ({ reply: { lines: list(current).map(show).toSorted() } }),
    },
  });
}

export const defineMap = (value: ReplicatedValue<any, any> = lastWriterWins()) =>
  defineScripted(value, Object.entries, (key, payload) => ({ [key]: payload }));

export const defineSet = () =>
  defineScripted(
    growingSet,
    (set) => set.toJSON().map((element: unknown) => ['', element]),
    (_, payload) => payload,
  );
