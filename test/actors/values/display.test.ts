import { describe, expect, it, jest } from '@jest/globals';
import fc from 'fast-check';
import { dateToJson } from '../../../src/actors/values/date-to-json.ts';
import { toDisplayJson } from '../../../src/actors/values/display.ts';
import { anyDate, jsonWithDates } from './arbitraries.ts';

/** An interceptor disables the fast paths. */
const displaySlowly = (value: unknown) => toDisplayJson(value, (part, show) => show(part));

describe('dateToJson', () => {
  it('agrees with toJSON for any date', () => {
    fc.assert(
      fc.property(anyDate, (date) => expect(dateToJson(date)).toBe(date.toJSON())),
      { numRuns: 2000 },
    );
  });

  it.each(['toJSON', 'toISOString'] as const)("uses an application's own %s", (method) => {
    const spy = jest.spyOn(Date.prototype, method).mockReturnValue('today');
    const text = dateToJson(new Date(0));
    spy.mockRestore();
    expect(text).toBe('today');
  });
});

describe('toDisplayJson', () => {
  it('agrees with JSON.stringify for JSON with dates', () => {
    fc.assert(
      fc.property(jsonWithDates, (value) => {
        expect(JSON.stringify(toDisplayJson([value]))).toBe(JSON.stringify([value]));
      }),
      { numRuns: 1000 },
    );
  });

  it('gives the same result on the fast path as on the general path', () => {
    const anything = fc.anything({
      withDate: true,
      withMap: true,
      withSet: true,
      withBigInt: true,
      withBoxedValues: true,
      withNullPrototype: true,
      withTypedArray: true,
    });
    fc.assert(
      fc.property(anyDate, fc.oneof(jsonWithDates, anything), (date, part) => {
        const value = { date, part, shared: part };
        expect(toDisplayJson(value)).toStrictEqual(displaySlowly(value));
      }),
      { numRuns: 500 },
    );
  });

  it('copies a value with dates, so that a later update does not change a response', () => {
    const context = { at: new Date(0), items: [1] };
    const shown = toDisplayJson(context);
    context.items.push(2);
    expect(shown).toEqual({ at: '1970-01-01T00:00:00.000Z', items: [1] });
  });

  it('replaces cycles and excessive repetition in a value with dates', () => {
    const cycle: unknown[] = [new Date(0)];
    cycle.push(cycle);
    expect(toDisplayJson(cycle)).toContain('(circular)');
    const repeated = [new Date(0), ...Array<string>(10).fill('x'.repeat(1_000_000))];
    expect((toDisplayJson(repeated) as string[]).at(-1)).toBe('(too much to be shown)');
  });
});

it('shows a tree with dates and a link to an ancestor without repeated copying', () => {
  fc.assert(
    fc.property(fc.array(fc.nat(), { maxLength: 12 }), fc.nat(), (parents, levels) => {
      let reads = 0;
      const createPost = () => ({
        at: new Date(0),
        get text() {
          reads++;
          return 'hello';
        },
        replies: [] as unknown[],
      });
      const paths = [[createPost()]];
      for (const parent of parents) {
        const path = paths[parent % paths.length]!;
        const post = createPost();
        path[0]!.replies.push(post);
        paths.push([post, ...path]);
      }
      const lastPath = paths.at(-1)!;
      const { replies } = lastPath[0]!;
      replies[0] = '(circular)';
      const expected = JSON.stringify(lastPath.at(-1));
      replies[0] = lastPath[levels % lastPath.length];
      reads = 0;
      expect(JSON.stringify(toDisplayJson(lastPath.at(-1)))).toBe(expected);
      expect(reads).toBeLessThanOrEqual(2 * paths.length);
    }),
  );
});
