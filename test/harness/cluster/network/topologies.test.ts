import { describe, expect, it } from '@jest/globals';
import {
  buildTopology,
  topologyNames,
} from '../../../../src/harness/cluster/network/topologies.ts';

const ids = (count: number) => Array.from({ length: count }, (_, index) => `n${index}`);

describe('buildTopology', () => {
  it.each([
    ['line', 4, { n0: ['n1'], n1: ['n0', 'n2'], n2: ['n1', 'n3'], n3: ['n2'] }],
    [
      'grid',
      5,
      { n0: ['n3', 'n1'], n1: ['n4', 'n2', 'n0'], n2: ['n1'], n3: ['n0', 'n4'], n4: ['n1', 'n3'] },
    ],
    ['tree2', 5, { n0: ['n1', 'n2'], n1: ['n0', 'n3', 'n4'], n2: ['n0'], n3: ['n1'], n4: ['n1'] }],
    ['tree3', 5, { n0: ['n1', 'n2', 'n3'], n1: ['n0', 'n4'], n2: ['n0'], n3: ['n0'], n4: ['n1'] }],
    ['total', 3, { n0: ['n1', 'n2'], n1: ['n0', 'n2'], n2: ['n0', 'n1'] }],
  ] as const)('builds the %s topology for %d nodes', (name, count, expected) => {
    expect(buildTopology(name, ids(count))).toEqual(expected);
  });

  it.each(topologyNames)(
    'builds a symmetric, connected %s topology for any number of nodes',
    (name) => {
      for (const count of [1, 2, 3, 5, 13, 25]) {
        const topology = buildTopology(name, ids(count));
        const reached = new Set(['n0']);
        for (const id of reached) {
          for (const neighbor of topology[id] ?? []) {
            expect(topology[neighbor]).toContain(id);
            reached.add(neighbor);
          }
        }
        expect(reached.size).toBe(count);
      }
    },
  );

  // The output of Maelstrom 0.2.4's own functions.
  it.each([
    ['grid', 1, 'n0:'],
    [
      'grid',
      8,
      'n0:n3,n1 n1:n4,n2,n0 n2:n5,n1 n3:n6,n0,n4 n4:n7,n1,n5,n3 n5:n2,n4 n6:n3,n7 n7:n4,n6',
    ],
    [
      'grid',
      10,
      'n2:n6,n3,n1 n5:n9,n1,n6,n4 n8:n4,n9 n6:n2,n7,n5 n1:n5,n2,n0 n4:n8,n0,n5 n0:n4,n1 n9:n5,n8 n3:n7,n2 n7:n3,n6',
    ],
    ['line', 1, ''],
    ['line', 5, 'n0:n1 n4:n3 n1:n0,n2 n2:n1,n3 n3:n2,n4'],
    ['line', 9, 'n2:n1,n3 n5:n4,n6 n8:n7 n6:n5,n7 n1:n0,n2 n4:n3,n5 n0:n1 n3:n2,n4 n7:n6,n8'],
    ['total', 3, 'n0:n1,n2 n1:n0,n2 n2:n0,n1'],
    ['tree', 6, 'n0:n1,n2 n1:n0,n3,n4 n3:n1 n4:n1 n2:n0,n5 n5:n2'],
    ['tree3', 8, 'n0:n1,n2,n3 n1:n0,n4,n5,n6 n4:n1 n5:n1 n6:n1 n2:n0,n7 n7:n2 n3:n0'],
    ['tree4', 9, 'n2:n0 n5:n1 n8:n1 n6:n1 n1:n0,n5,n6,n7,n8 n4:n0 n0:n1,n2,n3,n4 n3:n0 n7:n1'],
  ] as const)('orders the %s topology of %d nodes as Maelstrom does', (name, count, expected) => {
    const entries = Object.entries(buildTopology(name, ids(count)));
    expect(entries.map(([id, neighbors]) => `${id}:${neighbors}`).join(' ')).toBe(expected);
  });
});
