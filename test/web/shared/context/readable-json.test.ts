import { expect, it } from '@jest/globals';
import { formatReadableJson } from '../../../../src/web/shared/context/readable-json.ts';

it.each([
  [{ a: 1, b: [2, 'c'] }, '{"a": 1, "b": [2, "c"]}'],
  [2409.1378085546876, '2409.138'],
  [1764292365123, '1764292365123'],
  [1764292365123.25, '1764292365123'],
  [undefined, 'undefined'],
  [
    { name: 'x'.repeat(40), other: 'y'.repeat(40) },
    `{
  "name": "${'x'.repeat(40)}",
  "other": "${'y'.repeat(40)}"
}`,
  ],
])('formatReadableJson formats %j as %j', (value, text) => {
  expect(formatReadableJson(value)).toEqual(text);
});

it('formatReadableJson shows a number that equals the current time as that number', () => {
  const seq = Date.now();
  expect(formatReadableJson({ seq })).toBe(`{"seq": ${seq}}`);
});

it('formatReadableJson spells out a packed message at any depth', () => {
  const body = { type: 'gossip', at: 'mjuohs1f -1e 4p9vlo0xis' };
  expect(JSON.parse(formatReadableJson([{ body }]))).toEqual([
    { body: { type: 'gossip', seq: expect.any(Number), ack: expect.any(Number) } },
  ]);
});

it('formatReadableJson keeps an array of primitives on one line', () => {
  const list = Array.from({ length: 60 }, (_, index) => index);
  expect(formatReadableJson(list)).toBe(`[${list.join(', ')}]`);
});
