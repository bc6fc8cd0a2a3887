import { expect, it } from '@jest/globals';
import { encodeMessage } from '../../../../src/node/runtime/encode.ts';
import { copyJson, copyMessageBody } from '../../../../src/node/wire/json/copy-json.ts';
import type { Body } from '../../../../src/node/wire/message.ts';
import { List } from '../../../../src/replication/collections/list.ts';
import { copyAsJson } from '../../../../src/service/common/copy-as-json.ts';
import { encodeJsonBody } from '../../../../src/service/http/encode-json-body.ts';
import fc from '../../../support/fast-check.ts';

class Box {
  item: unknown;

  constructor(item: unknown) {
    this.item = item;
  }
}

/** Each function encloses a value, and comes with the JSON pointer that leads back to the value. */
const wrapper = fc.constantFrom<[string, (item: unknown) => unknown]>(
  ['/a', (a) => ({ empty: {}, a })],
  ['/200', (item) => [...Array(200).keys(), item]],
  ['/item', (item) => new Box(item)],
  ['/0', (item) => ({ toJSON: () => [item] })],
);
const collection = fc.constantFrom(new Set([1]), new Map(), new Map([[1, 2]]).keys());
const harmless = fc.constantFrom({}, '{}', Object.assign(new Set([1]), { toJSON: () => [1] }));

const refusesExactlyCollections = (encode: (body: Body) => unknown) =>
  fc.property(fc.array(wrapper, { maxLength: 4 }), collection, harmless, (wrappers, bad, good) => {
    const toBody = (leaf: unknown) => ({
      type: 'put',
      value: wrappers.reduceRight((item, [, wrap]) => wrap(item), leaf),
    });
    const path = wrappers.map(([segment]) => segment).join('');
    expect(() => encode(toBody(bad))).toThrow(` at /value${path}, which JSON encodes as {}`);
    expect(() => encode(toBody(good))).not.toThrow();
  });

it.each<[string, (body: Body) => unknown]>([
  ['a process', (body) => encodeMessage({ src: 'n0', dest: 'n1', body })],
  ['a simulated node', copyMessageBody],
  ['an HTTP response', encodeJsonBody],
  ["a service's client", copyAsJson],
])('%s rejects a Map or Set anywhere in a message, and names its place', (_, encode) => {
  expect(() => fc.assert(refusesExactlyCollections(encode))).not.toThrow();
});

it('a process rejects a Set in a List, which caches its JSON', () => {
  const encode = (items: unknown) =>
    encodeMessage({ src: 'n0', dest: 'n1', body: { type: 'put', items } });
  const list = List.of<unknown>([{}]);
  expect(encode(list)).toContain('"items":[{}]');
  expect(() => encode(list.append(new Set()))).toThrow('contains a Set');
});

it('the property catches an encoder without the check', () => {
  expect(fc.check(refusesExactlyCollections(copyJson)).failed).toBe(true);
});
