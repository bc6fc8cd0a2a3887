import { describe, expect, test } from '@jest/globals';
import { request, Type } from 'maelstate';
import { defineService } from 'maelstate/raft';
import { parseNodeArguments } from '../../../../src/node/runtime/options/command-line.ts';
import type { ServiceNode } from '../../../../src/replication/raft/define-service.ts';
import {
  campaign,
  heartbeats,
  startElectedCluster,
} from '../../../support/raft/elected-cluster.ts';

const defineAccount = (unit: string, options = {}) =>
  defineService({
    requests: {
      add: request({ [unit]: Type.Integer() }),
      get: request({}, { total: Type.Integer() }),
    },
    isRead: ({ type }) => type === 'get',
    initial: { total: 0 },
    apply: {
      add: ({ total }, body) => ({ state: { total: total + Number(body[unit]) }, reply: {} }),
      get: (state) => ({ state, reply: state }),
    },
    ...options,
  });

const previous = defineAccount('dollars');
const migrating = defineAccount('cents', { version: 2, previous });
const add = (id: string, fields: object) =>
  `tell ${id} ${JSON.stringify({ type: 'add', ...fields })}`;
const get = (id: string) => `tell ${id} {"type":"get"}`;

/** Upgrades every node to `next`. The leader `n0` migrates as soon as `n1` responds to it. */
function upgradeAll(next: ServiceNode) {
  let release: ServiceNode = previous;
  const cluster = startElectedCluster(() => parseNodeArguments(release, ['--kept-entries', '3']));
  const upgrade = (id: string, service: ServiceNode) => {
    release = service;
    cluster.play(`restart ${id}`, 'settle');
  };
  upgrade('n0', next);
  upgrade('n2', next);
  cluster.play(...campaign('n0', 'n1'), ...heartbeats());
  upgrade('n1', next);
  return { ...cluster, upgrade };
}

describe.each([
  { fields: { dollars: 1 }, reply: 'error code 12', total: 0 },
  { fields: { dollars: 1, cents: 100 }, reply: 'add_ok', total: 100 },
])('a request with $fields that was validated before a migration', ({ fields, reply, total }) => {
  test.each(['n0', 'n2'])('is validated again when %s applies the migration', (id) => {
    const { play } = upgradeAll(migrating);
    play('pass n0 100', 'deliver n0 n1', 'sync n1', 'deliver n1 n0');
    expect(play(add(id, fields), ...heartbeats())).toEqual([`${id} → c1 ${reply}`]);
    expect(play(get(id), ...heartbeats())).toEqual([`${id} → c1 get_ok total ${total}`]);
  });

  test('is validated again when its node installs a snapshot', () => {
    const { scenario, play } = upgradeAll(migrating);
    play('cut n2', add('n2', fields), ...heartbeats());
    for (let count = 0; count < 20; count++) play(add('n0', { cents: 0 }), 'settle');
    const getLog = (id: string) => scenario.stateOf(id)!.persistent.log;
    expect(getLog('n0').base).toBeGreaterThan(getLog('n2').last);
    expect(play('heal n2', ...heartbeats())).toEqual([`n2 → c1 ${reply}`]);
    expect(play(get('n0'), 'settle')).toEqual([`n0 → c1 get_ok total ${total}`]);
  });
});

test('a leader without the previous version ignores a late command of that version', () => {
  const { play, upgrade } = upgradeAll(migrating);
  play(add('n2', { dollars: 1 }), 'delay n2 n0', ...heartbeats());
  upgrade('n0', defineAccount('cents', { version: 2 }));
  play(...campaign('n0', 'n1'), 'release', 'settle');
  expect(play(get('n0'), 'settle')).toEqual(['n0 → c1 get_ok total 0']);
});

test('a node that may lack a migration holds old requests and asks to retry new ones', () => {
  const { play, wipe } = upgradeAll(migrating);
  play(...heartbeats());
  wipe('n2');
  expect(play(add('n2', { cents: 1 }))).toEqual(['n2 → c1 error code 11']);
  expect(play(add('n2', { dollars: 1 }), ...heartbeats())).toEqual(['n2 → c1 error code 12']);
});

test('a pending read is not served if the migration makes it a write', () => {
  const { play } = upgradeAll(
    defineAccount('cents', { version: 2, previous, isRead: () => false }),
  );
  play('pass n0 100', 'deliver n0 n1', 'sync n1', 'deliver n1 n0');
  expect(play(get('n2'), ...heartbeats())).toEqual(['n2 → c1 error code 11']);
});
