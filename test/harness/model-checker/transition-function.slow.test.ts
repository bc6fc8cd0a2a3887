import { expect, it } from '@jest/globals';
import gCounter, { view as counterView } from '../../../machines/g-counter/g-counter.ts';
import linKv from '../../../machines/lin-kv/lin-kv.ts';
import simpleGossip from '../../support/nodes/flood.ts';
import {
  getOptionDefaults,
  type NodeDefinition,
  toNodeDefinition,
} from '../../../src/node/api/define-node.ts';
import type { View } from '../../../src/node/api/view.ts';
import { Random } from '../../../src/harness/cluster/time/random.ts';
import { TransitionFunction } from '../../../src/harness/model-checker/model/transition-function.ts';
import type { NodeTransition } from '../../../src/harness/model-checker/model/node-transition.ts';
import { type NodeEvent, ModelNode } from '../../../src/harness/model-checker/model/model-node.ts';
import type { Body, Message } from '../../../src/node/wire/message.ts';
import { runs } from '../../support/runs.ts';

const STEPS = 25;

interface TestCase {
  node: NodeDefinition;
  requests: readonly Body[];
  countsTime: boolean;
  view?: View<never>;
  ids?: readonly string[];
  SearchedNode?: typeof ModelNode;
}

/**
 * Runs clusters with random events and compares each real transition with the transition that
 * `TransitionFunction` cached for an equivalent state.
 *
 * @returns The events that led to the first mismatch, or `undefined` if there is none.
 */
function findMismatch(testCase: TestCase): string | undefined {
  const { ids = ['n0', 'n1', 'n2'] } = testCase;
  const program = testCase.node.create(getOptionDefaults(testCase.node.options));
  const Node = testCase.SearchedNode ?? ModelNode;
  const create = (index: number) => {
    const init = { type: 'init', msg_id: 1, node_id: ids[index], node_ids: ids };
    return new Node({ id: ids[index] as string, seed: index + 1, program, setupRequests: [init] });
  };
  const transitions = new TransitionFunction(create, testCase.view, testCase.countsTime);
  const random = Random.fromSeed(1);
  for (let run = 0; run < runs(15, 1000); run++) {
    const nodes = ids.map((_, index) => create(index));
    const states = ids.map((_, index) => transitions.getUnstartedState(index));
    const inFlight: Message[] = [];
    const trace: string[] = [];
    /** Applies an event and returns whether the real and cached transitions match. */
    const applyEvent = (index: number, event: NodeEvent): boolean => {
      trace.push(`n${index}: ${JSON.stringify(event)}`);
      const [node, state] = [nodes[index] as ModelNode, states[index] as number];
      const number = transitions.events.intern(index, event);
      const cached = transitions.getTransition(state, number);
      const result = node.handle(event);
      const real = transitions.recordTransition(node, { state, event: number, result });
      inFlight.push(...result.sent.filter(({ dest }) => dest.startsWith('n')));
      states[index] = cached.next;
      const serialize = ({ next, sent, clientReplies }: NodeTransition) =>
        JSON.stringify([next, sent, clientReplies]);
      return serialize(cached) === serialize(real);
    };
    const step = (): boolean => {
      const index = random.index(ids.length);
      const { timers } = nodes[index] as ModelNode;
      const kind = random.pick([
        'deliver',
        'deliver',
        'deliver',
        'ask',
        'wait',
        'fire',
        'restart',
      ] as const);
      if (kind === 'deliver' && inFlight.length > 0) {
        const [message] = inFlight.splice(random.index(inFlight.length), 1) as [Message];
        return applyEvent(ids.indexOf(message.dest), message);
      }
      if (kind === 'ask') {
        return applyEvent(index, {
          src: 'c1',
          dest: `n${index}`,
          body: { ...random.pick(testCase.requests), msg_id: 1 },
        });
      }
      if (kind === 'wait') return applyEvent(index, { verb: 'pass' });
      if (kind === 'restart')
        return applyEvent(index, { verb: 'kill' }) && applyEvent(index, { verb: 'restart' });
      const first = timers.flatMap(({ after }, place) => (after.length === 0 ? place + 1 : []));
      return first.length === 0 || applyEvent(index, { verb: 'fire', place: random.pick(first) });
    };
    const isSame =
      ids.every((_, index) => applyEvent(index, { verb: 'restart' })) &&
      Array.from({ length: STEPS }, step).every(Boolean);
    if (!isSame) return trace.join('\n');
  }
  return undefined;
}

const counter = { node: gCounter, requests: [{ type: 'add', delta: 1 }, { type: 'read' }] };

it.each<[string, TestCase]>([
  [
    'simple gossip',
    {
      node: toNodeDefinition(simpleGossip) as NodeDefinition,
      requests: [{ type: 'broadcast', message: 1 }],
      countsTime: false,
    },
  ],
  ['a counter', { ...counter, countsTime: true }],
  ['a counter with state abstraction', { ...counter, countsTime: true, view: counterView }],
  [
    'two counters with state abstraction',
    { ...counter, countsTime: true, view: counterView, ids: ['n0', 'n1'] },
  ],
  [
    'Raft',
    {
      node: linKv,
      requests: [
        { type: 'write', key: 0, value: 1 },
        { type: 'read', key: 0 },
      ],
      countsTime: true,
    },
  ],
])('cached transitions match real transitions for %s', (_name, testCase) => {
  expect(findMismatch(testCase)).toBeUndefined();
});

it('the comparison detects a state key that omits a relevant property', () => {
  class ForgetfulNode extends ModelNode {
    override get memory(): unknown {
      const isIncluded = (name: string) => name !== 'received';
      return JSON.stringify(super.memory, (name, value) => (isIncluded(name) ? value : undefined));
    }
  }
  const testCase = { ...counter, countsTime: true, SearchedNode: ForgetfulNode };
  expect(findMismatch(testCase)).toMatch('n0');
});

it('the comparison detects a state key that omits the clock', () => {
  expect(findMismatch({ ...counter, countsTime: false })).toMatch('n0');
});
