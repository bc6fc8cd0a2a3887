import { expect, it } from '@jest/globals';
import { abd } from './models/abd.ts';
import { paxos } from './models/paxos.ts';
import { singleCopy } from './models/register.ts';
import { searchTwoPhaseCommit } from './models/search-all.ts';
import { searchRegister } from './models/search-register.ts';

it.each([
  [3, 288],
  [5, 8832],
])('two-phase commit with %i resource managers has %i states', (managers, states) => {
  const search = searchTwoPhaseCommit(managers);
  expect(search.count).toBe(states);
});

it.each([
  ['a single-copy register', 93, singleCopy, 1],
  ['the ABD register on 2 servers', 544, abd(2), 2],
  ['Paxos on 3 servers', 16_668, paxos(3), 3],
])('%s has %i states with 2 clients', (_name, states, machine, servers) => {
  const { search, findings } = searchRegister(machine, servers);
  expect(search.count).toBe(states);
  expect(findings).toEqual([]);
});
