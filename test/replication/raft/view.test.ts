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
  const entries = [1, 2].map((term) => ({ term }));
  const log = fc
    .tuple(fc.array(fc.constantFrom(...entries), { maxLength: 4 }), fc.nat(4), fc.nat(3))
    .map(([items, commitIndex, choice]) => {
      const persistent = { log: { base: 0, from: () => items }, currentTerm: 1, votedFor: null };
      const context = {
        persistent,
        commitIndex,
        election: { votes: [] },
        applied: {},
        nodeIds: [],
      };
      return {
        ...view.node({ value: 'follower', context } as never),
        logBase: Number(choice === 0),
      };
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

it("the Raft view's invariant notices an update in place of another view's log", () => {
  const nodes = ['n0', 'n1'].map((id) => ({
    id,
    log: [{ text: 'x', term: 1, isCommitted: true }],
  }));
  expect(view.invariant!(nodes)).toBeUndefined();
  nodes[1]!.log[0]!.term = 2;
  expect(view.invariant!(nodes)).toBe('two different entries are committed at index 1');
});
