import { describe, expect, it } from '@jest/globals';
import {
  defineProtocol,
  Json,
  message,
  type NodeInput,
  type NodeTypes,
  request,
  type View,
} from 'maelstate';
import { assign, emit, setup } from 'xstate';
import {
  type NodeDefinition,
  toNodeDefinition,
  type NodeProgram,
} from '../../../src/node/api/define-node.ts';
import { createMachineTarget } from '../../../src/harness/stepper/machine-target.ts';
import { getScenarioEnding } from '../../../src/harness/scenario/fault-free-run.ts';
import { summarizeFinding } from '../../../src/harness/scenario/findings.ts';
import { findWorkload } from '../../../src/harness/workloads/find-workload.ts';
import { modelCheckMachine } from './model-check-machine.ts';

const getPeers = ({ nodeId, nodeIds }: NodeInput) => nodeIds.filter((id) => id !== nodeId);

it('verify finds a client that waits forever while a timer keeps firing', async () => {
  const protocol = defineProtocol({ echo: request({ echo: Json }, { echo: Json }) });
  const silent = setup({ schemas: protocol, types: {} as NodeTypes<typeof protocol, NodeInput> });
  const machine = silent.createMachine({
    context: ({ input }) => input,
    initial: 'on',
    states: { on: { after: { 1000: { target: 'on', reenter: true } } } },
    on: { echo: { actions: () => {} } },
  });
  const result = await modelCheckMachine(machine, 'echo', { operations: 1 });
  expect(result.problem).toBe('clients wait for n0 forever, even without further faults');
  expect(result.choices).toHaveLength(2);
  const bounded = await modelCheckMachine(machine, 'echo', { operations: 1, timers: 1 });
  expect(bounded.problem).toBe(result.problem);
});

const votes = defineProtocol({ vote: message({ round: Json }), yes: message({ round: Json }) });
type Voter = NodeInput & { round: number; votes: number };

/** Creates a majority election in which each node votes once per round, so it can end in a tie. */
const createElection = () => {
  const startElection = {
    target: 'candidate',
    guard: ({ context }: { context: Voter }) => context.round < 2,
    actions: [
      assign({ round: ({ context }: { context: Voter }) => context.round + 1, votes: 1 }),
      emit(({ context }: { context: Voter }) => ({
        type: 'send',
        dest: getPeers(context),
        body: { type: 'vote', round: context.round },
      })),
    ],
  };
  return setup({ schemas: votes, types: {} as NodeTypes<typeof votes, Voter> }).createMachine({
    context: ({ input }: { input: NodeInput }) => ({ ...input, round: 0, votes: 0 }),
    initial: 'follower',
    states: {
      follower: { after: { 100: startElection } },
      candidate: {
        on: {
          yes: {
            guard: ({ context, event }: any) => event.body.round === context.round,
            actions: assign({ votes: ({ context }: any) => context.votes + 1 }),
          },
        },
        always: {
          guard: ({ context }: any) => context.votes > context.nodeIds.length / 2,
          target: 'leader',
        },
      },
      leader: {},
    },
    on: {
      vote: {
        guard: ({ context, event }: any) => event.body.round > context.round,
        target: '.follower',
        actions: [
          assign({ round: ({ event }: any) => event.body.round }),
          emit(({ event }: any) => ({
            type: 'send',
            dest: event.src,
            body: { type: 'yes', round: event.body.round },
          })),
        ],
      },
    },
  } as never);
};

const leaderView: View<Voter> = {
  node: ({ value }) => ({ role: String(value), isLeader: value === 'leader', waits: false }),
  settled: (nodes) => nodes.some(({ isLeader }) => isLeader),
};

it('verify finds an election that can end in a permanent tie', async () => {
  const bounds = { nodeCount: 2, operations: 0 };
  const result = await modelCheckMachine(createElection(), 'echo', bounds, leaderView);
  expect(result).toMatchObject({
    problem: 'the cluster remains unsettled forever, even without further faults',
    choices: ['start 2', 'fire n0', 'fire n1'],
  });
});

