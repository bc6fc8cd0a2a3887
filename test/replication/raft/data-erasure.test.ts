import { expect, test } from '@jest/globals';
import keeper from '../../../src/actors/store/actors.ts';
import { parseNodeArguments } from '../../../src/node/runtime/options/command-line.ts';
import { RaftScenario } from '../../support/raft/raft-scenario.ts';

test('deleted data is erased from every disk, including that of a partitioned node after it reconnects', () => {
  const scenario = new RaftScenario(parseNodeArguments(keeper, []));
  const play = (...steps: string[]) => steps.flatMap((step) => scenario.step(step));
  const send = (body: object) => play(`tell n0 ${JSON.stringify(body)}`, 'settle');
  const persist = (change: object) => send({ type: 'keep', token: 1, changes: [change] });
  const findDisksContaining = (text: string) =>
    scenario.nodes.filter((id) => JSON.stringify(scenario.readDisk(id)).includes(text));

  play('start 3 disks', 'pass n0 50', 'settle', 'pass n0 100', 'settle');
  send({ type: 'claim', node: 'n0' });
  persist({ id: 'ann', actor: {}, key: '["ann","k1"]', asked: 'a' });
  persist({ id: 'bob', actor: {} });
  expect(findDisksContaining('ann')).toEqual(['n0', 'n1', 'n2']);

  play('cut n2');
  persist({ id: 'ann' });
  expect(send({ type: 'forget' }).join()).toContain('n0 → c1 forget_ok');
  play('pass n0 100', 'settle'); // n1 learns that the entry is committed.
  expect(findDisksContaining('ann')).toEqual(['n2']);
  // The in-memory log retains the data for lagging followers. Replication must not write it back to
  // disk.
  play('restart n1', 'settle', 'pass n0 100', 'settle');
  expect(findDisksContaining('ann')).toEqual(['n2']);

  play('heal n2', 'pass n0 100', 'settle', 'pass n0 100', 'settle');
  expect(findDisksContaining('ann')).toEqual([]);
  expect(findDisksContaining('bob')).toEqual(['n0', 'n1', 'n2']);
});
