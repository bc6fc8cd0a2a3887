import { expect, test } from '@jest/globals';
import { startActors } from 'maelstate/testing';
import {
  type AnyStateMachine,
  assign,
  createMachine,
  fromCallback,
  fromPromise,
  sendTo,
  setup,
  spawnChild,
} from 'xstate';
import type { PersistedActor } from '../../../src/actors/state/persisted-actor.ts';
import { ActorHostFixture } from '../../support/actors/actor-host-fixture.ts';
import type { MachineModule } from '../../../src/actors/api/machine-module.ts';

const [SECOND, MINUTE, DAY] = [1000, 60_000, 86_400_000];

/** Creates a promise actor that resolves with `result` after `ms` milliseconds. */
const delayedPromise = (ms: number, result?: unknown) =>
  fromPromise(() => new Promise((resolve) => setTimeout(resolve, ms, result)));
const actors = {
  charge: delayedPromise(5 * SECOND, 'receipt'),
  assess: delayedPromise(SECOND, 'low'),
  pay: delayedPromise(5 * SECOND, 'receipt'),
  track: fromCallback(() => {}),
};
const storeOutput = (name: string) => assign({ [name]: ({ event }: any) => event.output });
const actions = {
  keepReceipt: storeOutput('receipt'),
  keepRisk: storeOutput('risk'),
  note: assign({ notes: ({ context }: any) => (context.notes ?? 0) + 1 }),
  remind: assign({ reminded: true }),
  cancel: assign({ cancelled: true }),
};

const order = (config: object) => {
  const implementations = { actors, actions, delays: { later: 3 * DAY } };
  const machine = setup(implementations as never).createMachine({
    id: 'order',
    context: {},
    ...config,
  });
  return machine as unknown as AnyStateMachine;
};

/** Creates an order machine whose initial state, `open`, has the given config. */
const open = (state: object, others: object = {}) =>
  order({
    initial: 'open',
    states: { open: state, paid: {}, reminded: {}, cancelled: {}, ...others },
  });

interface Case {
  old: AnyStateMachine;
  next: AnyStateMachine;
  module?: MachineModule;
  /** The events to send before and after the upgrade. */
  before?: string[];
  after?: string[];
  days?: number;
  /** The expected actor, or a pattern for the reason why it waits. */
  expected: object | RegExp;
}

const charge = { src: 'charge', onDone: { target: 'paid', actions: 'keepReceipt' } };
const assess = { src: 'assess', onDone: { actions: 'keepRisk' } };
const inline = (result: string, ms = 5 * SECOND) =>
  fromPromise(() => new Promise((resolve) => setTimeout(resolve, ms, result)));
const inlineCharge = { src: inline('receipt'), onDone: { target: 'paid', actions: 'keepReceipt' } };
const wait = (ms: number) => new Promise((resolve) => setTimeout(resolve, ms, ms));
const wait$1 = wait;
const keepOutput = { actions: assign(({ event }: any) => ({ output: event.output })) };
const inlineWait = {
  src: fromPromise(({ input }) => wait(2 * Number(input))),
  input: MINUTE,
  onDone: keepOutput,
};
const inlineRisk = { src: fromPromise(() => wait(SECOND)), onDone: keepOutput };
const inlineMachine = {
  src: createMachine({
    initial: 'a',
    states: { a: { after: { [DAY]: 'b' } }, b: { type: 'final' } },
  }),
  onDone: 'paid',
};
const paid = { value: 'paid', context: { receipt: 'receipt' } };

