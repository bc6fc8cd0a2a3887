import { expect, test } from '@jest/globals';
import actorStore from '../../src/actors/store/actors.ts';
import type { NodeProgram } from '../../src/node/api/define-node.ts';
import type { SidecarNode } from '../../src/node/api/sidecar.ts';
import type { FaultKind } from '../../src/harness/faults/fault.ts';
import { Budget } from '../../src/harness/fuzzer/budget.ts';
import { type FailingTest } from '../../src/harness/fuzzer/shrinking-test.ts';
import { shrink } from '../../src/harness/fuzzer/shrink.ts';
import { runSimulation } from '../../src/harness/runner/simulate.ts';
import { completeOptions, resolveFaultSchedule } from '../../src/harness/runner/test-options.ts';
import { parseNodeArguments } from '../../src/node/runtime/options/command-line.ts';
import { actorsNode } from '../../src/actors/actors-node.ts';
import shop from '../support/actors/shop.ts';
import { hasStrictFailure } from '../support/is-wrong.ts';
import { runs, some } from '../support/runs.ts';

const correctProgram = parseNodeArguments(
  actorsNode(shop, actorStore, 'shop') as typeof actorStore,
  [],
);

const startSidecar = correctProgram.startSidecar as NonNullable<NodeProgram['startSidecar']>;

/** Creates a node program whose request handler sees a modified copy of the replicated state. */
const withModifiedState = (modify: (state: any) => object): NodeProgram => ({
  ...correctProgram,
  startSidecar: (node) => {
    const handler = startSidecar(node);
    const hear = handler.hear.bind(handler);
    handler.hear = (event: any) =>
      hear({ ...event, state: { ...event.state, ...modify(event.state) } });
    return handler;
  },
});

/** Creates a node program whose requests to the actor store go through a wrapper. */
const withStoreWrapper = (
  wrap: (node: SidecarNode) => SidecarNode['requestMachine'],
): NodeProgram => ({
  ...correctProgram,
  startSidecar: (node) => startSidecar({ ...node, requestMachine: wrap(node) }),
});

/**
 * Each injected bug, with the node program that has it, the expected finding, and the fault that
 * exposes it.
 */
const bugs: [bug: string, program: NodeProgram, finding: string, culprit: FaultKind][] = [
  [
    'loses timers on failover',
    withModifiedState(({ actors }) => ({
      actors: new Map(
        Array.from(actors, ([id, actor]: any) => [id, { ...actor, dueAt: undefined }]),
      ),
    })),
    'lost timer',
    'kill',
  ],
  [
    'applies duplicate events',
    withModifiedState(() => ({ keys: new Map(), earlierKeys: new Map() })),
    'repeated',
    'loss',
  ],
  [
    'starts effects before the commit',
    withStoreWrapper((node) => async (body) => {
      const reply = node.requestMachine(body);
      return body.type === 'keep' ? { type: 'keep_ok' } : reply;
    }),
    'lost',
    'kill',
  ],
];

function createTest(seed: number, program: NodeProgram, fault: FaultKind): FailingTest {
  const load = { workload: 'actors', nodeCount: 3, timeLimit: 6, rate: 10, disk: 'keep' } as const;
  const nemesis: FaultKind[] = [fault];
  return { options: completeOptions({ ...load, nemesis, nemesisInterval: 1.5, seed }), program };
}

const getFindings = async (failing: FailingTest) => {
  const { results } = await runSimulation(failing);
  return hasStrictFailure(results) ? results.findings.filter(({ count }) => count > 0) : [];
};

test.each(some(bugs, 1))(
  'randomized testing detects a node that %s and shrinks the failure',
  async (_, program, finding, fault) => {
    let seed = 1;
    while ((await getFindings(createTest(seed, program, fault))).length === 0) {
      expect(++seed).toBeLessThan(20);
    }
    const failing = createTest(seed, program, fault);
    const { options } = await shrink(failing, new Budget({ runs: runs(8, 200), seconds: 600 }));
    expect(options.schedule?.length).toBeLessThanOrEqual(
      resolveFaultSchedule(failing.options).length,
    );
    expect(options.operations?.length).toBeLessThan(failing.options.rate * 3);
    const findings = await getFindings({ ...failing, options });
    // The finding is either a lost event or a lost timer.
    expect(findings.map(({ type }) => type).join()).toContain(finding);
    expect(await getFindings({ ...failing, options, program: correctProgram })).toEqual([]);
  },
  900_000,
);
