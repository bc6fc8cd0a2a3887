import { expect, test } from '@jest/globals';
import { toDisplayJson } from '../../../src/actors/values/display.ts';
import { MAX_EVENT_DEPTH } from '../../../src/actors/values/expansion.ts';
import { encodedParts, encodeTaggedJson } from '../../../src/actors/values/serialization.ts';

const encodeTree = (tree: object) => encodeTaggedJson(tree, new Set([tree]));

/** Returns a part that an earlier step has encoded. */
function createKnownPart(item: unknown, length = 200): unknown[] {
  const part = Array.from({ length }, () => (Array.isArray(item) ? [] : item));
  encodeTree({ part });
  expect(encodedParts.has(part)).toBe(true);
  return part;
}

test.each([1, 'text', undefined, NaN])('a known list of %p is encoded as a new one is', (item) => {
  const context = { count: 1, part: createKnownPart(item) };
  expect(encodeTree(context)).toStrictEqual(encodeTaggedJson(context));
  expect(toDisplayJson(context)).toStrictEqual(
    toDisplayJson({ ...context, part: [...context.part] }),
  );
});

test('a known part counts toward the limit on the length of JSON', () => {
  const part = createKnownPart('x'.repeat(25_000));
  const text = 'y'.repeat(4_000_000);
  expect(encodeTree({ part, text })).toBeUndefined();
  expect(encodeTree({ text, part })).toBeUndefined();
});

test('a known part that has moved counts toward the limit on the depth of JSON', () => {
  let context: object = createKnownPart([]);
  for (let depth = 1; depth < MAX_EVENT_DEPTH; depth++) context = { context };
  expect(encodeTree(context)).toBeUndefined();
});

test('a response omits excessive repetitions of a known part', () => {
  const repeated = Array<unknown>(100).fill(createKnownPart(1, 10_000));
  expect((toDisplayJson(repeated) as unknown[]).at(-1)).toBe('(too much to be shown)');
});