const cases: Record<string, Case> = {
  'a promise is added before a running promise': {
    old: open({ invoke: charge }),
    next: open({ invoke: [assess, charge] }),
    expected: paid,
  },
  'an inline promise is added before a running inline promise': {
    old: open({ invoke: inlineCharge }),
    next: open({
      invoke: [{ src: inline('low', 1), onDone: { actions: 'keepRisk' } }, inlineCharge],
    }),
    expected: paid,
  },
  'a bundler renames a variable in an inline promise that has no target': {
    old: open({ invoke: { src: fromPromise(() => wait$1(MINUTE)), onDone: keepOutput } }),
    next: open({ invoke: { src: fromPromise(() => wait(MINUTE)), onDone: keepOutput } }),
    expected: { value: 'open', context: { output: MINUTE } },
  },
  'a minifier renames the inline action of a timer': {
    old: open({ after: { [DAY]: { target: 'reminded', actions: function a() {} } } }),
    next: open({ after: { [DAY]: { target: 'reminded', actions: function b() {} } } }),
    expected: { value: 'reminded' },
  },
  'a timer gets another named action': {
    old: open({ after: { [DAY]: { actions: 'remind' } } }),
    next: open({ after: { [DAY]: { actions: 'cancel' } } }),
    expected: /can resume the "after 86400000" timer in state open/,
  },
  'two inline promises without targets are reordered': {
    old: open({ invoke: [inlineWait, inlineRisk] }),
    next: open({ invoke: [inlineRisk, inlineWait] }),
    expected: { value: 'open', context: { output: 2 * MINUTE } },
  },
  'an inline promise without a target changes, and another is added before it': {
    old: open({ invoke: { src: fromPromise(() => wait$1(MINUTE)), onDone: keepOutput } }),
    next: open({ invoke: [inlineRisk, inlineWait] }),
    expected: /can resume actor "0" in state open/,
  },
  'two promises are reordered': {
    old: open({ invoke: [assess, charge] }),
    next: open({ invoke: [charge, assess] }),
    expected: { value: 'paid', context: { receipt: 'receipt', risk: 'low' } },
  },
  'the ID of a removed promise is reused': {
    old: open({ invoke: { ...charge, id: 'job' } }),
    next: open({ invoke: { ...assess, id: 'job' } }),
    expected: /can resume actor "charge" in state open\. .*'open\.invoke\.job': '/,
  },
  'the ID of a promise moves to a new promise': {
    old: open({ invoke: { ...charge, id: 'job' } }),
    next: open({ invoke: [{ ...assess, id: 'job' }, charge] }),
    expected: paid,
  },
  'renamed maps a promise to a new name': {
    old: open({ invoke: charge }),
    next: open({ invoke: { ...charge, src: 'pay' } }),
    module: { renamed: { 'actors.charge': 'actors.pay' } },
    expected: paid,
  },
  'renamed maps a removed promise to null': {
    old: open({ invoke: [assess, charge] }),
    next: open({ invoke: charge }),
    module: { renamed: { 'open.invoke.assess': null } },
    expected: paid,
  },
  'a promise moves to the parent state': {
    old: open({ initial: 'a', states: { a: { invoke: chargeWithTarget('#order.paid') } } }),
    next: open({ initial: 'a', invoke: chargeWithTarget('#order.paid'), states: { a: {} } }),
    expected: /can resume actor "charge" in state open\.a\. .*: 'open\.invoke\.charge' }/,
  },
  'renamed maps a promise to the parent state': {
    old: open({ initial: 'a', states: { a: { invoke: chargeWithTarget('#order.paid') } } }),
    next: open({ initial: 'a', invoke: chargeWithTarget('#order.paid'), states: { a: {} } }),
    module: { renamed: { 'open.a.invoke.charge': 'open.invoke.charge' } },
    expected: paid,
  },
  'a callback replaces a promise': {
    old: open({ invoke: { src: 'charge', id: 'it' }, on: { go: 'paid' } }),
    next: order({
      initial: 'open',
      states: { open: { invoke: { src: 'charge', id: 'it' }, on: { go: 'paid' } }, paid: {} },
    }).provide({ actors: { charge: fromCallback(() => {}) } } as never),
    after: ['go'],
    expected: { value: 'paid' },
  },
  'a machine replaces a promise': {
    old: open({ invoke: charge }),
    next: open({ invoke: charge }).provide({ actors: { charge: createMachine({}) } } as never),
    expected: /can resume actor "charge", which changed between a machine and other actor logic/,
  },
  'the delays of two timers change': {
    old: open({ after: { [DAY]: 'reminded', [3 * DAY]: 'cancelled' } }),
    next: open({ after: { [3 * DAY]: 'reminded', [7 * DAY]: 'cancelled' } }),
    expected: { value: 'reminded' },
  },
  'a numeric delay becomes a named delay': {
    old: open({ after: { [DAY]: 'reminded' } }),
    next: open({ after: { later: 'reminded' } }),
    expected: { value: 'reminded' },
  },
  'the delays of two timers with the same target change': {
    old: open({ after: { [DAY]: 'reminded', [3 * DAY]: 'reminded' } }),
    next: open({ after: { [3 * DAY]: 'reminded', [7 * DAY]: 'reminded' } }),
    days: 2,
    expected: { value: 'reminded' },
  },
  'the delays of two timers with inline actions change': {
    old: open({
      after: { [DAY]: { actions: assign({ a: 1 }) }, [3 * DAY]: { actions: assign({ a: 2 }) } },
    }),
    next: open({
      after: { [3 * DAY]: { actions: assign({ a: 1 }) }, [7 * DAY]: { actions: assign({ a: 2 }) } },
    }),
    days: 2,
    expected: { value: 'open', context: { a: 1 } },
  },
  'one of two timers that differ only in action parameters is removed': {
    old: open({
      after: {
        [DAY]: { actions: { type: 'remind', params: { by: 'mail' } } },
        [3 * DAY]: { actions: { type: 'remind', params: { by: 'post' } } },
      },
    }),
    next: open({ after: { [3 * DAY]: { actions: { type: 'remind', params: { by: 'mail' } } } } }),
    expected: /can resume the "after 259200000" timer in state open/,
  },
  'a timer gains an action and a guard': {
    old: open({ after: { [DAY]: 'reminded' } }),
    next: open({ after: { [DAY]: { target: 'reminded', actions: 'note', guard: () => true } } }),
    expected: { value: 'reminded', context: { notes: 1 } },
  },
  'the target of a timer changes': {
    old: open({ after: { [DAY]: 'reminded' } }),
    next: open({ after: { [DAY]: 'cancelled' } }),
    expected:
      /the "after 86400000" timer in state open, which targets reminded\. .*'open\.after\.86400000': '/,
  },
  'a timer passes its target to a new timer': {
    old: open({ after: { [DAY]: { target: 'cancelled', actions: 'remind' } } }),
    next: open({ after: { [DAY]: { actions: 'remind' }, [2 * DAY]: 'cancelled' } }),
    expected: /renamed = { 'open\.after\.86400000': 'open\.after\.172800000' }/,
  },
  'a timer without a name gets its first target': {
    old: open({ after: { [DAY]: keepOutput } }),
    next: open({ after: { [DAY]: { ...keepOutput, target: 'cancelled' } } }),
    expected: /can resume the "after 86400000" timer/,
  },
  'a timer with a named action gets its first target': {
    old: open({ after: { [DAY]: { actions: 'remind' } } }),
    next: open({ after: { [DAY]: { actions: 'remind', target: 'reminded' } } }),
    expected: { value: 'reminded', context: { reminded: true } },
  },
  'a timer is removed': {
    old: open({ after: { [DAY]: 'reminded' } }),
    next: open({}),
    expected: /renamed = { 'open\.after\.86400000': null }/,
  },
  'one of two timers with the same action loses another action': {
    old: open({
      after: { [DAY]: { actions: ['note', 'remind'] }, [2 * DAY]: { actions: 'note' } },
    }),
    next: open({ after: { [DAY]: { actions: 'note' }, [2 * DAY]: { actions: 'note' } } }),
    expected: { context: { notes: 2 } },
  },
  'the named action of a timer with a target is renamed': {
    old: open({ after: { [DAY]: { target: 'reminded', actions: 'note' } } }),
    next: open({ after: { [DAY]: { target: 'reminded', actions: 'remind' } } }),
    expected: { value: 'reminded', context: { reminded: true } },
  },
  'an inline promise with an ID gains onError': {
    old: open({ invoke: { ...inlineCharge, id: 'job' } }),
    next: open({
      invoke: { ...inlineCharge, id: 'job', onError: { target: 'cancelled', ...keepOutput } },
    }),
    expected: paid,
  },
  'a promise is added before an inline machine': {
    old: open({ invoke: [assess, inlineMachine] }),
    next: open({ invoke: [inlineRisk, assess, inlineMachine] }),
    expected: { value: 'paid' },
  },
  'an inline machine gets an ID': {
    old: open({ invoke: inlineMachine }),
    next: open({ invoke: { ...inlineMachine, id: 'parcel' } }),
    expected: { value: 'paid' },
  },
  'renamed maps a promise to an ID that has a dot': {
    old: open({ invoke: charge }),
    next: open({ invoke: { ...charge, src: 'pay', id: 'bank.pay' } }),
    module: { renamed: { 'open.invoke.charge': 'open.invoke.bank.pay' } },
    expected: paid,
  },
  'renamed maps a timer by the new name of its state': {
    old: open({ after: { [DAY]: 'reminded' } }),
    next: order({
      initial: 'free',
      states: { free: { after: { [2 * DAY]: 'cancelled' } }, cancelled: {} },
    }),
    module: { renamed: { open: 'free', 'free.after.86400000': 'free.after.172800000' } },
    expected: { value: 'cancelled' },
  },
  'renamed maps a timer whose target changes': {
    old: open({ after: { [DAY]: 'reminded' } }),
    next: open({ after: { [DAY]: 'cancelled' } }),
    module: { renamed: { 'open.after.86400000': 'open.after.86400000' } },
    expected: { value: 'cancelled' },
  },
  'the target of a timer is renamed': {
    old: open({ after: { [DAY]: 'reminded', [3 * DAY]: 'cancelled' } }),
    next: open({ after: { [3 * DAY]: 'told', [7 * DAY]: 'ended' } }, { told: {}, ended: {} }),
    module: { renamed: { reminded: 'told', cancelled: 'ended' } },
    expected: { value: 'told' },
  },
  'a timer is added to the active state, where it does not start': {
    old: open({ after: { [7 * DAY]: 'reminded' } }),
    next: open({ after: { [DAY]: 'cancelled', [7 * DAY]: 'reminded' } }),
    expected: { value: 'reminded' },
  },
  'an event transition becomes an eventless transition': {
    old: open({ on: { go: 'paid' } }),
    next: open({ always: 'paid' }),
    expected: { value: 'paid' },
  },
  'the active state becomes final': {
    old: open({}),
    next: open({ type: 'final', entry: 'note' }),
    days: 0,
    expected: { value: 'open', status: 'done', context: {} },
  },
  'the active child state becomes final': {
    old: open({ initial: 'a', states: { a: {} }, onDone: 'paid' }),
    next: open({ initial: 'a', states: { a: { type: 'final', entry: 'note' } }, onDone: 'paid' }),
    expected: { value: 'paid', context: {} },
  },
  'onDone is added to a completed state': {
    old: open({ initial: 'a', states: { a: { type: 'final' } } }),
    next: open({ initial: 'a', states: { a: { type: 'final' } }, onDone: 'paid' }),
    expected: { value: 'paid' },
  },
  'a region is added': {
    old: order({ type: 'parallel', states: { a: { initial: 'b', states: { b: {} } } } }),
    next: order({
      type: 'parallel',
      states: {
        a: { initial: 'b', states: { b: {} } },
        z: {
          entry: 'note',
          initial: 'y',
          states: { y: { entry: 'note', invoke: { src: 'charge', onDone: 'x' } }, x: {} },
        },
      },
    }),
    expected: { value: { a: 'b', z: 'x' }, context: { notes: 2 } },
  },
  'a region is removed': {
    old: order({ type: 'parallel', states: { a: {}, b: { invoke: { src: 'charge' } } } }),
    next: order({ type: 'parallel', states: { a: {}, c: {} } }),
    expected: /has state b\. .*'b': 'c'/,
  },
  'renamed maps a removed region to null': {
    old: order({ type: 'parallel', states: { a: {}, b: { invoke: { src: 'charge' } } } }),
    next: order({ type: 'parallel', states: { a: {} } }),
    module: { renamed: { b: null } },
    expected: { value: { a: {} } },
  },
  'the active state moves into a new parent state': {
    old: open({ after: { [3 * DAY]: 'reminded' } }),
    next: order({
      initial: 'shop',
      states: {
        shop: {
          initial: 'open',
          entry: 'note',
          after: { [DAY]: '.late' },
          states: { open: { after: { [3 * DAY]: '#order.reminded' } }, late: {} },
        },
        reminded: {},
      },
    }),
    module: { renamed: { open: 'shop.open' } },
    expected: { value: { shop: 'late' }, context: { notes: 1 } },
  },
  'the active state moves into a new parent state without a mapping': {
    old: open({}),
    next: order({ initial: 'shop', states: { shop: { initial: 'open', states: { open: {} } } } }),
    expected: /renamed = { 'open': 'shop\.open' }/,
  },
  'states are reordered': {
    old: order({
      type: 'parallel',
      states: {
        a: { initial: 'c', states: { c: { invoke: { src: 'charge', onDone: 'd' } }, d: {} } },
        b: {},
      },
    }),
    next: order({
      type: 'parallel',
      states: {
        b: {},
        a: { initial: 'd', states: { d: {}, c: { invoke: { src: 'charge', onDone: 'd' } } } },
      },
    }),
    expected: { value: { a: 'd', b: {} } },
  },
  'shallow history becomes deep history': {
    old: orderWithHistory('shallow'),
    next: orderWithHistory('deep'),
    before: ['go', 'pause'],
    after: ['resume'],
    expected: /doesn't need deep history for a\.last, which recorded a\.b but not its child states/,
  },
  'deep history becomes shallow history': {
    old: orderWithHistory('deep'),
    next: orderWithHistory('shallow'),
    before: ['go', 'pause'],
    after: ['resume'],
    expected: { value: { a: { b: 'c' } } },
  },
  'a history state is renamed': {
    old: orderWithHistory('deep'),
    next: orderWithHistory('deep', 'latest'),
    before: ['go', 'pause'],
    after: ['resume'],
    expected: { value: { a: { b: 'd' } } },
  },
  'a state of a spawned machine is renamed': {
    old: orderWithChild('booked'),
    next: orderWithChild('reserved'),
    module: { renamed: { 'actors.parcel.booked': 'actors.parcel.reserved' } },
    expected: { value: 'paid' },
  },
  'a region is added next to a wildcard transition': {
    old: order({
      type: 'parallel',
      states: { a: { initial: 'b', states: { b: { on: { '*': { actions: 'note' } } } } } },
    }),
    next: order({
      type: 'parallel',
      states: {
        a: { initial: 'b', states: { b: { on: { '*': { actions: 'note' } } } } },
        c: { initial: 'd', states: { d: { after: { 1000: 'e' } }, e: {} } },
      },
    }),
    expected: { value: { a: 'b', c: 'e' }, context: {} },
  },
  'two states swap names': {
    old: order({ initial: 'a', states: { a: { on: { who: { actions: 'note' } } }, b: {} } }),
    next: order({ initial: 'b', states: { b: { on: { who: { actions: 'note' } } }, a: {} } }),
    module: { renamed: { a: 'b', b: 'a' } },
    after: ['who'],
    expected: { value: 'b', context: { notes: 1 } },
  },
  'renamed maps the parent of a history state': {
    old: orderWithHistory('deep'),
    next: order({
      initial: 'z',
      states: {
        z: {
          initial: 'b',
          on: { pause: 'paused' },
          states: {
            b: { initial: 'c', states: { c: { on: { go: 'd' } }, d: {} } },
            last: { type: 'history', history: 'deep' },
          },
        },
        paused: { on: { resume: 'z.last' } },
      },
    }),
    module: { renamed: { a: 'z' } },
    before: ['go', 'pause'],
    after: ['resume'],
    expected: { value: { z: { b: 'd' } } },
  },
  'the parent of a history state is renamed without a mapping': {
    old: orderWithHistory('deep'),
    next: order({
      initial: 'z',
      states: {
        z: { initial: 'b', states: { b: {}, last: { type: 'history', history: 'deep' } } },
        paused: { on: { resume: 'z.last' } },
      },
    }),
    before: ['go', 'pause'],
    expected: /has state a, for which the actor has recorded history\. .*'a': 'z'/,
  },
  'states are added to a machine that had none': {
    old: order({ on: { go: {} } }),
    next: order({ initial: 'a', states: { a: { invoke: { src: 'charge', onDone: 'b' } }, b: {} } }),
    expected: { value: 'b' },
  },
  'a parallel state becomes a compound state': {
    old: order({ type: 'parallel', states: { a: {}, b: {} } }),
    next: order({ initial: 'a', states: { a: {}, b: {} } }),
    expected: /allows states a and b to be active at the same time/,
  },
  'a compound state becomes a parallel state': {
    old: order({ initial: 'a', states: { a: {}, b: { entry: 'note' } } }),
    next: order({ type: 'parallel', states: { a: {}, b: { entry: 'note' } } }),
    expected: { value: { a: {}, b: {} }, context: { notes: 1 } },
  },
  'a region that starts in its final state is added': {
    old: order({
      initial: 'p',
      states: {
        p: {
          type: 'parallel',
          onDone: 'q',
          states: {
            a: { initial: 'x', states: { x: { type: 'final' } } },
            b: { initial: 'y', states: { y: { on: { go: 'z' } }, z: { type: 'final' } } },
          },
        },
        q: {},
      },
    }),
    next: order({
      initial: 'p',
      states: {
        p: {
          type: 'parallel',
          onDone: 'q',
          states: {
            a: { initial: 'x', states: { x: { type: 'final' } } },
            b: { initial: 'y', states: { y: { on: { go: 'z' } }, z: { type: 'final' } } },
            c: { initial: 'w', states: { w: { type: 'final' } } },
          },
        },
        q: {},
      },
    }),
    after: ['go'],
    expected: { value: 'q' },
  },
  'a region is added whose entry action sends to its child': {
    old: order({ type: 'parallel', states: { a: {} } }),
    next: order({
      type: 'parallel',
      states: {
        a: {},
        b: { entry: sendTo('kid', { type: 'x' }), invoke: { src: 'track', id: 'kid' } },
      },
    }),
    expected: { value: { a: {}, b: {} } },
  },
};

