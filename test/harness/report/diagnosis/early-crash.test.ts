import { expect, it } from '@jest/globals';
import type { Finding } from '../../../../src/harness/checkers/finding.ts';
import { explainEarlyCrash } from '../../../../src/harness/report/diagnosis/early-crash.ts';

/** Explains a crash after n1 got or sent messages of these types. Only `gossip` comes from a node. */
function explain(types: string) {
  const lines = types.split(' ').flatMap((type, id) => {
    const ends = type.endsWith('_ok')
      ? { src: 'n1', dest: 'c1' }
      : { src: type === 'gossip' ? 'n0' : 'c1', dest: 'n1' };
    return [
      { type: 'send', id, ...ends, body: { type } },
      { type: 'recv', id },
    ];
  });
  const finding = { type: 'broken rule', evidence: [{}] } as unknown as Finding;
  const run = { schedule: [{ kind: 'kill' }], messages: () => lines };
  return explainEarlyCrash(finding, run as never).evidence[0]?.asks;
}

const START = 'init topology topology_ok';

it.each([`${START} init gossip`, `${START} init gossip init_ok topology`])(
  'a crash gets a question about a message that preceded the topology, after: %s',
  (types) => {
    expect(explain(types)).toEqual([
      'After a restart, n1 got a message from another node before "topology". Can the node handle a message at that point?',
    ]);
  },
);

it.each([
  'init gossip',
  'init gossip init gossip',
  `${START} init`,
  `${START} init topology gossip`,
  `${START} init gossip topology topology_ok`,
  `${START} init gossip init`,
])('a crash gets no question about the topology after: %s', (types) => {
  expect(explain(types)).toBeUndefined();
});
