import { describe, expect, it } from '@jest/globals';
import { createPreview } from '../../../../src/node/inspector/preview.ts';
import fc from '../../../support/fast-check.ts';
import { diffJson } from '../../../../src/web/shared/context/diff-json.ts';

describe('diffJson', () => {
  it.each([
    [{ a: 1, b: 2 }, { a: 1, b: 3 }, [{ path: 'b', was: 2, is: 3 }]],
    [
      { log: { term: 1, at: [1] } },
      { log: { term: 2, at: [1] } },
      [{ path: 'log.term', was: 1, is: 2 }],
    ],
    [
      { a: 1 },
      { b: 1 },
      [
        { path: 'a', was: 1, is: undefined },
        { path: 'b', was: undefined, is: 1 },
      ],
    ],
    [{ list: [1, 2] }, { list: [1, 2, 3] }, [{ path: 'list[2]', was: undefined, is: 3 }]],
    [{ list: [1, 2, 3] }, { list: [3] }, [{ path: 'list[0…1]', was: [1, 2], is: undefined }]],
    [{ list: [{ at: 1 }] }, { list: [{ at: 2 }] }, [{ path: 'list[0].at', was: 1, is: 2 }]],
    [{ a: null }, { a: {} }, [{ path: 'a', was: null, is: {} }]],
    [{ a: [] }, { a: {} }, [{ path: 'a', was: [], is: {} }]],
  ])('diffs %j and %j as %j', (before, after, changes) => {
    expect(diffJson(before, after)).toEqual(changes);
  });

  it('returns changes if and only if the values differ', () => {
    fc.assert(
      fc.property(fc.jsonValue({ maxDepth: 3 }), fc.jsonValue({ maxDepth: 3 }), (a, b) => {
        expect(diffJson(a, structuredClone(a))).toEqual([]);
        expect(diffJson(a, b).length > 0).toBe(!isJsonEqual(a, b));
      }),
    );
  });
});

/** Compares two JSON values, ignoring the order of object keys. */
function isJsonEqual(a: unknown, b: unknown): boolean {
  const sortKeys = (value: unknown): unknown => {
    if (Array.isArray(value)) return value.map(sortKeys);
    if (typeof value !== 'object' || value === null) return value;
    const entries = Object.entries(value).toSorted(([leftKey], [rightKey]) =>
      leftKey < rightKey ? -1 : 1,
    );
    return { members: entries.map(([key, inner]) => [key, sortKeys(inner)]) };
  };
  return JSON.stringify(sortKeys(a)) === JSON.stringify(sortKeys(b));
}

describe('diffJson on previews of long lists', () => {
  const list = Array.from({ length: 100 }, (_, index) => index);

  it('names the true index of a changed item', () => {
    const changes = diffJson(createPreview({ list }), createPreview({ list: list.with(97, -1) }));
    expect(changes).toEqual([{ path: 'list[97]', was: 97, is: -1 }]);
  });

  it.each([8, 99])('names no index if a list of %i items grows', (length) => {
    const [was, is] = [length, length + 1].map((end) => createPreview(list.slice(0, end)));
    expect(diffJson({ list: was }, { list: is })).toEqual([{ path: 'list', was, is }]);
  });
});
