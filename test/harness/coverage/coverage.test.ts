import { describe, expect, it } from '@jest/globals';
import { defineProtocol, Json, reply, request } from 'maelstate';
import {
  type AnyMachineSnapshot,
  type AnyStateMachine,
  assign,
  createActor,
  createMachine,
  enqueueActions,
  raise,
  sendTo,
  setup,
  spawnChild,
} from 'xstate';
import { fast } from '../../../src/fast.ts';
import { simulate } from '../../../src/testing.ts';
import { SeededRandom } from '../../node/interpreter/seeded-random.ts';
import { runs } from '../../support/runs.ts';

const schemas = defineProtocol({ echo: request({ echo: Json }, { echo: Json }) });
const echo = reply(({ event }: any) => ({ echo: event.body.echo }));
const EVENTS = ['a', 'b', 'c', 'd'];

/**
 * Generates a node with nested, parallel, history, and final states, and invoked machines. The first
 * action of each transition has a unique name, and each state reports its own entry.
 */
function generateNode(seed: number) {
  const random = new SeededRandom(seed);
  const below = (limit: number) => random.nextInt(limit);
  const pick = <T>(items: readonly T[]) => items[below(items.length)]!;
  const [states, transitions, entered] = [[] as string[], [] as string[], new Set<string>()];
  const actions: Record<string, () => void> = {};
  let machineCount = 0;

  function createTransition(targets: string[], ...more: unknown[]) {
    const name = `t${transitions.length}`;
    transitions.push(name);
    actions[name] = () => {};
    return { actions: [name, ...more], ...(targets.length > 0 && { target: pick(targets) }) };
  }

  function createState(name: string, targets: string[], depth: number, canEnd: boolean): object {
    states.push(name);
    const entry = enqueueActions(() => void entered.add(name));
    if (canEnd && below(8) === 0) return { type: 'final', entry };
    const on: Record<string, unknown> = {};
    for (const type of EVENTS.filter(() => below(3) === 0)) {
      const guarded = () => ({
        ...createTransition(targets),
        guard: ({ context }: any) => context.fuel % 2 === 0,
      });
      on[type] = [
        ...(below(3) === 0 ? [guarded()] : []),
        createTransition(below(4) ? targets : []),
      ];
    }
    const state: Record<string, unknown> = { entry, on };
    if (targets.length > 0 && below(4) === 0) {
      const burn = assign(({ context }: any) => ({ fuel: context.fuel - 1 }));
      state.always = {
        ...createTransition(targets, burn),
        guard: ({ context }: any) => context.fuel > 0,
      };
    }
    if (machineCount < 3 && below(5) === 0) {
      const id = `child${++machineCount}`;
      const src = createMachine({ id, context: { fuel: 1 }, ...createChildren(id, 1) } as never, {
        actions,
      });
      state.invoke = { id, src, onDone: createTransition(targets) };
      on[pick(EVENTS) + '!'] = createTransition([]); // No event has this type.
      on['child'] = createTransition(
        [],
        sendTo(id, ({ event }: any) => ({ type: event.inner })),
      );
    }
    return { ...state, ...(depth > 0 && below(2) === 0 && createChildren(name, depth - 1)) };
  }

  function createChildren(parent: string, depth: number) {
    const keys = ['x', 'y', 'z'].slice(0, 2 + below(2));
    const isParallel = below(4) === 0;
    const hasHistory = !isParallel && below(4) === 0;
    const targets = isParallel ? [] : [...keys, ...(hasHistory ? ['past'] : [])];
    const children = keys.map((key, index) => [
      key,
      createState(`${parent}.${key}`, targets, depth, !isParallel && index > 0),
    ]);
    if (hasHistory) children.push(['past', { type: 'history', target: 'y' }]);
    return {
      ...(isParallel ? { type: 'parallel' } : { initial: 'x' }),
      states: Object.fromEntries(children),
    };
  }

  const getType = ({ body }: any) => EVENTS[Number(/\d+/.exec(body.echo)) % EVENTS.length]!;
  const server = {
    on: {
      echo: createTransition(
        [],
        echo,
        raise(({ event }) => ({ type: 'child', inner: getType(event) })),
        raise(({ event }) => ({ type: getType(event) })),
      ),
    },
  };
  const main = createState('node.main', [], 3, false);
  const config = { id: 'node', context: { fuel: 3 }, type: 'parallel', states: { server, main } };
  const machine: AnyStateMachine = setup({ schemas, actions } as never).createMachine(
    config as never,
  );
  return { machine, states, transitions, entered, machineCount };
}

