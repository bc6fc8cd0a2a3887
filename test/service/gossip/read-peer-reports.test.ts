import { expect, it } from '@jest/globals';
import { readPeerReports } from '../../../src/service/gossip/read-peer-reports.ts';

it('a new process asks again if every peer that responds is itself behind', async () => {
  const behind = { node: 'b', state: 'serving', gossip: { isBehind: true } };
  const holder = { node: 'a', state: 'serving', gossip: {} };
  const rounds = [[behind], [behind, holder]];
  const requestMany = async () => rounds.shift()!.map((report) => ({ json: () => report }));
  const wire = { cluster: 'app', connection: { requestMany } };
  const reports = await readPeerReports(wire as never, new AbortController().signal);
  expect(reports.map(({ node }) => node).toSorted()).toEqual(['a', 'b']);
});
