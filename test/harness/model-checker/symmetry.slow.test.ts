import { expect, it } from '@jest/globals';
import simpleGossip, { view as gossipView } from '../../../machines/simple-gossip/simple-gossip.ts';
import { type NodeDefinition, toNodeDefinition } from '../../../src/node/api/define-node.ts';
import type { View } from '../../../src/node/api/view.ts';
import { Random } from '../../../src/harness/cluster/time/random.ts';
import { runs } from '../../support/runs.ts';
import { searchTwoPhaseCommit } from './models/search-all.ts';
import { symmetricView } from './models/two-phase-commit.ts';
import {
  compareSearches,
  compareRandomProtocol,
  expectFewCuts,
  symmetry,
} from './compare-searches.ts';

/**
 * Counts the states of two-phase commit, treating permutations of the resource managers as equal.
 */
function countEquivalenceClasses(managers: number): number {
  interface Manager {
    is: string;
    hasTold: boolean;
    isKnown: boolean;
  }
  const seen = new Set<string>();
  const stack: { decision: string; nodes: Manager[] }[] = [];
  const reach = (decision: string, nodes: Manager[]) => {
    const key = JSON.stringify([decision, nodes.map((node) => JSON.stringify(node)).toSorted()]);
    if (seen.has(key)) return;
    seen.add(key);
    stack.push({ decision, nodes });
  };
  reach(
    '',
    Array.from({ length: managers }, () => ({ is: 'working', hasTold: false, isKnown: false })),
  );
  for (let state = stack.pop(); state; state = stack.pop()) {
    const { decision, nodes } = state;
    if (decision === '') reach('aborted', nodes);
    if (decision === '' && nodes.every(({ isKnown }) => isKnown)) reach('committed', nodes);
    for (const [index, node] of nodes.entries()) {
      const become = (changes: Partial<Manager>) =>
        reach(decision, nodes.with(index, { ...node, ...changes }));
      if (decision === '' && node.hasTold) become({ isKnown: true });
      if (decision !== '') become({ is: decision });
      if (node.is !== 'working') continue;
      become({ is: 'prepared', hasTold: true });
      become({ is: 'aborted' });
    }
  }
  return seen.size;
}

it.each([3, 5])(
  'two-phase commit with %i managers has one state per symmetry class',
  (managers) => {
    expect(searchTwoPhaseCommit(managers, symmetricView).count).toBe(
      countEquivalenceClasses(managers),
    );
  },
);

it('verify with symmetry agrees with the reference search on random protocols', async () => {
  const runCount = runs(8, 1000);
  let comparedCount = 0;
  for (let run = 0; run < runCount; run++) {
    const { isCut, real, naive } = await compareRandomProtocol(Random.fromSeed(run), true);
    if (isCut) continue;
    comparedCount++;
    expect({ run, ...real }).toEqual({ run, ...naive });
  }
  expectFewCuts(runCount - comparedCount, runCount);
}, 1_200_000);

it.each([0, 1])(
  'symmetry swaps only equivalent nodes of a topology, with %i kills',
  async (kills) => {
    const definition = toNodeDefinition(simpleGossip) as NodeDefinition;
    const bounds = { nodeCount: 3, operations: 1, timers: 1, kills };
    const symmetric: View<never> = {
      ...(gossipView as View<never>),
      symmetry: (name, value, owner) =>
        /^n\d$/.test(name) ? new Set(value) : symmetry(name, value, owner), // Neighbor lists.
    };
    const plain = await compareSearches(definition, 'broadcast', bounds, gossipView as View<never>);
    const { isCut, real, naive, states } = await compareSearches(
      definition,
      'broadcast',
      bounds,
      symmetric,
    );
    expect([isCut, real]).toEqual([false, naive]);
    expect(states).toBeLessThan(plain.states);
  },
);

it('verify rejects a view that combines `symmetry` with message numbers in `counts`', async () => {
  const view: View<never> = {
    node: () => ({}),
    counts: (name, value, _, as) => (name === 'nodeId' ? as.sent(1, 'n0') : value),
    symmetry,
  };
  const definition = toNodeDefinition(simpleGossip) as NodeDefinition;
  await expect(compareSearches(definition, 'broadcast', {}, view)).rejects.toThrow(/symmetry/);
});
