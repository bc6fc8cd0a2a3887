import { describe, expect, it } from '@jest/globals';
import { Json, request } from 'maelstate';
import { defineService } from '../../../src/replication/raft/define-service.ts';
import { createRaftMachine } from '../../../src/replication/raft/machine.ts';
import {
  type RaftStep,
  createStepActionFactory,
} from '../../../src/replication/raft/steps/step.ts';
import { defaultTunables } from '../../../src/replication/raft/tunables.ts';
import type { NodeProgram } from '../../../src/node/api/define-node.ts';
import { parseNodeArguments } from '../../../src/node/runtime/options/command-line.ts';
import { advanceAll, RaftScenario } from '../../support/raft/raft-scenario.ts';
import { assumeFollowersUpgraded } from './injected-bugs.ts';
import { override } from '../../support/override.ts';

const fields = { key: Json, value: Json };

/** Stores each value with the service version that wrote it. Version 2 adds a `clear` request. */
const version1 = defineService({
  name: 'notes',
  requests: { write: request(fields) },
  initial: [] as Json[][],
  apply: {
    write: (notes, { value }, { version }) => ({ state: [...notes, [version, value]], reply: {} }),
  },
});
const version2 = defineService({
  name: 'notes',
  version: 2,
  since: { clear: 2 },
  requests: { write: request(fields), clear: request(fields) },
  initial: [] as Json[][],
  apply: {
    write: (notes, { value }, { version }) => ({ state: [...notes, [version, value]], reply: {} }),
    clear: () => ({ state: [], reply: {} }),
  },
});

type StepHandler = (step: RaftStep, event: any) => void;

/** Returns a program for the node in which the named Raft actions are replaced. */
function withActions(
  node: typeof version1 | typeof version2,
  changes: Record<string, StepHandler>,
): NodeProgram {
  const { service } = node;
  const step = createStepActionFactory({ service, tunables: defaultTunables });
  const actions = Object.fromEntries(
    Object.entries(changes).map(([name, handler]) => [name, step(handler)]),
  );
  return {
    ...parseNodeArguments(node, []),
    machine: override(createRaftMachine(service), { actions }),
  };
}

const ids = ['n0', 'n1', 'n2'];
/** Enough time to elect a leader and for all nodes to learn the result. */
const elect = [...advanceAll(2100), ...advanceAll(2100), ...advanceAll(300), ...advanceAll(300)];

/** Starts a three-node cluster with disks, in which nodes can be upgraded individually. */
function startCluster(program: NodeProgram) {
  const programs = new Map(ids.map((id) => [id, program]));
  const scenario = new RaftScenario((id) => programs.get(id) as NodeProgram);
  const play = (...steps: string[]) => steps.flatMap((step) => scenario.step(step));
  play('start 3 disks', 'pass n0 50', 'settle');
  return {
    play,
    upgrade(id: string, next: NodeProgram) {
      programs.set(id, next);
      return play(`restart ${id}`, ...advanceAll(100), ...advanceAll(100));
    },
    applied: () => ids.map((id) => scenario.stateOf(id)?.applied),
    versions: () => ids.map((id) => scenario.stateOf(id)?.applied.versions),
  };
}

describe('version negotiation', () => {
  it('starts a new cluster at the latest versions', () => {
    const { versions, play } = startCluster(parseNodeArguments(version2, []));
    expect(play('ask n0 clear 1 1', 'settle')).toContain('n0 → c1 clear_ok');
    expect(versions()).toEqual(ids.map(() => ({ engine: 5, service: 2 })));
  });

  it('records the engine version and the members in the first entry, even if no peer has reported its versions', () => {
    const scenario = new RaftScenario(() => parseNodeArguments(version1, []));
    const play = (...steps: string[]) => steps.flatMap((step) => scenario.step(step));
    play('start 3 disks', 'settle', 'cut n2', 'restart n0', 'restart n1', ...elect);
    const leader = ids.map((id) => scenario.stateOf(id)).find((state) => state?.leaderState);
    expect(leader?.peerVersions.has('n2')).toBe(false);
    expect(leader?.persistent.log.at(1)).toMatchObject({
      versions: { engine: 4, service: 1 },
      members: ids,
      cluster: expect.any(String),
    });
  });

  it('upgrades the cluster after the last node is upgraded, and replays old entries with the old version', () => {
    const { play, upgrade, applied, versions } = startCluster(parseNodeArguments(version1, []));
    play('ask n0 write 1 1', 'settle');
    upgrade('n1', parseNodeArguments(version2, []));
    upgrade('n2', parseNodeArguments(version2, []));
    expect(play('ask n1 clear 1 1')).toContain('n1 → c1 error code 11');
    play('ask n1 write 1 2', 'settle');
    expect(versions()).toEqual(ids.map(() => ({ engine: 5, service: 1 })));

    upgrade('n0', parseNodeArguments(version2, []));
    play(...elect, 'ask n1 write 1 3', ...advanceAll(100), ...advanceAll(100));
    const notes = [
      [1, 1],
      [1, 2],
      [2, 3],
    ];
    expect(versions()).toEqual(ids.map(() => ({ engine: 5, service: 2 })));
    expect(applied().map((nodeApplied) => nodeApplied?.state)).toEqual(ids.map(() => notes));

    play('restart n2', ...elect);
    expect(applied()[2]?.state).toEqual(notes);
    expect(play('ask n2 clear 1 1', 'settle')).toContain('n2 → c1 clear_ok');
  });

  it('rejects invalid version and since options', () => {
    const versioned = (versions: { version?: number; since?: { add: number } }) => () =>
      defineService({
        requests: { add: request() },
        initial: 0,
        apply: { add: (state) => ({ state, reply: {} }) },
        ...versions,
      });
    expect(versioned({ since: { add: 2 } })).toThrow(
      'since.add is 2, but the service version is 1',
    );
    expect(versioned({ version: 0 })).toThrow('must be a positive integer, but got 0');
  });

  it('stops a node that does not support the cluster version and reports both versions', () => {
    const { upgrade } = startCluster(parseNodeArguments(version2, []));
    expect(upgrade('n2', parseNodeArguments(version1, [])).join('\n')).toMatch(
      /n2 stops: .*version 2 of service "notes", but this node supports only up to version 1/s,
    );
  });

  it('stops an outdated node that is being added and keeps the cluster available', () => {
    const scenario = new RaftScenario((id) =>
      parseNodeArguments(id === 'n1' ? version1 : version2, []),
    );
    const play = (...steps: string[]) => steps.flatMap((step) => scenario.step(step));
    play('start 1 disks', 'pass n0 50', 'settle', 'join n1');
    const added = play('ask n0 members.add n1', 'settle', 'pass n0 100', 'settle');
    expect(added.join('\n')).toMatch(/n1 stops: .*version 2 of service "notes"/);
    expect(play('ask n0 write 1 1', 'settle')).toContain('n0 → c1 write_ok');
  });

  it('stops an outdated member with an injected bug that upgrades the cluster too early', () => {
    const { play, upgrade } = startCluster(parseNodeArguments(version1, []));
    upgrade('n1', withActions(version2, { handleAppendResponse: assumeFollowersUpgraded }));
    const lead = ['pass n1 600', 'settle', 'pass n1 600', 'settle', 'pass n1 100', 'settle'];
    expect(play('cut n0', 'pass n2 300', ...lead).join('\n')).toMatch(/n2 stops: /);
  });
});
