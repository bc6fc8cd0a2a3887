import { describe, expect, it } from '@jest/globals';
import {
  type Bounds,
  DEFAULT_BOUNDS,
  suggestLowerBounds,
} from '../../../src/harness/model-checker/bounds.ts';

const cases: [Partial<Bounds>, boolean, string[]][] = [
  [{}, true, ['--timers 1', '--node-count 2']],
  [{}, false, ['--node-count 2', '--operations 1']],
  [{ timers: 4, nodeCount: 5 }, true, ['--timers 3', '--node-count 4']],
  [{ timers: 1, script: 'start 3', operations: ['read'], drops: 3 }, true, ['--drops 2']],
  [{ timers: 0, nodeCount: 2, operations: 1, kills: 1 }, true, []],
];

describe('suggestLowerBounds', () => {
  it.each(cases)('for bounds %j and hasTimers = %s suggests %j', (overrides, hasTimers, flags) => {
    const bounds = { ...DEFAULT_BOUNDS, ...overrides } as Bounds;
    expect(suggestLowerBounds(bounds, hasTimers)).toEqual(flags);
  });
});
