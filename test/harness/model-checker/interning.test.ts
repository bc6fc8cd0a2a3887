import { describe, expect, it } from '@jest/globals';
import {
  LINK_RULES,
  NetworkModel,
} from '../../../src/harness/model-checker/search/network-model.ts';
import { PairCache, TupleInterner } from '../../../src/harness/model-checker/search/interning.ts';

const range = (length: number) => Array.from({ length }, (_, index) => index);

describe('TupleInterner', () => {
  it('keeps the number and contents of every tuple while the table grows', () => {
    const contents = [[], ...range(20_000).map((n) => [-n, ...range(n % 4)])].map((parts) =>
      Array.from(Int32Array.from(parts)),
    );
    const tuples = new TupleInterner();
    expect(contents.map((parts) => tuples.intern(parts))).toEqual(range(contents.length));
    expect(contents.map((parts) => tuples.intern(Int32Array.from(parts)))).toEqual(
      range(contents.length),
    );
    expect(contents.map((_, number) => tuples.appendTo([], number))).toEqual(contents);
  });
});

describe('PairCache', () => {
  it('keeps the value of every pair while the table grows', () => {
    const pairs = new PairCache();
    for (const n of range(5000)) pairs.add(n % 70, Math.floor(n / 70), n);
    expect(range(5000).map((n) => pairs.get(n % 70, Math.floor(n / 70)))).toEqual(range(5000));
    expect(pairs.get(70, 0)).toBeUndefined();
  });
});

describe.each([6, 100])('NetworkModel with %i messages', (count) => {
  const sent = range(count).toReversed();
  const sortOn = (links: 'ordered' | 'unordered') => {
    const networks = new NetworkModel({
      links: LINK_RULES[links],
      sent: new TupleInterner(),
      getLink: (message) => message % 2,
    });
    return networks.copyMessages(networks.intern(sent));
  };

  it('ignores the send order on unordered links', () => {
    expect(sortOn('unordered')).toEqual(range(count));
  });

  it('keeps the send order within each ordered link', () => {
    const onLink = (link: number) => sent.filter((message) => message % 2 === link);
    expect(sortOn('ordered')).toEqual([...onLink(0), ...onLink(1)]);
  });
});
