import { describe, expect, it, jest } from '@jest/globals';
import { StateMachine } from 'xstate';
import broadcast from '../../machines/broadcast/broadcast.ts';
import gCounter from '../../machines/g-counter/g-counter.ts';
import linKv from '../../machines/lin-kv/lin-kv.ts';
import txnRwRegister from '../../machines/txn-rw-register/txn-rw-register.ts';
import simpleGossip from '../../machines/simple-gossip/simple-gossip.ts';
import echo from '../../machines/echo/echo.ts';
import uniqueIds from '../../machines/unique-ids/unique-ids.ts';
import type { Inspection } from '../../src/node/inspector/inspection.ts';
import { faultKinds } from '../../src/harness/faults/fault.ts';
import { completeOptions } from '../../src/harness/runner/test-options.ts';
import { runSimulation } from '../../src/harness/runner/simulate.ts';
import {
  getOptionDefaults,
  type NodeDefinition,
  toNodeDefinition,
} from '../../src/node/api/define-node.ts';

const plain: [string, NodeDefinition, string][] = [
  ['echo', toNodeDefinition(echo) as NodeDefinition, 'echo'],
  ['unique-ids', toNodeDefinition(uniqueIds) as NodeDefinition, 'unique-ids'],
  ['simple-gossip', toNodeDefinition(simpleGossip) as NodeDefinition, 'broadcast'],
];

/** Gossip and Raft nodes, which opt in to `maelstate/fast`. */
const accelerated: [string, NodeDefinition, string][] = [
  ['broadcast', broadcast, 'broadcast'],
  ['g-counter', gCounter, 'g-counter'],
  ['txn-rw-register', txnRwRegister, 'txn-rw-register'],
  ['lin-kv', linKv, 'lin-kv'],
];

const noopInspection: Inspection = { observe: () => {}, sent: () => {}, stop: () => {} };

/**
 * Simulates a node under every fault, and returns a trace of its logs, operations, and messages.
 */
async function run(node: NodeDefinition, workload: string, isInspected = false) {
  const options = completeOptions({
    workload,
    timeLimit: 4,
    rate: 20,
    latency: 20,
    latencyDist: 'exponential',
    nemesis: faultKinds,
    nemesisInterval: 1,
    seed: 5,
  });
  const trace: string[] = [];
  await runSimulation({
    options,
    program: node.create(getOptionDefaults(node.options)),
    onLog: (name, text) => trace.push(`${name} ${text}`),
    journals: [
      {
        add: (event) => trace.push(JSON.stringify(event)),
        sent: (parcel, time) => trace.push(JSON.stringify({ time, parcel })),
        received: () => {},
      },
    ],
    ...(isInspected && { inspect: () => noopInspection }),
  });
  return trace;
}

/** Returns the number of events that XState's own interpreter processed during a simulation. */
async function countXStateEvents(node: NodeDefinition, workload: string): Promise<number> {
  const search = jest.spyOn(StateMachine.prototype, 'getTransitionData');
  await run(node, workload);
  const { length } = search.mock.calls;
  search.mockRestore();
  return length;
}

describe('interpreter selection', () => {
  it.each(plain)('%s runs on the XState interpreter', async (_, node, workload) => {
    expect(await countXStateEvents(node, workload)).toBeGreaterThan(50);
  });

  it.each(accelerated)('%s runs on the fast interpreter', async (_, node, workload) => {
    await run(node, workload); // The first run includes the compatibility check, which uses XState.
    expect(await countXStateEvents(node, workload)).toBeLessThan(10); // XState still handles stopping a node.
  });

  it.each(accelerated)(
    '%s produces the same trace on both interpreters',
    async (_, node, workload) => {
      const trace = await run(node, workload);
      expect(trace.length).toBeGreaterThan(150);
      expect(trace).toEqual(await run(node, workload, true)); // Inspected nodes run on XState.
    },
  );
});
