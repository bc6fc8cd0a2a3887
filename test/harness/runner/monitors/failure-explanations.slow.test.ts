import { mkdtempSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { afterAll, describe, expect, it } from '@jest/globals';
import type { Fault } from '../../../../src/harness/faults/fault.ts';
import { writeReport } from '../../../../src/harness/report/write-report.ts';
import { RunWriter } from '../../../../src/harness/results/run-writer.ts';
import { describeOutcome } from '../../../../src/harness/results/summary/describe-outcome.ts';
import { runSimulation } from '../../../../src/harness/runner/simulate.ts';
import { completeOptions } from '../../../../src/harness/runner/test-options.ts';
import type { NodeProgram } from '../../../../src/node/api/define-node.ts';
import { type Flaws, createGossipNode } from '../../../support/nodes/gossip-node.ts';
import { createPlainReply, createPlainProgram } from '../../../support/plain/plain-program.ts';
import { createMachineProgram } from '../../../support/simulated-test.ts';

const root = mkdtempSync(join(tmpdir(), 'causes-'));
afterAll(() => rmSync(root, { recursive: true }));

/** Runs a short simulated test and returns its summary followed by the node logs. */
async function getOutput(workload: string, program: NodeProgram, schedule: Fault[] = []) {
  const options = completeOptions({
    workload,
    nodeCount: 2,
    timeLimit: 4,
    quietTime: 1,
    rate: 50,
    seed: 1,
    schedule,
  });
  const run = { options, isSimulated: true, node: { bin: 'node', args: [] } };
  const store = new RunWriter(root, run, () => '');
  const logs: string[] = [];
  const onLog = (_node: string, text: string) => void logs.push(text);
  const outcome = await runSimulation({ options, program, journals: [store], onLog });
  await store.end(outcome, { 'valid?': outcome.results['valid?'], reason: null });
  const { results } = writeReport(store.folder);
  return [
    describeOutcome({ ...outcome, results }, options, { rules: 'maelstrom' }),
    ...new Set(logs),
  ].join('\n');
}

const kills = (...times: [node: string, from: number][]): Fault[] =>
  times.map(([node, from]) => ({ kind: 'kill', from, to: from + 0.5, nodes: [node] }));

/** The bugs in the nodes and the faults to inject. */
type Case = [flaws: Flaws, faults?: Fault[]];

/**
 * Each case has a message, a scenario that produces it, and a similar scenario that must not
 * produce it.
 */
const replicationCases: [says: string, wrong: Case, right: Case][] = [
  [
    'No read from n1 included value 0. The "gossip" message that arrived at n1 from n0 at 0.10 s listed 0',
    [{ ignoresOthers: true }],
    [{}],
  ],
  ['Unknown message type "gossip"', [{ ignoresOthers: true }], [{}]],
  ['The nodes sent no messages to each other', [{ isQuiet: true }], [{ ignoresOthers: true }]],
  ['Reads contained several copies', [{ keepsAgain: true }], [{}]],
  // A duplicated value must not be reported as lost.
  ['was lost in a crash', [{}, kills(['n0', 2], ['n1', 2])], [{ keepsAgain: true }]],
  [
    'was lost in a crash: all 2 nodes received it but were killed at 2.00 s',
    [{}, kills(['n0', 2], ['n1', 2])],
    [{}, kills(['n0', 1], ['n1', 2])],
  ],
  [
    'never reached n0: only n1 had the value, and it was killed at 2.00 s',
    [{}, kills(['n1', 2])],
    [{}, kills(['n0', 2], ['n1', 2])],
  ],
  ['Action "tellOther" is not implemented', [{ telling: 'tellOther' }], [{}]],
  ['unknown event type "sned"', [{ emits: 'sned' }], [{}]],
];

/** Caches the output by scenario, because many cases share the same correct scenario. */
const outputCache = new Map<string, Promise<string>>();

function getCachedOutput(workload: 'broadcast' | 'g-set', [flaws, faults]: Case): Promise<string> {
  const key = JSON.stringify([workload, flaws, faults]);
  const text =
    outputCache.get(key) ??
    getOutput(workload, createMachineProgram(createGossipNode(workload, flaws)), faults);
  outputCache.set(key, text);
  return text;
}

describe.each(['broadcast', 'g-set'] as const)('the output of a %s test', (workload) => {
  it.each(replicationCases)(
    'contains this explanation only when it applies: %s',
    async (expectedText, matchingCase, similarCase) => {
      expect(await getCachedOutput(workload, matchingCase)).toContain(expectedText);
      expect(await getCachedOutput(workload, similarCase)).not.toContain(expectedText);
    },
  );

  it('states the cause of a lost value once, in the summary line', async () => {
    const lines = (await getCachedOutput(workload, [{}, kills(['n1', 2])])).split('\n');
    const [, cause = ''] = /\. (Value \d+ never reached .*)/.exec(lines[1] as string) ?? [];
    expect(lines.filter((line) => line.includes(cause))).toEqual([lines[1]]);
  });
});

/**
 * Creates nodes that execute transactions, each on its own store or, with `areOne`, on one shared
 * store. If `fillsIn` is false, reads return null.
 */
function createTransactionProgram({ fillsIn = true, areOne = false }): NodeProgram {
  return createPlainProgram(['txn'], () => {
    const stores = new Map<string, Map<unknown, unknown>>();
    return (node, src, body) => {
      const store = stores.get(areOne ? '' : node) ?? new Map<unknown, unknown>();
      stores.set(areOne ? '' : node, store);
      const txn = (body.txn as [string, unknown, unknown][]).map(([f, key, value]) => {
        if (f === 'r') return [f, key, fillsIn ? (store.get(key) ?? null) : null];
        store.set(key, f === 'w' ? value : [...((store.get(key) as []) ?? []), value]);
        return [f, key, value];
      });
      return [createPlainReply(src, body, { txn })];
    };
  });
}

describe.each(['txn-rw-register', 'txn-list-append'])('the output of a %s test', (workload) => {
  it.each([
    ['even after a write to the same key in the same transaction', { fillsIn: false }, {}],
    ['Check that nodes replicate writes to each other', {}, { areOne: true }],
  ])(
    'contains this explanation only when it applies: %s',
    async (expectedText, matchingCase, similarCase) => {
      expect(await getOutput(workload, createTransactionProgram(matchingCase))).toContain(
        expectedText,
      );
      expect(await getOutput(workload, createTransactionProgram(similarCase))).not.toContain(
        expectedText,
      );
    },
  );
});
