import { defineNode, type NodeInput, rpc, Type } from 'maelstate';
import { fast } from 'maelstate/fast';
import {
  type AnyActorRef,
  type AnyStateMachine,
  assign,
  cancel,
  createMachine,
  emit,
  fromTransition,
  raise,
  sendParent,
  sendTo,
  spawnChild,
} from 'xstate';
import {
  createEchoNode,
  everyTick,
  type Feature,
  increment,
  OVERFLOW,
  replyWithEcho,
} from './feature.ts';
import { storeAs } from './value-features.ts';

const statechart = 'Statecharts';
const delays = 'Delayed events';
const children = 'Child machines, `fromTransition`';
const runtime = '`rpc`, disks, options, `fast`';
const environment = '`Date.now`, `Math.random`';

type Counted = { context: { count: number } };

const count = storeAs(statechart, Number, Number);

/** A child that counts ticks, and tells its parent to fail if the counter overflows. */
function createCounter(isBuggy: boolean): AnyStateMachine {
  const tick = assign(({ context }: Counted) => ({ count: increment(context.count, isBuggy) }));
  const { initial, states } = everyTick(tick, {
    guard: ({ context }: Counted) => context.count === OVERFLOW,
    target: 'overflowed',
  });
  const overflowed = { entry: sendParent({ type: 'fail' }) };
  return createMachine({
    id: 'counter',
    context: { count: 0 },
    initial,
    states: { ...states, overflowed },
  } as never);
}

const idleChild = createMachine({ id: 'idle' });

/** A node whose `running` state depends on `isBuggy`. */
const chart = (group: string, getState: (isBuggy: boolean) => object): Feature => ({
  group,
  create: (isBuggy) => createEchoNode(getState(isBuggy)),
});

/** Schedules `fail` and cancels it. After a request, the buggy node schedules it under another ID. */
function cancelDelayed(schedule: (id: string) => unknown): Feature {
  const arm = (id: string) => ({ 100: { target: 'armed', actions: schedule(id) } });
  return chart(delays, (isBuggy) => ({
    initial: 'idle',
    states: {
      idle: { after: arm('lease'), on: { echo: { target: 'asked', actions: replyWithEcho } } },
      asked: { after: arm(isBuggy ? 'renewal' : 'lease') },
      armed: { after: { 100: { target: 'disarmed', actions: cancel('lease') } } },
      disarmed: {},
    },
  }));
}