function chargeWithTarget(target: string) {
  return { src: 'charge', onDone: { target, actions: 'keepReceipt' } };
}
function orderWithHistory(history: string, name = 'last') {
  return order({
    initial: 'a',
    states: {
      a: {
        initial: 'b',
        on: { pause: 'paused' },
        states: {
          b: { initial: 'c', states: { c: { on: { go: 'd' } }, d: {} } },
          [name]: { type: 'history', history },
        },
      },
      paused: { on: { resume: `a.${name}` } },
    },
  });
}
function orderWithChild(state: string) {
  const parcel = setup({ actors }).createMachine({
    initial: state,
    states: { [state]: { invoke: { src: 'charge', onDone: 'sent' } }, sent: { type: 'final' } },
  } as never);
  return setup({ actors: { parcel } }).createMachine({
    id: 'order',
    entry: spawnChild('parcel', { id: 'one' }),
    initial: 'open',
    states: { open: { on: { 'xstate.done.actor.one': 'paid' } }, paid: {} },
  }) as AnyStateMachine;
}

const caseEntries = Object.entries(cases);

/** Starts an order on the old version, upgrades it, and advances the clock by `days`. */
async function runUpgrade({ old, next, module, before = [], after = [], days = 10 }: Case) {
  let orders = startActors(old);
  await orders.start('7');
  await orders.pass(SECOND / 2);
  for (const type of before) await orders.send('7', { type });
  orders = await orders.restart({ default: next, ...module });
  // Rejected if the actor is waiting.
  for (const type of after) await orders.send('7', { type }).catch(() => {});
  await orders.pass(MINUTE);
  await orders.pass(days * DAY);
  return { actor: await orders.get('7'), logs: orders.logs };
}

