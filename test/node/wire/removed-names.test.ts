import { afterEach, expect, it } from '@jest/globals';
import { connect } from 'maelstate/client';
import { defineService } from 'maelstate/raft';
import { serve } from 'maelstate/service';
import { simulate } from 'maelstate/testing';
import { createMachine } from 'xstate';
import echo from '../../../machines/echo/echo.ts';
import { validateView } from '../../../src/harness/cluster/simulated-node/validate-view.ts';
import { findWorkload } from '../../../src/harness/workloads/find-workload.ts';
import { parseNodeArguments } from '../../../src/node/runtime/options/command-line.ts';
import { toServiceDefinition } from '../../../src/service/kinds.ts';

const order = createMachine({ id: 'order' });
const service = { requests: {}, initial: 0, apply: {} };

it.each([
  ['redact', () => serve({ default: order, hidden: ['card'] })],
  ['createOn', () => serve({ default: order, beginsBy: 'PUT' })],
  ['hidesRejection', () => defineService({ ...service, hidesRefusal: () => true })],
  ['leaderWaitTimeoutMs', () => defineService({ ...service, patienceMs: 1 })],
  ['invariant', () => validateView(Object.create({ node: () => ({}), problem: () => 'no' }))],
  ['totalTimeoutMs', () => connect('order', { patienceMs: 1 })],
  [
    'createChecker',
    () =>
      simulate({
        node: echo,
        workload: { ...findWorkload('echo'), createSource() {}, createJudge() {} },
      }),
  ],
])('the removed name for %s is rejected', async (replacement, use) => {
  await expect(async () => use()).rejects.toThrow(`Rename it to "${replacement}".`);
});

const variables = { KEEP_ENDED: 'RETENTION', OTHERS: 'REMOTES', PATIENCE: 'LEADER_WAIT_TIMEOUT' };
afterEach(() => Object.keys(variables).forEach((name) => delete process.env[`ACTORS_${name}`]));

it.each(Object.entries(variables))(
  'the variable ACTORS_%s is rejected',
  async (removed, replacement) => {
    process.env[`ACTORS_${removed}`] = '1';
    const definition = (await toServiceDefinition(order, 'order'))!;
    expect(() => parseNodeArguments(definition, [], () => {})).toThrow(`to ACTORS_${replacement}.`);
  },
);
