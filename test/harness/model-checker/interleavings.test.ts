import { expect, it } from '@jest/globals';
import { defineProtocol, Json, message, type NodeInput, reply, request, Type } from 'maelstate';
import { assign, emit, setup } from 'xstate';
import { type NodeDefinition, toNodeDefinition } from '../../../src/node/api/define-node.ts';
import { createMachineTarget } from '../../../src/harness/stepper/machine-target.ts';
import { getScenarioEnding } from '../../../src/harness/scenario/fault-free-run.ts';
import { summarizeFinding } from '../../../src/harness/scenario/findings.ts';
import { findWorkload } from '../../../src/harness/workloads/find-workload.ts';
import {
  type Bounds,
  DEFAULT_BOUNDS,
  describeBounds,
} from '../../../src/harness/model-checker/bounds.ts';
import { verifyCluster } from '../../../src/harness/model-checker/verify.ts';
import { QUICK } from './model-check-machine.ts';

const protocol = defineProtocol({
  add: request({ element: Json }),
  read: request({}, { value: Type.Array(Json) }),
  echo: request({ echo: Json }, { echo: Json }),
  open: message(),
  tell: message({ elements: Type.Array(Json) }),
});

interface Context extends NodeInput {
  elements: Json[];
  count: number;
}

const node = setup({
  schemas: protocol,
  types: {} as { context: Context; input: NodeInput },
  actions: {
    open: emit(({ context: { nodeId, nodeIds } }: any) => ({
      type: 'send',
      dest: nodeIds.filter((id: string) => id !== nodeId),
      body: { type: 'open' },
    })) as never,
    tell: emit(({ context: { nodeId, nodeIds, elements } }: any) => ({
      type: 'send',
      dest: nodeIds.filter((id: string) => id !== nodeId),
      body: { type: 'tell', elements },
    })) as never,
    count: assign({ count: ({ context }) => context.count + 1 }),
    keep: assign(({ context, event }: any) => ({
      elements: [
        ...new Set([...context.elements, ...(event.body.elements ?? [event.body.element])]),
      ],
    })) as never,
    reply: reply() as never,
    replyWithElements: reply(({ context }: any) => ({ value: context.elements })) as never,
  },
} as never) as any;

const createNodeMachine = (config: object) =>
  node.createMachine({
    id: 'node',
    context: ({ input }: any) => ({ ...input, elements: [], count: 0 }),
    ...config,
  });

const read = { actions: 'replyWithElements' };

async function findViolation(
  config: object,
  workload: string,
  overrides: Partial<Bounds>,
): Promise<string> {
  const program = (toNodeDefinition(createNodeMachine(config)) as NodeDefinition).create({});
  const bounds = {
    ...DEFAULT_BOUNDS,
    nodeCount: 2,
    operations: 1,
    ...overrides,
  } as Bounds;
  const {
    end,
    problem,
    choices = [],
  } = await verifyCluster(program, findWorkload(workload), bounds, QUICK);
  // Replaying the counterexample must produce the same violation.
  const target = createMachineTarget(program, findWorkload(workload));
  const ending = getScenarioEnding(target, choices.length > 0 ? choices : ['start 2']);
  expect(ending.findings.map(summarizeFinding)).toEqual(problem === undefined ? [] : [problem]);
  return problem === undefined ? end : `${problem}, after ${choices.length - 1}`;
}

it('verify delivers a message early, in a state that ignores it', async () => {
  const closed = {
    initial: 'closed',
    states: { closed: { on: { open: 'open' } }, open: { on: { tell: { actions: 'keep' } } } },
    on: { read, add: { actions: ['keep', 'open', 'tell', 'reply'] } },
  };
  expect(await findViolation(closed, 'g-set', {})).toMatch(/: 0 \(lost\), after 2$/);
  expect(await findViolation(closed, 'g-set', { links: 'ordered' })).toBe('complete');
});

it('verify delivers an ignored message to unblock the next one on an ordered link', async () => {
  const ignoring = {
    initial: 'first',
    states: {
      first: { on: { add: { actions: ['keep', 'open', 'tell', 'reply'] } } },
      late: { on: { add: { actions: 'reply' } } },
    },
    on: { read, tell: { target: '.late', actions: 'keep' } },
  };
  const bounds = { operations: 2, links: 'ordered' } as const;
  expect(await findViolation(ignoring, 'g-set', bounds)).toBe('A value was lost: 1, after 4');
});

