import { describe, expect, it } from '@jest/globals';
import linKv, { view } from '../../../machines/lin-kv/lin-kv.ts';
import promiseNode from '../../../machines/how-to/promise.ts';
import { defineProtocol, Json, reply, request } from 'maelstate';
import { fromPromise, setup } from 'xstate';
import { fast } from 'maelstate/fast';
import { createRaftMachine } from '../../../src/replication/raft/machine.ts';
import gossip from '../../support/nodes/flood.ts';
import tellOnce from '../../support/nodes/tell-once.ts';
import { type NodeDefinition, toNodeDefinition } from '../../../src/node/api/define-node.ts';
import { convertFailureToScenario } from '../../../src/harness/fuzzer/to-scenario.ts';
import { findInvariantViolations } from '../../../src/harness/scenario/invariant-violations.ts';
import { createMachineTarget } from '../../../src/harness/stepper/machine-target.ts';
import { runSimulation } from '../../../src/harness/runner/simulate.ts';
import {
  completeOptions,
  type GivenOptions,
  resolveTestWorkload,
} from '../../../src/harness/runner/test-options.ts';

const program = (toNodeDefinition(gossip) as NodeDefinition).create({});
const sendOnceProgram = (toNodeDefinition(tellOnce) as NodeDefinition).create({});
const createScenario = (options: Partial<GivenOptions>) =>
  convertFailureToScenario(
    completeOptions({ workload: 'broadcast', nodeCount: 3, timeLimit: 2, seed: 1, ...options }),
    program,
  );

describe('convertFailureToScenario', () => {
  it('returns a minimal scenario', async () => {
    const choices = await createScenario({
      schedule: [{ kind: 'kill', from: 1, to: 1.5, nodes: ['n0', 'n1', 'n2'] }],
    });
    expect(choices).toEqual(['start 3 grid', 'ask n2 broadcast 0', 'kill n2']);
  });

  it('loses the first value in the report, even if other values were lost earlier', async () => {
    const load = { workload: 'g-set', concurrency: 10, timeLimit: 10, seed: 1 };
    const options = completeOptions({ ...load, nemesis: ['partition'] });
    const { results } = await runSimulation({ options, program: sendOnceProgram });
    expect(results.findings[0]?.evidence[0]?.value).toBe(3);
    expect(await convertFailureToScenario(options, sendOnceProgram)).toEqual([
      'start 5 grid',
      'ask n1 add 3',
      'drop n1 n2',
    ]);
  });

  it('reproduces the error that stopped a node', async () => {
    const actions = {
      store: ({ event }: any) => {
        if (event.body.message === 3) throw new RangeError('no room for 3');
      },
    };
    const schemas = defineProtocol({ topology: request(), broadcast: request({ message: Json }) });
    const machine = setup({ schemas, actions }).createMachine({
      on: { topology: { actions: reply() }, broadcast: { actions: ['store', reply()] } },
    } as never);
    const options = completeOptions({ workload: 'broadcast', nodeCount: 2, timeLimit: 5, seed: 1 });
    const choices = await convertFailureToScenario(
      options,
      (toNodeDefinition(machine) as NodeDefinition).create({}),
    );
    expect(choices).toEqual(['start 2 grid', expect.stringMatching(/^ask n\d broadcast 3$/)]);
  });

  it('reproduces a wrong reply that a promise computed', async () => {
    const actors = { compute: fromPromise<Json, Json>(async () => 'wrong') };
    const node = toNodeDefinition(promiseNode.provide({ actors })) as NodeDefinition;
    const options = completeOptions({ workload: 'echo', nodeCount: 1, timeLimit: 1, seed: 1 });
    expect(await convertFailureToScenario(options, node.create({}))).toEqual([
      'start 1 grid',
      expect.stringMatching(/^ask n0 echo /),
    ]);
  });

  it('returns undefined for a test that passes', async () => {
    expect(await createScenario({})).toBeUndefined();
  });

  it('returns a short scenario for a long test of nodes that use time and random numbers', async () => {
    const isRead = ({ type }: { type: string }) => type === 'read';
    const service = { ...linKv.service, isRead: () => false, isStaleRead: isRead };
    const stale = { ...linKv.create({}), machine: fast(createRaftMachine(service)) };
    const load = { workload: 'lin-kv', concurrency: 6, rate: 100, latency: 10 };
    const options = completeOptions({ ...load, nodeCount: 3, timeLimit: 2, seed: 1 });
    const choices = (await convertFailureToScenario(options, stale)) ?? [];
    expect(choices.length).toBeGreaterThan(0);
    expect(choices.length).toBeLessThanOrEqual(25);
    expect(choices.at(-1)).toMatch(/^ask n\d read /);
  });

  it('reproduces the reported Raft invariant violation when one vote is a quorum', async () => {
    const guards = { hasVoteQuorum: () => true };
    const machine = fast(createRaftMachine(linKv.service).provide({ guards }));
    const raft = { ...linKv.create({}), machine, view };
    const nemesis = { nemesis: ['partition' as const], nemesisInterval: 1 };
    const testOptions = { workload: 'lin-kv', nodeCount: 3, timeLimit: 3, seed: 229, ...nemesis };
    const options = completeOptions(testOptions);
    const choices = (await convertFailureToScenario(options, raft)) ?? [];
    expect(choices.length).toBeLessThanOrEqual(20);
    const target = createMachineTarget(raft, resolveTestWorkload(options));
    expect(findInvariantViolations(target, choices).at(-1)?.name).toMatch(
      /^the leader of term \d is missing a committed entry$/,
    );
  });
});
