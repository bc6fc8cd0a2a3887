import { inspect } from 'node:util';
import { expect, it } from '@jest/globals';
import fc from 'fast-check';
import {
  areRecordingsEqual,
  recordValue,
  restoreValue,
} from '../../../../src/harness/cluster/simulated-node/recorded-value.ts';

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

it('records a value that contains itself', () => {
  const value: Record<string, unknown> = {};
  value['self'] = value;
  expect(areRecordingsEqual(recordValue(value), recordValue(value))).toBe(true);
  expect(restoreValue(recordValue(value))).toBe(value);
});