describe('simulate({ coverage: true })', () => {
  it("agrees with XState's inspection events for generated machines", async () => {
    const totals = { children: 0, reached: 0, unreached: 0 };
    const first = Number(process.env.SEED ?? 1);
    for (let seed = first; seed < first + runs(60); seed++) {
      const { machine } = generateNode(seed);
      const { valid, summary, coverage, messages } = await simulate({
        node: seed % 2 === 0 ? fast(machine) : machine,
        workload: 'echo',
        nodeCount: 2,
        timeLimit: 1,
        rate: 1 + (seed % 12),
        seed,
        coverage: true,
      });
      expect({ seed, valid, summary }).toMatchObject({ valid: true });

      const oracle = generateNode(seed);
      const taken = new Set<unknown>();
      // XState computes the initial state even of a child that is stopped before it starts.
      const started = new Set<string>();
      const isEntered = (name: string) =>
        oracle.entered.has(name) && started.has(name.split('.')[0]!);
      for (const node of ['n0', 'n1']) {
        const actor = createActor(oracle.machine, {
          inspect(event) {
            if ('snapshot' in event) started.add((event.snapshot as AnyMachineSnapshot).machine.id);
            if (event.type !== '@xstate.microstep') return;
            for (const { actions } of event._transitions) taken.add(actions[0]);
          },
        }).start();
        for (const { src, dest, body } of messages)
          if (dest === node && body.type === 'echo') actor.send({ type: 'echo', src, dest, body });
      }
      const { states, transitions, unreachedStates, unreachedTransitions } = coverage!;
      expect({
        seed,
        states,
        transitions,
        unreachedStates: unreachedStates.map((item) => `${item.machine}.${item.state}`).toSorted(),
        unreachedTransitions: unreachedTransitions.map(({ actions }) => actions[0]).toSorted(),
      }).toEqual({
        seed,
        states: oracle.states.length + 1, // Includes `server`.
        transitions: oracle.transitions.length,
        unreachedStates: oracle.states.filter((name) => !isEntered(name)).toSorted(),
        unreachedTransitions: oracle.transitions.filter((name) => !taken.has(name)).toSorted(),
      });
      totals.children += [...oracle.entered].filter((name) => name.startsWith('child')).length;
      totals.reached += taken.size;
      totals.unreached += unreachedTransitions.length;
    }
    expect(Math.min(...Object.values(totals))).toBeGreaterThan(30);
  });

  const createWorker = (delay: number) =>
    createMachine({
      id: 'worker',
      initial: 'idle',
      states: { idle: { after: { [delay]: 'done' } }, done: {}, lost: { on: { find: 'idle' } } },
    });

  it('combines spawned machines that differ only in a delay, and lists the gaps', async () => {
    const node = setup({ schemas }).createMachine({
      id: 'node',
      entry: [spawnChild(createWorker(10)), spawnChild(createWorker(1e6))],
      on: {
        echo: [
          {
            guard: function isBusy() {
              return false;
            },
          },
          { actions: echo },
        ],
      },
    } as never);
    const { results } = await simulate({ node, workload: 'echo', timeLimit: 1, coverage: true });
    expect(results.summary).toContainEqual([
      'coverage',
      '2 of 3 states and 2 of 4 transitions\nnever entered: worker.lost\nnever taken in node: echo [isBusy]',
    ]);
  });

  it("doesn't change the run", async () => {
    const test = { node: fast(generateNode(3).machine), workload: 'echo', timeLimit: 2 };
    const [plain, covered] = [await simulate(test), await simulate({ ...test, coverage: true })];
    expect(covered.messages).toEqual(plain.messages);
    expect(plain.coverage).toBeUndefined();
  });
});
