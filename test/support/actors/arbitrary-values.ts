import { assign, fromPromise, setup } from 'xstate';
import { findDifference } from './find-difference.ts';

export class HttpError extends Error {
  status = 502;
}
export class ThrottledError extends HttpError {
  override name = 'Throttled';
}
class Row {
  id = 1;
}
class LocalDate extends Date {}

export interface Generated {
  value: unknown;
  /** Whether the value has a part that cannot be stored, so it must be rejected. */
  isUnstorable: boolean;
  /** Whether the value expands beyond the limit for events. It can still be stored. */
  isHuge: boolean;
}

/**
 * Generates the same value for the same seed in every process.
 *
 * @param hasCallbacks whether errors get a function property, which is omitted when they are stored
 */
export function generate(seed: number, hasCallbacks = true): Generated {
  let state = Math.imul(seed, 2_654_435_761) >>> 0;
  const below = (limit: number) => {
    state = (Math.imul(state, 1_664_525) + 1_013_904_223) >>> 0;
    return Math.floor((state / 2 ** 32) * limit);
  };
  const pick = <T>(choices: readonly T[]) => choices[below(choices.length)] as T;
  const flags = { isUnstorable: false, isHuge: false };
  let containers: object[] = [];
  const nest = (levels: number, wrap: (inner: unknown) => unknown) =>
    Array.from({ length: levels }).reduce(wrap, 'core');

  const leaves = [
    () => pick([undefined, null, true, -0, NaN, 7, 12n, '', 'tea', '\u007Fu']),
    () => pick([undefined, null, true, -0, NaN, 7, 12n, '', 'tea', '\u007Fu']),
    () =>
      pick([new Date(5), Buffer.from('tea'), new Uint16Array(2), new URL('http://shop.example')]),
    () => Object.assign(/a/g, { lastIndex: below(2) }),
    () => pick([{ _parent: 1, sessionId: 'a' }, { machine: 'a', value: 'b' }, [{ a: undefined }]]),
    () => new DOMException('too late', 'TimeoutError'),
    () => nest(100, (inner) => ({ inner })),
    () => pick(containers), // A shared or cyclic reference.
    () => pick(containers),
  ];
  const unstorable = [
    () =>
      pick([() => {}, Symbol('tea'), new Row(), new LocalDate(0), new Response(), new WeakMap()]),
    () => Object.assign(new Map(), { note: 1 }),
    () => Object.defineProperty({}, 'now', { get: Date.now, enumerable: true }),
    () => nest(pick([1001, 50_000]), (inner) => [inner]),
  ];
  const huge = [
    () => Array(20_000).fill('z'.repeat(100_000)),
    () => Object.assign([], { [pick([20_000_000, 4_000_000_000])]: 1 }),
    () => nest(60, (inner) => [inner, inner]),
  ];
  const errors = [
    () => new Error('failed'),
    () => new TypeError('failed', { cause: new ThrottledError('slow down') }),
    () => new HttpError('bad gateway'),
    () => new AggregateError([new RangeError('first'), new ThrottledError()], 'all failed'),
  ];

  const create = (depth: number, isInError: boolean): unknown => {
    const roll = below(depth === 0 ? 35 : 100);
    if (roll < 2 && !isInError) return ((flags.isUnstorable = true), pick(unstorable)());
    if (roll === 2) return ((flags.isHuge = true), pick(huge)());
    if (roll < 35) return pick(leaves)();
    const isError = roll >= 80;
    const container: any = isError
      ? pick(errors)()
      : pick([{}, {}, [], [], new Map(), new Set(), Object.create(null)]);
    if (isError && hasCallbacks) container.retry = () => {};
    containers.push(container);
    // Errors aren't copied, so a reference from an error to the data around it isn't preserved.
    const outer = containers;
    if (isError && !isInError) containers = [container];
    for (const key of ['a', 'cause', pick(['first name', '3', 'constructor'])].slice(below(3))) {
      const member = create(depth - 1, isInError || isError);
      if (container instanceof Map) container.set(key, member);
      else if (container instanceof Set) container.add(member);
      else if (Array.isArray(container) && key !== '3') container.push(member);
      else container[Array.isArray(container) ? pick(['9', 'note']) : key] = member;
    }
    containers = outer;
    return container;
  };
  return { value: create(4, false), ...flags };
}

const store = (key: 'value' | 'output' | 'error') =>
  assign({ value: ({ event }: { event: any }) => event[key] });

/** A machine that stores generated values, and compares them with the originals on request. */
export default setup({
  types: {
    context: {} as { value: unknown; difference?: string },
    events: {} as {
      type: 'put' | 'resolve' | 'reject' | 'use' | 'compare';
      seed: number;
      value?: unknown;
    },
  },
  actors: {
    call: fromPromise(async ({ input }: { input: { type: string; seed: number } }) => {
      const { value } = generate(input.seed);
      if (input.type === 'reject') throw value;
      return value;
    }),
  },
}).createMachine({
  id: 'values',
  context: { value: undefined },
  initial: 'idle',
  on: {
    compare: {
      actions: assign({
        difference: ({ context, event }) =>
          findDifference(generate(event.seed, false).value, context.value) ?? 'none',
      }),
    },
  },
  states: {
    idle: {
      on: {
        put: { target: 'stored', actions: store('value') as never },
        resolve: 'storing',
        reject: 'storing',
        use: 'using',
      },
    },
    storing: {
      invoke: {
        src: 'call',
        input: ({ event }) => event,
        onDone: { target: 'stored', actions: store('output') as never },
        onError: { target: 'caught', actions: store('error') as never },
      },
    },
    /** Passes the result to a custom action without storing it. */
    using: {
      invoke: {
        src: 'call',
        input: ({ event }) => event,
        onDone: { target: 'used', actions: () => {} },
        onError: 'caught',
      },
    },
    stored: { tags: 'settled' },
    caught: { tags: 'settled' },
    used: { tags: 'settled' },
  },
});
