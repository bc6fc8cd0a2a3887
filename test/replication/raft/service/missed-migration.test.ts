import { expect, it } from '@jest/globals';
import { parseNodeArguments } from '../../../../src/node/runtime/options/command-line.ts';
import type { ServiceNode } from '../../../../src/replication/raft/define-service.ts';
import {
  campaign,
  heartbeats,
  startElectedCluster,
} from '../../../support/raft/elected-cluster.ts';
import { defineStore } from '../../../support/raft/single-node.ts';

const initial = { total: 0 };
const put = (state: any, key: string) =>
  key === 'date' ? { ...state, at: new Date(5) } : { ...state, total: state.total + 1 };
const previous = defineStore(initial, put);
const withoutPrevious = defineStore(initial, put, { version: 2 });
const withoutMigrate = defineStore(initial, put, { version: 2, previous });
const defineMigration = (migrate: (state: any) => unknown) =>
  defineStore(initial, put, { version: 2, previous, migrate });
const toCents = defineMigration(({ total }) => ({ total: total * 100 }));

/** Migrates a total of 1 while n2 is cut off. With `storesEntry`, n2 misses only the commit. */
function missMigration(next: ServiceNode, storesEntry: boolean) {
  const services: Record<string, ServiceNode> = { n0: next, n1: previous, n2: next };
  const { scenario, play } = startElectedCluster((id) => parseNodeArguments(services[id]!, []));
  const write = (key: string) => play(`tell n0 {"type":"put","key":"${key}"}`, 'settle');
  const restart = (id: string, service: ServiceNode) => {
    services[id] = service;
    play(`restart ${id}`, 'settle');
  };
  const getApplied = (id: string) => scenario.stateOf(id)!.applied;
  write('a');
  play(...heartbeats());
  restart('n1', next);
  if (!storesEntry) play('cut n2');
  for (let count = 0; count < 30 && getApplied('n0').versions.service === 1; count++)
    play('pass n0 10', 'settle');
  play('cut n2', ...heartbeats('n0', 15));
  expect(['n0', 'n2'].map((id) => getApplied(id).versions.service)).toEqual([2, 1]);
  expect(scenario.stateOf('n2')!.persistent.log.last === getApplied('n0').index).toBe(storesEntry);
  const returnWith = (service: ServiceNode) => {
    play('heal n2');
    restart('n2', service);
    play(...heartbeats());
    return getApplied('n2').state;
  };
  return { play, write, restart, returnWith };
}

it.each([
  ['previous', false, withoutPrevious],
  ['previous', true, withoutPrevious],
  ['migrate', true, withoutMigrate],
])(
  'a follower without `%s` gets the migrated state (stored the entry: %s)',
  (_, storesEntry, service) => {
    const { write, returnWith } = missMigration(toCents, storesEntry);
    write('b');
    expect(returnWith(service)).toEqual({ total: 101 });
  },
);

it('a leader that has dropped `previous` also sends the migrated state', () => {
  const { play, restart, returnWith } = missMigration(toCents, true);
  restart('n0', withoutPrevious);
  play(...campaign('n0', 'n1'));
  expect(returnWith(withoutPrevious)).toEqual({ total: 100 });
});

it.each([toCents, withoutPrevious])(
  'a late follower gets a Date that was added later (%#)',
  (next) => {
    const { write, returnWith } = missMigration(toCents, false);
    write('date');
    expect(returnWith(next)).toEqual({ total: 100, at: new Date(5) });
  },
);

it('a node stops at an entry whose migration it is missing', () => {
  const entries = [
    { term: 1, versions: { engine: 4, service: 1 } },
    { term: 1, versions: { engine: 4, service: 2 }, migrations: [2] },
  ];
  for (const { restore } of [withoutPrevious, withoutMigrate])
    expect(() => restore({ records: [{ after: 0, entries }] })).toThrow('migration to version 2');
});

it("a leader stops instead of raising the version without a follower's migration", () => {
  let services: Record<string, ServiceNode> = { n0: previous, n1: previous, n2: previous };
  const { scenario, play } = startElectedCluster((id) => parseNodeArguments(services[id]!, []));
  services = { n0: withoutPrevious, n1: toCents, n2: toCents };
  play('restart n0', 'restart n1', 'restart n2', 'settle');
  const lines = campaign('n0', 'n1', 'n2').flatMap((step) => scenario.step(step));
  expect(lines.join()).toMatch(/n0 stops.*missing the migration to version 2/);
  expect(scenario.stateOf('n1')!.applied.versions.service).toBe(1);
});

it.each([null, false])('`migrate: %s` gives the leader no migration to announce', (migrate) => {
  const { service } = defineStore(initial, put, { version: 2, migrate } as never);
  expect(service.migratesFrom).toBeUndefined();
});
