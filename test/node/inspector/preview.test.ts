import { describe, expect, it } from '@jest/globals';
import { List } from '../../../src/replication/collections/list.ts';
import { createPreview } from '../../../src/node/inspector/preview.ts';

describe('createPreview', () => {
  it.each([
    [null, null],
    [undefined, null],
    [1.5, 1.5],
    [Number.NaN, 'NaN'],
    ['text', 'text'],
    [
      [1, 2],
      [1, 2],
    ],
    [[], []],
    [{ a: { b: [true] } }, { a: { b: [true] } }],
    [new Set(['x']), ['x']],
    [new Error('broken'), 'Error: broken'],
    [{ toJSON: () => ({ as: 'json' }) }, { as: 'json' }],
  ])('previews %p as %p', (value, expected) => {
    expect(createPreview(value)).toEqual(expected);
  });

  it('shows the last items of a long list after a mark for the others', () => {
    const list = Array.from({ length: 100 }, (_, index) => index);
    const expected = ['… 95 earlier items', 95, 96, 97, 98, 99];
    expect(createPreview(list)).toEqual(expected);
    expect(createPreview(List.of(list))).toEqual(expected);
    expect(createPreview(new Set(list))).toBe('… 100 items');
  });

  it('previews a List the same as the equivalent array', () => {
    for (const length of [0, 1, 8, 9]) {
      const list = Array.from({ length }, (_, index) => ({ index }));
      expect(createPreview(List.of(list))).toEqual(createPreview(list));
    }
  });

  it('truncates long strings, large objects, and deep nesting', () => {
    expect(createPreview('x'.repeat(1000))).toHaveLength(201);
    const manyProperties = Object.fromEntries(
      Array.from({ length: 100 }, (_, index) => [index, 0]),
    );
    expect(createPreview(manyProperties)).toHaveProperty('…', '76 more');
    const deep = Array.from({ length: 100 }).reduce((inner) => ({ inner }), {});
    expect(JSON.stringify(createPreview(deep)).length).toBeLessThan(200);
  });

  it('limits its work and output size for very large values', () => {
    let log = List.of<number>();
    log = log.appendAll(Array.from({ length: 1_000_000 }, (_, index) => index));
    const wide = (depth: number): unknown =>
      depth === 0 ? 'leaf' : Array.from({ length: 8 }, () => wide(depth - 1));
    const start = performance.now();
    for (let round = 0; round < 1000; round++) createPreview({ log });
    // Traversing the whole list would take minutes.
    expect(performance.now() - start).toBeLessThan(10_000);
    expect(JSON.stringify(createPreview(wide(5))).length).toBeLessThan(10_000);
  });

  it('omits the properties that a message would not carry', () => {
    expect(createPreview({ a: undefined, b: null, c: () => 1 })).toStrictEqual({ b: null });
  });

  it('handles circular references', () => {
    const loop: { self?: unknown } = {};
    loop.self = loop;
    expect(JSON.stringify(createPreview(loop)).length).toBeLessThan(500);
  });
});

it('createPreview keeps the fields of an object that has a size but is not a collection', () => {
  class Upload {
    type = 'upload';
    size = 512;
  }
  const fields = { type: 'upload', size: 512 };
  expect(createPreview([fields, new Upload()])).toEqual([fields, fields]);
});

it('createPreview shows the items of a custom list that has no iterator or indexes', () => {
  const createList = (items: number[]): object => ({
    length: items.length,
    slice: (start: number) => createList(items.slice(start)),
    map: (convert: (item: number) => unknown) => items.map(convert),
  });
  const lists = [2, 100].map((length) => createList([...Array(length).keys()]));
  expect(createPreview(lists)).toEqual([
    [0, 1],
    ['… 95 earlier items', 95, 96, 97, 98, 99],
  ]);
});
