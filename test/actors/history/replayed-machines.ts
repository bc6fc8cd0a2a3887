import { setTimeout as sleep } from 'node:timers/promises';
import {
  type AnyStateMachine,
  assign,
  createMachine,
  fromCallback,
  fromPromise,
  setup,
  spawnChild,
} from 'xstate';

/** The names of the promises, callbacks, and actions that have run in this process. */
export const calls: string[] = [];

/** Creates a promise that resolves to its input. If the input is a number, that is also its duration. */
const createCharge = () =>
  fromPromise<unknown, any>(async ({ input }) => {
    calls.push('promise');
    await new Promise((resolve) => setTimeout(resolve, Number(input) || 0));
    if (input === 'decline') throw new Error('declined');
    return input;
  });

const store = assign({ results: ({ context, event }) => [...context['results'], event['output']] });

const createOrder = (paying: object, actors = {}, states = {}): AnyStateMachine =>
  setup({ actors }).createMachine({
    id: 'order',
    context: { results: [] },
    initial: 'open',
    states: { open: { on: { pay: 'paying' } }, paying, paid: {}, ...states },
  } as never) as never;

const invoke = (src: unknown, input: unknown = 'receipt') => ({
  invoke: { src, input, onDone: { target: 'paid', actions: store } },
});

const createChild = (src: unknown, actors = {}) =>
  setup({ actors }).createMachine({
    initial: 'charging',
    states: { charging: { invoke: { src, onDone: 'done' } }, done: { type: 'final' } },
    output: 'child',
  } as never);

const awaitSpawned = { 'xstate.done.actor.*': { target: 'paid', actions: store } };
const [shared, wrapped, traced] = [createCharge(), createCharge(), createCharge()];
const pending = fromPromise(() => (calls.push('promise'), new Promise(() => {})));

export interface Scenario {
  machine: AnyStateMachine;
  /** Sends the events that follow `pay`. By default, it waits for the state `paid`. */
  run?(orders: any): Promise<unknown>;
  /** The value of `--history`. */
  history?: number;
}

export const scenarios: Record<string, Scenario> = {
  'an inline promise': { machine: createOrder(invoke(createCharge())) },
  'an inline promise in a child machine': {
    machine: createOrder(invoke('child'), { child: createChild(createCharge()) }),
  },
  'a named promise in a grandchild machine': {
    machine: createOrder(invoke(createChild(createChild('charge', { charge: createCharge() })))),
  },
  'a promise that is spawned without its name': {
    machine: createOrder(
      {
        entry: assign({ ref: ({ spawn }) => spawn(shared, { input: 'a' }) }),
        on: awaitSpawned,
      },
      { shared },
    ),
  },
  'a promise that spawnChild starts': {
    machine: createOrder({ entry: spawnChild(createCharge(), { input: 'a' }), on: awaitSpawned }),
  },
  'a promise with a wrapper': {
    machine: createOrder(
      invoke({ ...wrapped, start: (...args: [any, any]) => wrapped.start?.(...args) }),
    ),
  },
  'a promise with a wrapper that uses its scope': {
    machine: createOrder(
      invoke({
        ...traced,
        start: (...args: [any, any]) => traced.start?.(...args),
        transition: (snapshot: any, event: any, scope: any) => {
          scope.logger(event.type);
          return traced.transition(snapshot, event, scope);
        },
      }),
    ),
  },
  'child machines whose numeric IDs are not in ascending order': {
    machine: createOrder(
      {
        entry: [70, 30].map((input) => spawnChild('item', { id: `${input}`, input })),
        on: {
          'xstate.done.actor.30': { actions: store },
          'xstate.done.actor.70': { target: 'paid', actions: store },
        },
      },
      {
        item: createMachine({
          context: ({ input }) => ({ input }),
          invoke: {
            src: createCharge(),
            input: ({ context }) => context['input'],
            onDone: '.done',
          },
          initial: 'pricing',
          states: { pricing: {}, done: { type: 'final' } },
          output: ({ context }) => context['input'],
        }),
      },
    ),
  },
  'many rounds of an event and a timer before a deadline': {
    machine: createMachine({
      id: 'order',
      initial: 'ready',
      after: { 5000: '.expired' },
      states: { ready: { on: { pay: 'busy' } }, busy: { after: { 1: 'ready' } }, expired: {} },
    }),
    run: async (orders) => {
      for (const end = Date.now() + 1000; Date.now() < end; await orders.send('1', { type: 'pay' }))
        await orders.waitFor('1', 'ready');
      await orders.waitFor('1', 'ready');
    },
  },
  'a promise that is still running': {
    machine: createOrder(invoke('pending'), { pending }),
    run: async () => {},
  },
  'a promise that is canceled and started again': {
    machine: createOrder(
      {
        ...invoke('charge', ({ event }: any) => event.ms ?? 5000),
        on: { pay: { target: 'paying', reenter: true } },
      },
      { charge: createCharge() },
    ),
    run: async (orders) => {
      await sleep(100);
      await orders.send('1', { type: 'pay', ms: 1 });
      await orders.waitFor('1', 'paid');
    },
  },
  'two runs of a promise that finish in reverse order': {
    machine: createOrder(
      {
        invoke: [
          { src: 'charge', input: 150, onDone: { target: 'paid', actions: store } },
          { src: 'charge', input: 1, onDone: { actions: store } },
        ],
      },
      { charge: createCharge() },
    ),
  },
  'a promise that fails the actor before and after a retry': {
    machine: createOrder(invoke(createCharge(), 'decline')),
    run: async (orders) => {
      await orders.waitFor('1', 'paid').catch(() => {});
      await orders.retry('1');
      await orders.waitFor('1', 'paid').catch(() => {});
    },
  },
  'a promise in the oldest retained state, whose name has a dot': {
    machine: createOrder(
      { always: '#charging' },
      { charge: createCharge() },
      { '2. Charging': { id: 'charging', ...invoke('charge', 30) } },
    ),
    history: 1,
  },
  'a named callback that fails': {
    machine: createOrder(
      { invoke: { src: 'listen', onError: 'paid' } },
      {
        listen: fromCallback(() => {
          calls.push('failing callback');
          throw new Error('closed');
        }),
      },
    ),
  },
  'an action and a callback': {
    machine: createOrder({
      entry: () => calls.push('action'),
      invoke: { src: fromCallback(() => void calls.push('callback')) },
      after: { 10: 'paid' },
    }),
  },
  'a context with an undefined property': {
    machine: createOrder({ entry: assign({ coupon: undefined }), always: 'paid' }),
  },
  'a calendar timer': {
    machine: createMachine(
      {
        id: 'order',
        initial: 'open',
        states: { open: { on: { pay: 'held' } }, held: { after: { due: 'paid' } }, paid: {} },
      },
      { delays: { due: ({ event }) => event['sentAt'] + 300 - Date.now() } },
    ),
  },
  'timers that are set early in slow steps, with events right after them': {
    machine: createOrder({
      initial: 'waiting',
      states: {
        waiting: {
          after: { 200: 'ready' },
          initial: 'slow',
          states: { slow: { entry: assign(block) } },
        },
        ready: { on: { again: 'waiting' } },
      },
    }),
    run: async (orders) => {
      await orders.waitFor('1', 'paying.ready');
      await orders.send('1', { type: 'again' });
      await orders.waitFor('1', 'paying.ready');
    },
  },
};

/** Takes 15 ms of real time. */
function block(): object {
  Atomics.wait(new Int32Array(new SharedArrayBuffer(4)), 0, 0, 15);
  return {};
}

export const frozen = createOrder(invoke(Object.freeze(createCharge())));
