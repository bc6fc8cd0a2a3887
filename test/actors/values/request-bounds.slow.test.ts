import { expect, test } from '@jest/globals';
import type { RpcError } from '../../../src/node/api/rpc-error.ts';
import { unpack } from '../../../src/actors/values/serialization.ts';
import { checkPackedValues } from '../../../src/actors/requests/validate-request.ts';
import {
  largestGroups,
  payloadGroups,
  toPackedText,
} from '../../support/actors/arbitrary-payloads.ts';
import fc from '../../support/fast-check.ts';
import { runs } from '../../support/runs.ts';

/** The growth that service-limits.md allows, in characters. */
const LIMIT = 4_000_000;

/** The service estimates sizes, so the bounds have constant factors. */
const getBound = (text: string) => 10 * text.length + 3 * LIMIT;

/** Returns the length of a value when it is written out in full. Stops counting above `max`. */
function measureDecoded(root: unknown, max: number): number {
  const ancestors = new Set<unknown>();
  const lengths = new Map<unknown, number>();
  let length = 0;
  const visit = (value: any): void => {
    if (++length > max || ancestors.has(value)) return;
    const isText = [String, BigInt, URL, URLSearchParams, Date].some(
      (type) => Object(value) instanceof type,
    );
    if (isText) {
      const key = value.valueOf();
      if (!lengths.has(key)) lengths.set(key, JSON.stringify(String(value)).length);
      length += lengths.get(key) as number;
    } else if (ArrayBuffer.isView(value)) length += value.byteLength;
    else if (typeof value === 'object' && value !== null) {
      ancestors.add(value);
      if (Array.isArray(value)) length += value.length;
      else for (const key of Object.keys(value)) length += key.length;
      const isCollection = value instanceof Map || value instanceof Set;
      for (const member of isCollection ? value : Object.values(value)) visit(member);
      ancestors.delete(value);
    }
  };
  visit(root);
  return length;
}

/** The built-in functions that do the work, each with the cost of a call, given its result and its first argument. */
const costs: [owner: any, name: string, getCost: (result: any, argument: any) => number][] = [
  [JSON, 'parse', (_, text) => text.length],
  [JSON, 'stringify', (text) => text.length],
  [Object, 'keys', (keys) => keys.length],
  [Object, 'entries', (entries) => entries.length],
  [Object, 'defineProperty', () => 16],
  [Set.prototype, 'has', () => 1],
  [Map.prototype, 'get', () => 1],
];

/** Checks a request and counts the work, which unlike time is the same on every run. Aborts the check above `max`. */
function countWork(packed: string, max: number): { work: number; error?: unknown } {
  let work = 0;
  const originals = costs.map(([owner, name]) => owner[name]);
  for (const [index, [owner, name, getCost]] of costs.entries()) {
    const original = originals[index];
    owner[name] = function (this: unknown, ...args: unknown[]) {
      const result = original.apply(this, args);
      if ((work += getCost(result, args[0])) > max) throw new Error('Too much work');
      return result;
    };
  }
  try {
    checkPackedValues({ type: 'start', packed });
    return { work };
  } catch (error) {
    return { work, error };
  } finally {
    for (const [index, [owner, name]] of costs.entries()) owner[name] = originals[index];
  }
}

test('the work and the decoded size of a packed payload are bounded by its length and the limit', () => {
  const outcomes = new Set<string>();
  const examples = largestGroups.map((groups) => [groups] as [typeof groups]);
  fc.assert(
    fc.property(payloadGroups, (groups) => {
      const text = toPackedText(groups);
      const bound = getBound(text);
      const { work, error } = countWork(text, bound);
      expect(work).toBeLessThanOrEqual(bound);
      if (error) return void outcomes.add((error as RpcError).reason);
      const length = measureDecoded(unpack(text), bound);
      expect(length).toBeLessThanOrEqual(bound);
      outcomes.add(length > 10 * text.length ? 'accepted with growth' : 'accepted');
    }),
    { examples, numRuns: examples.length + runs(30, 1500), endOnFailure: true },
  );
  expect([...outcomes].toSorted()).toEqual([
    'accepted',
    'accepted with growth',
    'malformed-request',
  ]);
}, 600_000);
