import {
  classifyCycle,
  type CycleClass,
} from '../../../../../src/harness/checkers/transactions/graph/cycles.ts';
import {
  DEPENDENCIES,
  type Dependency,
  type DependencyGraph,
  isStrongestEdgeType,
  JUNCTION_EDGE,
  getEdgeTarget,
  getEdgeType,
} from '../../../../../src/harness/checkers/transactions/graph/dependency-graph.ts';

/**
 * The dependency types between each pair of transactions, with junction vertices resolved. If an
 * edge type subsumes the others, only that type is listed.
 */
export type Matrix = Dependency[][][];

/** Converts a dependency graph to an adjacency matrix of its transactions. */
export function toDependencyMatrix(graph: DependencyGraph): Matrix {
  const { transactionCount, rows } = graph;
  return rows.slice(0, transactionCount).map((edges) => {
    const row = Array.from({ length: transactionCount }, () => new Set<number>());
    for (const edge of edges) {
      for (const target of resolveJunction(graph, getEdgeTarget(edge))) {
        row[target]?.add(getEdgeType(edge));
      }
    }
    return row.map((types) => {
      const strongest = Math.min(...types);
      const retainedTypes = isStrongestEdgeType(strongest) ? [strongest] : [...types];
      return retainedTypes.flatMap((type) => DEPENDENCIES[type] ?? []);
    });
  });
}

/**
 * Returns the transactions that a junction leads to, or the vertex itself if it is a transaction.
 */
function resolveJunction({ transactionCount, rows }: DependencyGraph, vertex: number) {
  const seen = new Set([vertex]);
  for (const v of seen) {
    if (v < transactionCount) continue;
    for (const edge of rows[v] ?? []) {
      if (getEdgeType(edge) !== JUNCTION_EDGE)
        throw new Error('Unexpected typed edge from a junction vertex');
      seen.add(getEdgeTarget(edge));
    }
  }
  return [...seen].filter((v) => v < transactionCount);
}

/** Enumerates all simple cycles and returns the shortest length for each cycle class. */
export function findShortestCyclesNaively(matrix: Matrix): Map<string, number> {
  const shortest = new Map<string, number>();
  const path: number[] = [];
  const walk = (start: number, steps: Dependency[]) => {
    const last = path.at(-1) as number;
    matrix[last]?.forEach((types, next) => {
      if (next < start) return;
      for (const step of types) {
        if (next === start) {
          const name = formatCycleClass(classifyCycle([...steps, step]));
          shortest.set(name, Math.min(path.length, shortest.get(name) ?? Infinity));
        } else if (!path.includes(next)) {
          path.push(next);
          walk(start, [...steps, step]);
          path.pop();
        }
      }
    });
  };
  matrix.forEach((_, start) => {
    path.push(start);
    walk(start, []);
    path.pop();
  });
  return shortest;
}

export function formatCycleClass({ kind, realtime }: CycleClass): string {
  return realtime ? `${kind}, realtime` : kind;
}