it.each([undefined, 0, 1])(
  'verify accepts a cluster that settles on some path, with %s timers',
  async (timers) => {
    // If timers fire on schedule, both nodes switch roles together and there is never exactly one
    // leader.
    const nextRole = { follower: 'leader', leader: 'follower' };
    const states = Object.fromEntries(
      Object.entries(nextRole).map(([state, target]) => [state, { after: { 100: target } }]),
    );
    const machine = setup({ schemas: defineProtocol({}) }).createMachine({
      context: ({ input }: { input: NodeInput }) => input,
      initial: 'follower',
      states,
    } as never);
    const view: View<Voter> = {
      ...leaderView,
      settled: (nodes) => nodes.filter(({ isLeader }) => isLeader).length === 1,
    };
    const bounds = { nodeCount: 2, operations: 0, ...(timers !== undefined && { timers }) };
    expect(await modelCheckMachine(machine, 'echo', bounds, view)).toMatchObject({
      end: 'complete',
    });
  },
);

it.each([{}, { kills: 1 }, { kills: 1, stayDown: true }])(
  'verify finds blocked participants only if the coordinator stays down, with %o',
  async (kills) => {
    const protocol = defineProtocol({ ask: message(), commit: message() });
    const machine = setup({
      schemas: protocol,
      types: {} as NodeTypes<typeof protocol, NodeInput>,
    }).createMachine({
      context: ({ input }) => input,
      initial: 'starting',
      states: {
        starting: {
          always: [
            { guard: ({ context }) => context.nodeId === 'n0', target: 'committed' },
            { target: 'prepared' },
          ],
        },
        prepared: {
          after: {
            100: {
              target: 'prepared',
              reenter: true,
              actions: emit({ type: 'send', dest: 'n0', body: { type: 'ask' } }),
            },
          },
          on: { commit: 'committed' },
        },
        committed: {
          on: {
            ask: {
              actions: emit(({ event }) => ({
                type: 'send',
                dest: event.src,
                body: { type: 'commit' },
              })),
            },
          },
        },
      },
    });
    const view: View<NodeInput> = { node: ({ value }) => ({ waits: value === 'prepared' }) };
    const result = await modelCheckMachine(machine, 'echo', { operations: 0, ...kills }, view);
    expect(result.problem).toBe(
      'stayDown' in kills ? 'n1 and n2 wait forever, even without further faults' : undefined,
    );
  },
);

describe('deadlock detection for nodes that finish', () => {
  const protocol = defineProtocol({ done: message() });
  const machine = setup({
    schemas: protocol,
    types: {} as NodeTypes<typeof protocol, NodeInput>,
  }).createMachine({
    context: ({ input }) => input,
    initial: 'working',
    states: {
      working: {
        after: {
          100: {
            target: 'done',
            actions: emit(({ context }) => ({
              type: 'send',
              dest: getPeers(context),
              body: { type: 'done' },
            })),
          },
        },
      },
      done: {},
    },
    on: { done: '.done' },
  });
  const createView = (waits?: boolean): View<NodeInput> => ({
    node: ({ value }) => ({ role: String(value), ...(waits !== undefined && { waits }) }),
  });
  const createSettledCheck = (role: string): View<NodeInput>['settled'] => {
    return (nodes) => nodes.every((node) => node.role === role);
  };
  const stuck = 'deadlock: no messages or timers are pending, but n0 and n1 are still waiting';

  it.each<[string, View<NodeInput> | undefined, string | undefined]>([
    ['no view', undefined, `${stuck} (if this is a valid final state, `],
    [
      'a view without waits or settled',
      createView(),
      '`waits: false` from `view.node` or define `view.settled`)',
    ],
    ['waits: false', createView(false), undefined],
    ['settled', { ...createView(), settled: createSettledCheck('done') }, undefined],
    ['settled, which is false', { ...createView(), settled: createSettledCheck('working') }, stuck],
    [
      'settled, and waits: true',
      { ...createView(true), settled: createSettledCheck('done') },
      stuck,
    ],
  ])('verify and the player agree with %s', async (_, view, problem) => {
    const result = await modelCheckMachine(machine, 'echo', { nodeCount: 2, operations: 0 }, view);
    expect(result.end).toBe(problem === undefined ? 'complete' : 'problem');
    expect(result.problem ?? '').toContain(problem ?? '');
    const program = {
      ...(toNodeDefinition(machine) as NodeDefinition).create({}),
      ...(view && { view }),
    };
    const target = createMachineTarget(program as NodeProgram, findWorkload('echo'));
    const { findings } = getScenarioEnding(target, ['start 2', 'fire n0']);
    expect(findings.map(summarizeFinding).join()).toContain(problem ?? '');
    expect(findings).toHaveLength(problem === undefined ? 0 : 1);
  });
});
