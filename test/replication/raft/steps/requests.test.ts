import { expect, test } from '@jest/globals';
import { RaftScenario } from '../../../support/raft/raft-scenario.ts';
import { createLinKvProgram } from '../../../support/raft/raft-test.ts';

test('a node that restarted without a disk names --data-dir when a request finds no leader', () => {
  const scenario = new RaftScenario(createLinKvProgram());
  const play = (...steps: string[]) => steps.forEach((step) => scenario.step(step));
  play('start 3', 'pass n0 50', 'settle', 'restart n1', 'restart n2', 'settle');
  const replies: unknown[] = [];
  scenario.getActor('n1')?.on('send', ({ body }) => replies.push(body));
  play('ask n1 write 1 1', 'pass n1 700');
  expect(replies).toMatchObject([{ code: 11, text: expect.stringContaining('--data-dir') }]);
});
