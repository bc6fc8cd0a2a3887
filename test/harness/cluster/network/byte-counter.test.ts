import { expect, it } from '@jest/globals';
import { ByteCounter } from '../../../../src/harness/cluster/network/byte-counter.ts';
import { parseExact } from '../../../../src/node/wire/json/exact-json.ts';
import type { Body } from '../../../../src/node/wire/message.ts';
import fc from '../../../support/fast-check.ts';
import { runs } from '../../../support/runs.ts';

function count(...bodies: unknown[]) {
  const counter = new ByteCounter();
  for (const body of bodies) counter.add(body as Body);
  return counter.result();
}

it("a body's size is the UTF-8 length of its compact JSON", () => {
  const values = fc.anything({ stringUnit: 'binary', withDate: true, withNullPrototype: true });
  fc.assert(
    fc.property(values, fc.string(), fc.array(fc.maxSafeNat()), (value, text, numbers) => {
      const body = { type: 'gossip', value, numbers, [text]: [text, ...numbers] };
      expect(count(body).bytes).toBe(new TextEncoder().encode(JSON.stringify(body)).length);
    }),
    { numRuns: runs(500) },
  );
});

it.each([
  '{"type":"é","日本":["😀","\\"\\\\\\n\\u0000","\\ud800"]}',
  '{"type":"a","numbers":[0,9,10,99,100,-1,0.5,1.0,9007199254740991,12345678901234567890]}',
  '{"type":"a","known":[0,9,10,99,100,9007199254740991],"none":[],"__proto__":[1000]}',
  `{"type":"a","deep":${'['.repeat(300)}${']'.repeat(300)},"empty":{}}`,
])('%s is counted as the node wrote it', (text) => {
  expect(count(parseExact(text)).bytes).toBe(Buffer.byteLength(text));
});

it('any string can be a type, and the number of types is limited', () => {
  const numbered = Array.from({ length: 150 }, (_, index) => ({ type: `ack-${index}` }));
  const bodies = [{ type: '__proto__' }, { type: 7 }, {}, ...numbered, { type: 'ack-0' }];
  const { bytes, 'by-type': byType } = count(...bodies);
  const entries = new Map(Object.entries(byType));
  expect(entries.size).toBe(100);
  expect(entries.get('__proto__')).toEqual({ 'msg-count': 1, bytes: 20 });
  expect(entries.get('ack-0')).toEqual({ 'msg-count': 2, bytes: 32 });
  expect(entries.get('(other)')?.['msg-count']).toBe(2 + 52);
  expect(bytes).toBe(bodies.map((body) => JSON.stringify(body)).join('').length);
});
