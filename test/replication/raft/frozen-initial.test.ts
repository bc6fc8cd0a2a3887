import { expect, it } from '@jest/globals';
import { request } from 'maelstate';
import { defineService } from 'maelstate/raft';
import { createBackupFromDisk } from '../../../src/replication/raft/backup.ts';

const { service } = defineService({
  requests: { add: request() },
  initial: { stats: { count: 0 }, names: [] as string[] },
  apply: {
    add(state) {
      state.stats.count++;
      return { state: { ...state, names: [...state.names, 'ann'] }, reply: {} };
    },
  },
});

function replay(first: object) {
  const entries = [
    { term: 1, versions: { engine: 3, service: 1 }, ...first },
    { term: 1, node: 'n0', incarnation: 1, seq: 1, floor: 0, command: { type: 'add' } },
  ];
  const backup: any = createBackupFromDisk({ records: [{ after: 0, entries }] }, service);
  return backup.applied.state;
}

it('a log whose handlers assigned to `initial` outside of strict mode keeps those writes', () => {
  const state = { stats: { count: 1 }, names: ['ann'] };
  expect([replay({}), replay({})]).toEqual([state, state]);
});

it('a write that failed on the frozen `initial` also fails in a replay', () => {
  expect(replay({ freezesInitial: true })).toEqual({ stats: { count: 0 }, names: [] });
});