/** Nodes that each use one feature of statecharts, actors, or the runtime. */
export const chartFeatures: Record<string, Feature> = {
  'guards and context': count,
  'parallel states': chart(statechart, (isBuggy) => {
    const region = {
      initial: 'busy',
      states: { busy: { after: { 100: 'done' } }, done: { type: 'final' } },
    };
    return {
      type: 'parallel',
      states: { left: region, right: region },
      onDone: isBuggy ? '#failed' : {},
    };
  }),
  // While the node rests, only the history records whether it received a request.
  history: chart(statechart, (isBuggy) => ({
    initial: 'working',
    states: {
      working: {
        initial: 'idle',
        after: { 100: 'resting' },
        states: {
          idle: {
            on: {
              echo: {
                guard: ({ context }: Counted) => !context.count,
                target: 'asked',
                actions: replyWithEcho,
              },
            },
          },
          asked: {
            always: {
              guard: ({ context }: Counted) => isBuggy && context.count,
              target: '#failed',
            },
          },
          last: { type: 'history' },
        },
      },
      resting: { after: { 100: { target: 'working.last', actions: assign({ count: 1 }) } } },
    },
  })),
  'delayed raise': cancelDelayed((id) => raise({ type: 'fail' }, { delay: 500, id })),
  'delayed sendTo': cancelDelayed((id) =>
    sendTo(({ self }) => self, { type: 'fail' }, { delay: 500, id }),
  ),
  'delayed event payload': chart(delays, (isBuggy) => {
    const schedule = (next: (event: { count: number }) => number) =>
      raise(({ event }) => ({ type: 'tick', count: next(event as never) }), { delay: 100 });
    const tick = [
      {
        guard: ({ event }: { event: { count: number } }) => event.count === OVERFLOW,
        target: '#failed',
      },
      { actions: schedule((event) => increment(event.count, isBuggy)) },
    ];
    return { entry: schedule(() => 0), on: { tick } };
  }),
  'invoked child': chart(children, (isBuggy) => ({ invoke: { src: createCounter(isBuggy) } })),
  'children spawned without IDs': chart(children, (isBuggy) => ({
    entry: [spawnChild(createCounter(isBuggy)), spawnChild(idleChild)],
  })),
  'child references in the context': chart(children, (isBuggy) => {
    const counter = createCounter(isBuggy);
    return { entry: assign(({ spawn }) => ({ refs: [spawn(counter), spawn(idleChild)] })) };
  }),
  grandchild: chart(children, (isBuggy) => ({
    invoke: {
      src: createMachine({
        id: 'middle',
        entry: [spawnChild(createCounter(isBuggy)), spawnChild(idleChild)],
        on: { fail: { actions: sendParent({ type: 'fail' }) } },
      }),
    },
  })),
  fromTransition: chart(children, (isBuggy) => ({
    invoke: {
      systemId: 'tally',
      src: fromTransition((state: number) => increment(state, isBuggy), 0),
    },
    ...everyTick(
      sendTo(({ system }) => system.get('tally'), { type: 'tick' }),
      {
        guard: ({ context }: { context: { tally: AnyActorRef } }) =>
          context.tally?.getSnapshot().context === OVERFLOW,
        target: '#failed',
      },
    ),
    on: { bind: { actions: assign(({ system }) => ({ tally: system.get('tally') })) } },
    entry: raise({ type: 'bind' }, { delay: 1 }),
  })),
  rpc: {
    ...chart(runtime, (isBuggy) => ({
      initial: 'idle',
      states: {
        idle: { after: { 100: 'asking' } },
        asking: {
          invoke: {
            src: rpc,
            input: ({ context: { nodeId, nodeIds } }: { context: NodeInput }) => ({
              dest: nodeIds.find((id) => id !== nodeId) ?? nodeId,
              body: { type: 'ping' },
            }),
            onDone: 'done',
            onError: isBuggy ? '#failed' : 'done',
          },
        },
        done: {},
      },
    })),
    bounds: { nodeCount: 2 },
  },
  disk: {
    group: runtime,
    bounds: { kills: 1, timers: 2 },
    create(isBuggy) {
      const guard = ({ context }: { context: NodeInput }) =>
        isBuggy && context.kept?.records.length === 2;
      const append = emit({ type: 'disk.append', records: ['tick'] });
      return defineNode({
        stores: true,
        machine: createEchoNode(everyTick(append, { guard, target: '#failed' })),
      });
    },
  },
  'node options': {
    group: runtime,
    options: { counts: true },
    create: (isBuggy) =>
      defineNode({
        options: { counts: Type.Boolean({ default: false }) },
        machine: ({ counts }) =>
          counts ? (count.create(isBuggy) as AnyStateMachine) : createEchoNode({}),
      }),
  },
  'fast interpreter': {
    group: runtime,
    create: (isBuggy) =>
      fast(createEchoNode({ entry: [spawnChild(createCounter(isBuggy)), spawnChild(idleChild)] })),
  },
  'Date.now': {
    group: environment,
    bounds: { timers: 3 },
    create(isBuggy) {
      const guard = ({ context }: Counted) => isBuggy && Date.now() - context.count >= 300;
      return createEchoNode(everyTick([], { guard, target: '#failed' }), () => ({
        count: Date.now(),
      }));
    },
  },
  // Only the state of the generator changes.
  'Math.random': {
    ...chart(environment, (isBuggy) =>
      everyTick([], { guard: () => Math.random() < 0.2 && isBuggy, target: '#failed' }),
    ),
    bounds: { timers: 30 },
  },
};
