import { describe, expect, it } from '@jest/globals';
import actorStore from '../../../src/actors/store/actors.ts';
import {
  type Charts,
  getUsedVersions,
  registerChartVersion,
} from '../../../src/actors/store/charts.ts';
import { createRaftMachine } from '../../../src/replication/raft/machine.ts';
import { VersionedMap } from '../../../src/replication/collections/versioned-map.ts';
import type { NodeProgram } from '../../../src/node/api/define-node.ts';
import { parseNodeArguments } from '../../../src/node/runtime/options/command-line.ts';
import { advanceAll, RaftScenario } from '../../support/raft/raft-scenario.ts';

/** Registers the machine versions in order, and returns the registry. */
function registerVersions(
  actors: object[],
  ...versions: [chart: string, renamed?: string][]
): Charts {
  const map = VersionedMap.of(actors.map((actor, id) => [`${id}`, actor] as const));
  let charts: Charts | undefined;
  for (const [chart, renamed = ''] of versions)
    charts = registerChartVersion(charts, { chart, renamed }, getUsedVersions(map));
  return charts as Charts;
}
const listRetained = ({ all }: Charts) =>
  Object.entries(all).map(([number, { after }]) => `${after} → ${number}`);

describe('registerChartVersion', () => {
  it('retains versions that actors still use', () => {
    const charts = registerVersions(
      [{ chart: 1 }, { chart: 3, before: { chart: 2 } }],
      ['a'],
      ['b'],
      ['c'],
      ['d'],
    );
    expect(listRetained(charts)).toEqual(['0 → 1', '1 → 2', '2 → 3', '3 → 4']);
    expect(charts.current).toBe(4);
  });

  it('drops unused versions, except those whose renames a migration still needs', () => {
    expect(listRetained(registerVersions([{ chart: 1 }], ['a'], ['b'], ['c'], ['d']))).toEqual([
      '0 → 1',
      '1 → 4',
    ]);
    const renamed = registerVersions(
      [{ chart: 1 }],
      ['a'],
      ['b', '{"x":"y"}'],
      ['c', '{"x":"y"}'],
      ['d'],
    );
    expect(listRetained(renamed)).toEqual(['0 → 1', '1 → 2', '2 → 4']);
    expect(listRetained(registerVersions([], ['a'], ['b', '{"x":"y"}'], ['c']))).toEqual(['0 → 3']);
  });

  it('retains the first version for actors that were stored without a version number', () => {
    expect(listRetained(registerVersions([{}], ['a'], ['b'], ['c']))).toEqual(['0 → 1', '1 → 3']);
  });

  it('reuses the version number after a rollback', () => {
    const actors = [{ chart: 1 }, { chart: 2 }];
    expect(registerVersions(actors, ['a'], ['b'], ['a'])).toMatchObject({ current: 1 });
    const withRenames = registerVersions(actors, ['a'], ['b'], ['a', '{"x":null}']);
    expect(listRetained(withRenames)).toEqual(['0 → 1', '1 → 2', '1 → 3']);
    expect(withRenames.current).toBe(3);
  });
});

it.each([
  [5, undefined],
  [6, '[]'],
])('a store at version %i has the records of past versions %s', (version, past) => {
  const { service } = actorStore;
  const command = { type: 'run', token: 0, chart: 'a', renamed: '', past: '[]' };
  const { state } = service.apply(service.initial, command, { now: 0, version });
  expect((state as { charts: Charts }).charts.past).toBe(past);
});

describe('a cluster at store version 3', () => {
  it('accepts machine versions only after its last node is upgraded', () => {
    const { service } = actorStore;
    const old = { ...service, version: 3, since: { forget: 3 } };
    const next = parseNodeArguments(actorStore, []);
    const programs: Record<string, NodeProgram> = {};
    for (const id of ['n0', 'n1', 'n2']) {
      programs[id] = { ...next, machine: createRaftMachine(old) };
    }
    const scenario = new RaftScenario((id) => programs[id] as NodeProgram);
    const play = (...steps: string[]) => steps.flatMap((step) => scenario.step(step));
    const request = (body: object) =>
      play(
        `tell n1 ${JSON.stringify(body)}`,
        'settle',
        ...advanceAll(100),
        ...advanceAll(100),
      ).join();
    play('start 3 disks', 'pass n0 50', 'settle', ...advanceAll(100));
    expect(request({ type: 'claim', node: 'n1' })).toContain('claim_ok');
    const version = { type: 'run', token: 1, chart: 'a', renamed: '' };
    const keep = { type: 'keep', token: 1, changes: [{ id: 'ann', actor: { chart: 1 } }] };

    const upgrade = (id: string) => {
      programs[id] = next;
      play(
        `restart ${id}`,
        ...advanceAll(100),
        ...advanceAll(2100),
        ...advanceAll(2100),
        ...advanceAll(300),
        ...advanceAll(300),
      );
    };
    upgrade('n1');
    for (const id of ['n2', 'n0']) {
      expect(request(version)).toContain('n1 → c1 error code 11');
      expect(request(keep)).toContain('keep_ok');
      upgrade(id);
    }
    expect(request(version)).toContain('run_ok');
    const states = scenario.nodes.map((id) => scenario.stateOf(id)?.applied.state);
    expect(states).toEqual(
      states.map(() => expect.objectContaining({ token: 1, charts: expect.anything() })),
    );
  });
});