test.each(caseEntries.filter(([, { expected }]) => !(expected instanceof RegExp)))(
  'an actor continues after an upgrade in which %s',
  async (_, testCase) => {
    const { actor, logs } = await runUpgrade(testCase);
    expect(actor).toMatchObject({ status: 'active', ...testCase.expected });
    expect(logs).toEqual([]);
  },
);

test.each(caseEntries.filter(([, { expected }]) => expected instanceof RegExp))(
  'an actor waits after an upgrade in which %s',
  async (_, testCase) => {
    const { actor, logs } = await runUpgrade(testCase);
    expect(actor).toMatchObject({
      status: 'waiting',
      waits: expect.stringMatching(testCase.expected as RegExp),
    });
    expect(logs.join()).toMatch(testCase.expected as RegExp);
  },
);

test('a timer stored without a machine version blocks the actor if its delay changed, unless renamed maps it', async () => {
  const fixture = new ActorHostFixture(open({ after: { [DAY]: 'reminded' } }));
  await fixture.start('7');
  const { chart: _, ...persisted } = fixture.disk.get('7') as PersistedActor;
  const upgrade = (module: MachineModule) => {
    const next = new ActorHostFixture(
      open({ after: { [2 * DAY]: 'reminded', [3 * DAY]: 'cancelled' } }),
      module,
    );
    next.put('7', persisted);
    next.restart();
    return next;
  };
  const waiting = upgrade({});
  await waiting.pass(DAY);
  expect(waiting.view('7')).toMatchObject({ status: 'waiting', value: 'open' });
  expect(waiting.logs.join()).toContain("renamed = { 'open.after.86400000': … }");
  const renamed = { 'open.after.86400000': 'open.after.172800000' };
  const mapped = upgrade({ renamed });
  await mapped.pass(DAY);
  expect(mapped.view('7')).toMatchObject({ status: 'active', value: 'reminded' });
});
