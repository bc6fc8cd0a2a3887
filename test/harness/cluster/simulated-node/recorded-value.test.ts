import { inspect, isDeepStrictEqual } from 'node:util';
import { expect, it } from '@jest/globals';
import fc from 'fast-check';
import {
  areRecordingsEqual,
  recordValue,
  restoreValue,
} from '../../../../src/harness/cluster/simulated-node/recorded-value.ts';
import {
  serializeState,
  serializeView,
} from '../../../../src/harness/cluster/simulated-node/serialize-state.ts';
import { StringInterner } from '../../../../src/harness/model-checker/search/interning.ts';

const values = fc.anything({
  withDate: true,
  withMap: true,
  withSet: true,
  withTypedArray: true,
  maxDepth: 3,
});

/** Updates every object within a value in place. */
function scramble(value: unknown): void {
  if (typeof value !== 'object' || value === null) return;
  if (value instanceof Date) value.setTime(Number(value) === 1 ? 2 : 1);
  else if (ArrayBuffer.isView(value)) (value as Uint8Array).fill(1);
  else if (value instanceof Map || value instanceof Set) {
    [...value].flat().forEach(scramble);
    value.clear();
  } else {
    Object.values(value).forEach(scramble);
    if (Array.isArray(value)) value.unshift('added');
    else Object.assign(value, { added: true });
  }
}

it('restores the original until it is updated in place, and then an equal copy', () => {
  fc.assert(
    fc.property(fc.integer(), (seed) => {
      const [value, twin] = [0, 1].map(() => fc.sample(values, { seed, numRuns: 1 })[0]);
      const recording = recordValue(value);
      expect(restoreValue(recording)).toBe(value);
      expect(areRecordingsEqual(recording, recordValue(twin))).toBe(true);
      scramble(value);
      // Unlike `toEqual`, this treats two invalid dates as equal.
      expect(inspect(restoreValue(recording), { depth: null })).toBe(
        inspect(twin, { depth: null }),
      );
      const isUnchanged = Object.is(restoreValue(recording), value);
      expect(areRecordingsEqual(recording, recordValue(value, recording))).toBe(isUnchanged);
    }),
  );
});

it('keeps the unchanged items of an array that was updated in place', () => {
  const entry = { value: 1 };
  const entries = [entry];
  const recording = recordValue(entries);
  entries.unshift({ value: 2 });
  const restored = restoreValue(recording) as unknown[];
  expect(restored).toHaveLength(1);
  expect(restored[0]).toBe(entry);
});

interface Vertex {
  label: number;
  edges: Vertex[];
}

/** Builds a graph from the labels and the edge targets of its vertices. */
function buildGraph(specs: readonly (readonly [number, readonly number[]])[]): Vertex[] {
  const vertices = specs.map(([label]): Vertex => ({ label, edges: [] }));
  for (const [index, [, targets]] of specs.entries())
    vertices[index]!.edges.push(...targets.map((target) => vertices[target % specs.length]!));
  return vertices;
}

const graphs = fc.array(fc.tuple(fc.nat(1), fc.array(fc.nat(4), { maxLength: 3 })), {
  minLength: 1,
  maxLength: 5,
});

it('detects and undoes an update anywhere in cyclic data', () => {
  fc.assert(
    fc.property(graphs, fc.nat(), (specs, target) => {
      const [graph, twin] = [buildGraph(specs), buildGraph(specs)];
      const recording = recordValue(graph);
      expect(restoreValue(recording)).toBe(graph);
      expect(areRecordingsEqual(recording, recordValue(twin))).toBe(true);
      graph[target % graph.length]!.label += 2;
      expect(areRecordingsEqual(recording, recordValue(graph, recording))).toBe(false);
      const restored = restoreValue(recording) as Vertex[];
      const describeGraph = (vertices: Vertex[]) =>
        vertices.map(({ label, edges }) => [label, edges.map((edge) => vertices.indexOf(edge))]);
      expect(describeGraph(restored)).toEqual(describeGraph(twin));
    }),
  );
});

it('serializes two graphs identically if they are built alike, and never if they differ', () => {
  const parts = new StringInterner();
  const serializers = [
    serializeState,
    (value: unknown) => serializeView(value, (text) => parts.intern(text)),
  ];
  fc.assert(
    fc.property(graphs, fc.nat(), fc.nat(), (specs, source, target) => {
      const [graph, other] = [buildGraph(specs), buildGraph(specs)];
      for (const serialize of serializers) expect(serialize(other)).toBe(serialize(graph));
      other[source % other.length]!.edges[0] = other[target % other.length]!;
      const unfold = ({ label, edges }: Vertex, depth = 5): unknown =>
        depth > 0 && [label, edges.map((edge) => unfold(edge, depth - 1))];
      const [first, second] = [graph, other].map((vertices) => vertices.map((v) => unfold(v)));
      fc.pre(!isDeepStrictEqual(first, second));
      for (const serialize of serializers) expect(serialize(other)).not.toBe(serialize(graph));
    }),
  );
});

const range = (length: number) => Array.from({ length }, (_, index) => index);

it.each([
  ['a complete graph', range(40).map(() => range(40))],
  ['a chain of diamonds', range(60).map((index) => (index < 59 ? [index + 1, index + 1] : []))],
])('reads each object of %s a fixed number of times', (_, edges) => {
  const graph = buildGraph(edges.map((targets) => [0, targets]));
  let reads = 0;
  const get = () => {
    if (++reads > 10 * graph.length) throw new Error('An object was read too often');
    return 0;
  };
  for (const vertex of graph) Object.defineProperty(vertex, 'label', { get });
  const recording = recordValue(graph[0]);
  expect(areRecordingsEqual(recording, recordValue(graph[0]))).toBe(true);
  graph.at(-1)!.edges.push(buildGraph([[1, []]])[0]!);
  expect(restoreValue(recording)).not.toBe(graph[0]);
  const parts = new StringInterner();
  expect(serializeView(graph[0], (text) => parts.intern(text)).length).toBeLessThan(100_000);
});

it('records and serializes a ring that is longer than the call stack is deep', () => {
  const ring = buildGraph(range(20_000).map((index) => [0, [index + 1]]));
  const recording = recordValue(ring[0]);
  const parts = new StringInterner();
  const serialize = () => serializeView(ring[0], (text) => parts.intern(text));
  const before = serialize();
  ring.at(-1)!.label = 1;
  expect(serialize() === before).toBe(false);
  expect(areRecordingsEqual(recording, recordValue(ring[0]))).toBe(false);
  expect(areRecordingsEqual(recording, recordValue(restoreValue(recording)))).toBe(true);
});
