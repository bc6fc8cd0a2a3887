import { describe, expect, it } from '@jest/globals';
import { describeFault, type Fault } from '../../../../src/harness/faults/fault.ts';
import {
  type PartitionCuts,
  generateOneWayPartition,
  generatePartition,
  partitionShapes,
} from '../../../../src/harness/cluster/network/partition-shapes.ts';
import { Random } from '../../../../src/harness/cluster/time/random.ts';

const ids = (count: number) => Array.from({ length: count }, (_, index) => `n${index}`);

/**
 * Generates many partitions of a cluster with `count` nodes and returns those that have the given
 * shape.
 */
function samplePartitions(shape: string, count: number): PartitionCuts[] {
  const random = Random.fromSeed(count);
  const samples = Array.from({ length: 200 }, () => generatePartition(ids(count), random));
  return samples.filter((partition) => partition.shape === shape).map(({ cuts }) => cuts);
}

const canReceive = (cuts: PartitionCuts, node: string, other: string) =>
  !cuts[node]?.includes(other);
const getReachableSenders = (cuts: PartitionCuts, node: string, count: number) =>
  ids(count).filter((other) => canReceive(cuts, node, other));

/** Returns the sizes of the connected components in ascending order. */
function getComponentSizes(cuts: PartitionCuts, count: number): number[] {
  const components = new Set(
    ids(count).map((node) => getReachableSenders(cuts, node, count).join(' ')),
  );
  return [...components].map((component) => component.split(' ').length).toSorted((a, b) => a - b);
}

describe('generatePartition', () => {
  it('generates every shape', () => {
    for (const shape of partitionShapes)
      expect(samplePartitions(shape, 5).length).toBeGreaterThan(20);
  });

  it.each([
    ['one', 2, [1, 1]],
    ['one', 3, [1, 2]],
    ['one', 5, [1, 4]],
    ['majority', 2, [1, 1]],
    ['majority', 3, [1, 2]],
    ['majority', 4, [2, 2]],
    ['majority', 5, [2, 3]],
    ['majority', 25, [12, 13]],
    ['minority-third', 2, [1, 1]],
    ['minority-third', 5, [1, 4]],
    ['minority-third', 7, [2, 5]],
    ['minority-third', 25, [8, 17]],
  ])('shape %s splits %d nodes into components of sizes %j', (shape, count, sizes) => {
    for (const cuts of samplePartitions(shape, count))
      expect(getComponentSizes(cuts, count)).toEqual(sizes);
  });

  it.each([
    [{ n0: ['n1', 'n2'], n1: ['n0'], n2: ['n0'] }, 'n0 partitioned from n1 n2'],
    [{ n0: ['n2', 'n1'] }, 'n0 cannot receive from n1 n2'],
    [
      { n0: ['n2'], n1: ['n2'], n2: ['n1'] },
      'n0 n1 cannot receive from n2; n2 cannot receive from n1',
    ],
    [{}, 'no links affected'],
  ])('the partition %j is described as "%s"', (cuts, text) => {
    const fault = { kind: 'partition', from: 0, to: 1, shape: 'one', cuts } as Fault;
    expect(describeFault(fault)).toBe(text);
  });

  it.each(['one', 'majority', 'minority-third'])('shape %s blocks both directions', (shape) => {
    for (const cuts of samplePartitions(shape, 7)) {
      for (const node of ids(7)) {
        for (const other of ids(7)) {
          expect(canReceive(cuts, node, other)).toBe(canReceive(cuts, other, node));
        }
      }
    }
  });

  it.each([3, 4, 5, 6, 7, 9, 25])(
    'shape majorities-ring gives each of %d nodes a different minimal majority',
    (count) => {
      for (const cuts of samplePartitions('majorities-ring', count)) {
        const senders = ids(count).map((node) => getReachableSenders(cuts, node, count));
        for (const [index, others] of senders.entries()) {
          expect(others).toHaveLength(Math.floor(count / 2) + 1);
          expect(others).toContain(`n${index}`);
        }
        expect(new Set(senders.map((others) => others.join(' '))).size).toBe(count);
      }
    },
  );
});

describe('generateOneWayPartition', () => {
  it.each([2, 3, 4, 5, 25])(
    'blocks only the inbound messages of some nodes in a cluster of %d',
    (count) => {
      const random = Random.fromSeed(1);
      for (let attempt = 0; attempt < 100; attempt++) {
        const { shape, cuts } = generateOneWayPartition(ids(count), random);
        const isolatedNodes = Object.keys(cuts);
        expect(isolatedNodes).toHaveLength(shape === 'one' ? 1 : Math.floor(count / 2));
        for (const node of isolatedNodes) {
          const rest = ids(count).filter((other) => !isolatedNodes.includes(other));
          expect(cuts[node]?.toSorted()).toEqual(rest.toSorted());
          for (const other of rest) expect(canReceive(cuts, other, node)).toBe(true);
        }
      }
    },
  );
});
