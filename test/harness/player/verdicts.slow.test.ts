import { expect, it } from '@jest/globals';
import { type AnyStateMachine, createMachine } from 'xstate';
import * as broadcast from '../../../machines/broadcast/broadcast.ts';
import * as echo from '../../../machines/echo/echo.ts';
import * as gCounter from '../../../machines/g-counter/g-counter.ts';
import * as gSet from '../../../machines/g-set/g-set.ts';
import * as linKv from '../../../machines/lin-kv/lin-kv.ts';
import * as pnCounter from '../../../machines/pn-counter/pn-counter.ts';
import tellOnce from '../../support/nodes/tell-once.ts';
import type { ScenarioTarget } from '../../../src/harness/stepper/stepper.ts';
import * as simpleGossip from '../../support/nodes/flood.ts';
import * as txnListAppend from '../../../machines/txn-list-append/txn-list-append.ts';
import * as txnRwRegister from '../../../machines/txn-rw-register/txn-rw-register.ts';
import * as uniqueIds from '../../../machines/unique-ids/unique-ids.ts';
import { getScenarioEnding } from '../../../src/harness/scenario/fault-free-run.ts';
import { findStepsToViolation } from '../../../src/harness/scenario/steps-to-violation.ts';
import { drainGenerator } from '../../../src/harness/stepper/turns.ts';
import { summarizeFinding } from '../../../src/harness/scenario/findings.ts';
import { predictFailure } from '../../../src/harness/player/predict-failure.ts';
import { createScenarioTarget } from '../../../src/harness/player/scenario-target.ts';

import { findWorkload } from '../../../src/harness/workloads/find-workload.ts';
import { type Bounds, DEFAULT_BOUNDS } from '../../../src/harness/model-checker/bounds.ts';
import { verifyCluster } from '../../../src/harness/model-checker/verify.ts';
import {
  getOptionDefaults,
  type NodeDefinition,
  type NodeModule,
  toNodeDefinition,
} from '../../../src/node/api/define-node.ts';

/** Creates a gossip node that sends to its neighbors every `afterMs` milliseconds. */
function createSlowGossip(afterMs: number, extraRegions: object = {}): NodeModule {
  const { config, implementations }: AnyStateMachine = simpleGossip.default;
  const waiting = {
    after: { [afterMs]: { target: 'waiting', reenter: true, actions: 'tellNeighbours' } },
  };
  const slow = { initial: 'waiting', states: { waiting } };
  const { initial: _, ...rest } = config;
  const states = { slow, ...extraRegions };
  const changed = { ...rest, type: 'parallel', states };
  return { default: createMachine(changed as never, implementations as never) };
}
const fast = {
  initial: 'waiting',
  states: { waiting: { after: { 100: { target: 'waiting', reenter: true } } } },
};

const broadcasted = ['start 3 line', 'ask n0 broadcast 7'];
const added = ['start 3', 'ask n1 add 7'];
const written = ['start 3', 'ask n0 write 0 1'];
const emptyRestart = ['kill n1', 'restart n1 empty'];

function getPrediction(target: ScenarioTarget, choices: readonly string[]): string | undefined {
  const steps = predictFailure(target, choices);
  let step = steps.next();
  while (!step.done) step = steps.next();
  return step.value?.text;
}

it.each([
  [['drop n0 n2'], 'Even without further faults, n2 will never receive value 7'],
  [
    ['ask n0 add 8', 'drop'],
    'Even without further faults, no node will ever return values 7 and 8',
  ],
])('predictFailure names the nodes that will miss a value after %s', (rest, text) => {
  const target = createScenarioTarget({ default: tellOnce }, 'g-set');
  expect(getPrediction(target, ['start 3', 'ask n0 add 7', ...rest])).toBe(text);
});

/** The last column is the expected violation, or an empty string if there is none. */
it.each<[string, NodeModule, string, string[], string]>([
  ['echo', echo, 'echo', ['start 1', 'ask n0 echo 1'], ''],
  ['unique IDs', uniqueIds, 'unique-ids', ['start 2', 'ask n0 generate', 'ask n1 generate'], ''],
  ['simple gossip', simpleGossip, 'broadcast', broadcasted, ''],
  [
    'simple gossip that is killed',
    simpleGossip,
    'broadcast',
    [...broadcasted, 'kill n0'],
    'A value was lost: 7',
  ],
  ['a slow timer', createSlowGossip(5000), 'broadcast', broadcasted, ''],
  ['a slow timer and a fast timer', createSlowGossip(5000, { fast }), 'broadcast', broadcasted, ''],
  [
    'a slow timer, killed',
    createSlowGossip(5000, { fast }),
    'broadcast',
    [...broadcasted, 'kill n0'],
    'A value was lost: 7',
  ],
  ['broadcast', broadcast, 'broadcast', broadcasted, ''],
  ['broadcast that is killed', broadcast, 'broadcast', [...broadcasted, 'kill n0'], ''],
  ['a set', gSet, 'g-set', added, ''],
  [
    'a set after a restart with an empty disk',
    gSet,
    'g-set',
    [...added, ...emptyRestart],
    'A value was lost: 7',
  ],
  ['a counter', gCounter, 'g-counter', added, ''],
  ['a PN-counter', pnCounter, 'pn-counter', added, ''],
  ['registers', linKv, 'lin-kv', written, ''],
  ['transactions', txnListAppend, 'txn-list-append', ['start 3'], ''],
  ['available transactions', txnRwRegister, 'txn-rw-register', ['start 3'], ''],
])(
  'the scenario ending, the prediction, and verify agree on %s',
  async (_, module, workload, choices, expected) => {
    const target = createScenarioTarget(module, workload);
    const summarizeAll = (findings: Parameters<typeof summarizeFinding>[0][] = []) =>
      findings.map(summarizeFinding).join('; ');
    expect(summarizeAll([...getScenarioEnding(target, choices).findings])).toBe(expected);

    const text =
      expected === '' ? undefined : 'Even without further faults, no node will ever return value 7';
    expect(getPrediction(target, choices)).toBe(text);

    expect(drainGenerator(findStepsToViolation(target, choices)).length > 0).toBe(expected !== '');

    const node = toNodeDefinition(module.default) as NodeDefinition;
    const program = {
      ...node.create(getOptionDefaults(node.options)),
      ...(module.view && { view: module.view }),
    };
    const bounds = { operations: 0, timers: 0, script: choices.join('\n') };
    const resolvedBounds = { ...DEFAULT_BOUNDS, ...bounds } as Bounds;
    const { problem = '', end } = await verifyCluster(
      program,
      findWorkload(workload),
      resolvedBounds,
    );
    expect([problem, end]).toEqual([expected, expected === '' ? 'complete' : 'problem']);
  },
);