it('verify delivers every copy of identical messages', async () => {
  const twice = {
    on: {
      read: {
        actions: reply(({ context }: any) => ({
          value: context.count > 1 ? [] : context.elements,
        })),
      },
      add: { actions: ['keep', 'tell', 'tell', 'reply'] },
      tell: { actions: ['keep', 'count'] },
    },
  };
  expect(await findViolation(twice, 'g-set', {})).toMatch(/: 0 \(lost\)/);
});

it('verify advances the clock for a node that calls Date.now()', async () => {
  const expiring = {
    on: {
      read: {
        actions: reply(({ context }: any) => ({
          value: Date.now() < context.count ? context.elements : [],
        })),
      },
      add: { actions: ['keep', assign({ count: () => Date.now() + 100 }), 'reply'] },
    },
  };
  expect(await findViolation(expiring, 'g-set', { nodeCount: 1, timers: 1 })).toBe(
    'A value was lost: 0, after 2',
  );
});

it('verify rejects timers and promises created outside the state machine', async () => {
  const createConfig = (start: () => unknown) => ({
    on: { echo: { actions: ['reply', () => void start()] } },
  });
  const timer = findViolation(
    createConfig(() => setTimeout(() => {}, 100)),
    'echo',
    {},
  );
  await expect(timer).rejects.toThrow('calls setTimeout');
  const promise = findViolation(
    createConfig(() => Promise.resolve().then(() => {})),
    'echo',
    {},
  );
  await expect(promise).rejects.toThrow('creates a promise');
});

it('verify waits for a node that sends only after many timers', async () => {
  const slow = {
    initial: 'idle',
    states: {
      idle: {},
      counting: {
        after: {
          100: [
            {
              guard: ({ context }: any) => context.count < 40,
              target: 'counting',
              reenter: true,
              actions: 'count',
            },
            { target: 'idle', actions: 'tell' },
          ],
        },
      },
    },
    on: {
      read,
      tell: { actions: 'keep' },
      add: { target: '.counting', actions: ['keep', 'reply'] },
    },
  };
  expect(await findViolation(slow, 'g-set', {})).toBe('complete');
});

it('verify finds deadlocked clients and nodes', async () => {
  const silent = { on: { echo: { actions: 'count' } } };
  expect(await findViolation(silent, 'echo', {})).toBe(
    'deadlock: no messages or timers are pending, but clients are waiting for n0, after 1',
  );
  const ring = {
    initial: 'waiting',
    states: {
      waiting: { on: { open: 'working' } },
      working: { after: { 100: { target: 'waiting', actions: 'open' } } },
    },
  };
  expect(await findViolation(ring, 'echo', { operations: 0 })).toMatch(
    /^deadlock: no messages or timers are pending, but n0 and n1 are still waiting \(.*, after 0$/,
  );
});

it('verify finds a deadlock that occurs only if a killed node stays down', async () => {
  // n0 asks n1 to prepare and then sends the decision. After a restart, n0 resends the decision.
  const echo = reply(({ event }: any) => ({ echo: event.body.echo }));
  const twoPhases = {
    initial: 'begun',
    states: {
      begun: {
        always: [
          { guard: ({ context }: any) => context.nodeId === 'n0', target: 'managing' },
          { target: 'working' },
        ],
      },
      managing: {
        entry: 'tell',
        on: { echo: { actions: [echo, 'open'] }, open: { actions: 'tell' } },
      },
      working: { on: { echo: { actions: echo }, open: 'prepared' } },
      prepared: { entry: 'open', on: { tell: 'working' } },
    },
  };
  expect(await findViolation(twoPhases, 'echo', { kills: 1 })).toBe('complete');
  expect(await findViolation(twoPhases, 'echo', { kills: 1, stayDown: true })).toMatch(
    /^deadlock: no messages or timers are pending, but n1 is still waiting \(.*, after 4$/,
  );
});

it('describeBounds lists only the bounds that differ from the defaults', () => {
  const bounds = {
    ...DEFAULT_BOUNDS,
    timers: 2,
    drops: 1,
    links: 'ordered',
  } as Bounds;
  expect(describeBounds(bounds)).toBe(
    'with at most 2 timers and 1 dropped message, on ordered links',
  );
  expect(describeBounds(DEFAULT_BOUNDS)).toBe('');
});
