import { describe, expect, it } from '@jest/globals';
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
