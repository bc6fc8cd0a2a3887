import { describe, expect, it } from '@jest/globals';
import { buildTopology } from '../../../../src/harness/cluster/network/topologies.ts';
import { getLinkKey } from '../../../../src/harness/stepper/step-runner.ts';
import { getCrownPosition } from '../../../../src/web/shared/ring/captions.ts';
import { layOutRing } from '../../../../src/web/shared/ring/layout.ts';

const size = { width: 1000, height: 800 };

function countRows(count: number, name: 'grid' | 'total' | 'line') {
  const ids = Array.from({ length: count }, (_, index) => `n${index}`);
  const links = Object.entries(buildTopology(name, ids)).flatMap(([id, others]) =>
    others.map((other) => getLinkKey(id, other)),
  );
  const { nodes } = layOutRing(size, ids, { links });
  return new Set([...nodes.values()].map(({ y }) => Math.round(y))).size;
}

describe('layOutRing', () => {
  it.each([
    [25, 'grid', 5],
    [12, 'grid', 3],
    [25, 'total', 13],
    [25, 'line', 13],
    [5, 'grid', 3],
  ] as const)('arranges %i nodes with a %s topology in %i rows', (count, name, rows) => {
    expect(countRows(count, name)).toBe(rows);
  });

  it.each([
    [1100, 660],
    [1600, 700],
    [390, 560],
  ])('keeps 25 nodes from overlapping on a stage of %i x %i pixels', (width, height) => {
    const ids = Array.from({ length: 25 }, (_, index) => `n${index}`);
    const { nodes, radius } = layOutRing({ width, height }, ids);
    const positions = [...nodes.values()];
    const gaps = positions.map(({ x, y }, index) => {
      const next = positions.at(index - 1)!;
      return Math.hypot(next.x - x, next.y - y) - 2 * radius;
    });
    expect(Math.min(...gaps)).toBeGreaterThan(0);
  });

  it.each([5, 10, 13, 25])('leaves room for a crown on each of %i nodes', (count) => {
    const ids = Array.from({ length: count }, (_, index) => `n${index}`);
    const layout = layOutRing(size, ids, { isLarge: true });
    const crowns = [...layout.nodes.values()].map((position) => getCrownPosition(position, layout));
    expect(Math.min(...crowns.flatMap(({ x, y }) => [x, y]))).toBeGreaterThan(layout.unit);
  });
});
