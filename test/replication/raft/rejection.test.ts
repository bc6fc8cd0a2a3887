import { describe, expect, it } from '@jest/globals';
import { describeRejection } from '../../../src/replication/raft/view/rejection.ts';

const entry = (text: string, term: number) => ({ text, term, isCommitted: false });
const [first, second, other] = [entry('x=1', 1), entry('x=2', 1), entry('y=5', 2)];

describe('describeRejection', () => {
  const candidate = { id: 'n3', role: 'candidate', term: 2, log: [first] };
  const vote = { type: 'vote', term: 2, preVote: false };

  it.each([
    ['no: already in term 3', { ...vote, term: 3 }, { term: 3, log: [first] }],
    ['no: I am the leader', vote, { isLeader: true, log: [first] }],
    ['no: voted for n1', vote, { note: 'voted for n1', log: [first] }],
    ['no: voted for itself', vote, { role: 'candidate', log: [first] }],
    ['no: n3 is missing x=2', vote, { log: [first, second] }],
    ['no: n3 is missing y=5', vote, { log: [other] }],
    [
      'no: n3 is missing x=2',
      { ...vote, preVote: true },
      { note: 'voted for n1', log: [first, second] },
    ],
    ['no: leader is active', { ...vote, preVote: true }, { log: [first] }],
    ['no: missing x=1', { type: 'appended', term: 2 }, { log: [] }],
    ['no: already in term 3', { type: 'appended', term: 3 }, { log: [] }],
  ])('returns "%s" for rejection %j', (label, body, sender) => {
    expect(describeRejection(body, sender, candidate)).toBe(label);
  });
});
