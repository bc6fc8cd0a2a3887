import { describe, expect, it } from '@jest/globals';
import fc from 'fast-check';
import { view } from '../../../src/replication/raft/view.ts';

describe("the Raft view's state abstraction", () => {
  const counting = { age: () => 0, sent: () => {}, received: () => {} };
  const abstract = (name: string, value: unknown) => view.counts?.(name, value, {}, counting);

  it.each(['clock', 'maxClock', 'clockLag', 'isCatchingUp', 'timeLag', 'roundTripMs'])(
    'ignores %s, so that clock measurements add no states to a search',
    (name) => {
      expect(abstract(name, 7)).toBeUndefined();
    },
  );

  it('keeps the term', () => {
    expect(abstract('currentTerm', 7)).toBe(7);
  });
});

it("the Raft view's invariant gives the same result whichever logs it checked before", () => {
  const boxes = [1, 2].flatMap((term) =>
    [false, true].map((isCommitted) => ({ text: 'x', term, isCommitted })),
  );
  const log = fc.record({
    log: fc.array(fc.constantFrom(...boxes), { maxLength: 4 }),
    logBase: fc.constantFrom(0, 0, 0, 1),
  });
  fc.assert(
    fc.property(fc.array(fc.tuple(log, log)), (states) => {
      for (const state of states) {
        const nodes = state.map((node, index) => ({ ...node, id: `n${index}` }));
        // No earlier comparison applies to copies of the entries under other IDs.
        const copies = structuredClone(nodes).map((node) => ({
          ...node,
          id: `copy of ${node.id}`,
        }));
        expect(view.invariant!(nodes)).toBe(view.invariant!(copies));
      }
    }),
  );
});
