import { describe, expect, it } from '@jest/globals';
import fc from '../../../support/fast-check.ts';
import {
  DEPENDENCIES,
  type DependencyGraph,
  DependencyGraphBuilder,
} from '../../../../src/harness/checkers/transactions/graph/dependency-graph.ts';
import { findCycles } from '../../../../src/harness/checkers/transactions/graph/cycles.ts';
import {
  classifyNaively,
  type Edge,
  findShortestCyclesNaively,
  type Matrix,
  toDependencyMatrix,
  formatCycleClass,
} from './support/all-cycles.ts';
import { runs } from '../../../support/runs.ts';

const VERTICES = 7;

/** Time edges always point forward, so they never form a cycle on their own. */
const edges = fc.array(
  fc
    .record({
      source: fc.nat(VERTICES - 1),
      target: fc.nat(VERTICES - 1),
      type: fc.constantFrom(...DEPENDENCIES),
    })
    .map(({ source, target, type }): Edge => {
      const isBackwards = type === 'time' && source > target;
      return isBackwards ? { source: target, target: source, type } : { source, target, type };
    }),
  { maxLength: 16 },
);

function build(edgeList: Edge[]): DependencyGraph {
  const graph = new DependencyGraphBuilder(VERTICES);
  for (const { source, target, type } of edgeList) graph.link(source, target, type);
  return graph.build();
}

/** Groups of cycle classes that a consistency model prohibits together. */
const LEVELS = [
  ['G0'],
  ['G0', 'G1c'],
  ['G0', 'G1c', 'G-single'],
  ['G0', 'G1c', 'G-single', 'G-nonadjacent'],
  ['G0', 'G1c', 'G-single', 'G-nonadjacent', 'G2-item'],
].flatMap((level) => [level, [...level, ...level.map((name) => `${name}, realtime`)]]);
/**
 * Classes whose shortest closed walk never repeats a transaction, so the search always finds them.
 */
const EXACT = ['G0', 'G1c', 'G-single', 'G2-item', 'G0, realtime'];

type Search = (edgeList: Edge[]) => ReturnType<typeof findCycles>;

const searchEdges: Search = (edgeList) => findCycles(build(edgeList));

/** Asserts that a search agrees with a brute-force enumeration of the graph's cycles. */
function compare(edgeList: Edge[], search: Search): void {
  const matrix = toDependencyMatrix(edgeList, VERTICES);
  const shortestCycles = findShortestCyclesNaively(matrix);
  const { cycles, incompleteSearches } = search(edgeList);
  expect(incompleteSearches).toEqual([]);
  for (const cycle of cycles) expectValidCycle(cycle, matrix);
  const found = new Map<string, number>();
  for (const cycle of cycles) {
    const name = formatCycleClass(cycle);
    found.set(name, Math.min(cycle.vertices.length, found.get(name) ?? Infinity));
  }
  const listViolatedLevels = (lengths: Map<string, number>) =>
    LEVELS.filter((level) => level.some((name) => lengths.has(name)));
  expect(listViolatedLevels(found)).toEqual(listViolatedLevels(shortestCycles));
  // With parallel edges, the search may report a more severe class for the same transactions.
  if (matrix.flat().some((types) => types.length > 1)) return;
  for (const name of EXACT)
    expect([name, found.get(name)]).toEqual([name, shortestCycles.get(name)]);
}

function expectValidCycle(
  { vertices, steps, kind, realtime }: ReturnType<typeof findCycles>['cycles'][number],
  matrix: Matrix,
): void {
  expect(new Set(vertices).size).toBe(vertices.length);
  for (const [i, vertex] of vertices.entries()) {
    expect(matrix[vertex]?.[vertices[(i + 1) % vertices.length] as number]).toContain(steps[i]);
  }
  expect({ kind, realtime }).toEqual(classifyNaively(steps));
}

describe('findCycles', () => {
  it('returns only real cycles and misses no severity level in random graphs', () => {
    const kinds = new Set<string>();
    fc.assert(
      fc.property(edges, (edgeList) => {
        for (const cycle of searchEdges(edgeList).cycles) kinds.add(formatCycleClass(cycle));
        compare(edgeList, searchEdges);
      }),
      { numRuns: runs(2000) },
    );
    expect(kinds.size).toBeGreaterThanOrEqual(7); // There are 10 classes.
  });

  it('the property detects an injected bug that ignores one edge type', () => {
    for (const ignoredType of ['ww', 'wr', 'rw'] as const) {
      const search: Search = (edgeList) =>
        searchEdges(edgeList.filter(({ type }) => type !== ignoredType));
      const property = fc.property(edges, (edgeList) => compare(edgeList, search));
      expect(fc.check(property, { numRuns: 2000, endOnFailure: true }).failed).toBe(true);
    }
  });

  it('the property detects an injected bug that classifies G-nonadjacent as G2-item', () => {
    const search: Search = (edgeList) => {
      const { cycles, incompleteSearches } = searchEdges(edgeList);
      const wrong = cycles.map((cycle) =>
        cycle.kind === 'G-nonadjacent' ? { ...cycle, kind: 'G2-item' as const } : cycle,
      );
      return { cycles: wrong, incompleteSearches };
    };
    const property = fc.property(edges, (edgeList) => compare(edgeList, search));
    expect(fc.check(property, { numRuns: 20_000, endOnFailure: true }).failed).toBe(true);
  });

  it('finds several cycle classes in a component of 20,000 transactions', () => {
    const count = 20_000;
    const graph = new DependencyGraphBuilder(count);
    for (let v = 0; v < count; v++) {
      graph.link(v, (v + 1) % count, v % 3 === 0 ? 'rw' : 'ww');
      graph.link(v, (v * 7 + 3) % count, v % 2 === 0 ? 'wr' : 'rw');
    }
    const { cycles } = findCycles(graph.build());
    expect(cycles.map(({ kind }) => kind)).toContain('G2-item');
    expect(cycles.some(({ kind }) => kind !== 'G2-item')).toBe(true);
  });

  it('finds a ring of 1,000 anti-dependencies without reaching the search limit', () => {
    const graph = new DependencyGraphBuilder(1000);
    for (let v = 0; v < 1000; v++) graph.link(v, (v + 1) % 1000, 'rw');
    const { cycles, incompleteSearches } = findCycles(graph.build());
    expect(cycles.map(({ kind, vertices }) => [kind, vertices.length])).toEqual([
      ['G2-item', 1000],
    ]);
    expect(incompleteSearches).toEqual([]);
  });
});

it('linkAll creates a number of edges that is linear in the sources and targets', () => {
  const builder = new DependencyGraphBuilder(20_000);
  const vertices = Array.from({ length: 20_000 }, (_, v) => v);
  builder.linkAll(vertices, vertices, 'rw');
  expect(builder.edgeCount).toBeLessThan(8 * 20_000);
});
