import { expect, test } from '@jest/globals';
import { startActors } from 'maelstate/testing';
import { fromPromise } from 'xstate';
import { formatMigrationPlan } from '../../../src/cli/commands/service/plan.ts';
import { createOrder, deploy, startWith } from '../../support/actors/deployments.ts';

const order = createOrder({}, { actors: { work: fromPromise(async () => {}) } });

test.each<[string, object]>([
  ['limits.work is ignored', { limits: { work: 2 } }],
  ['The limits export is ignored', { limits: 2 }],
  ['The renamed export is ignored', { renamed: new Map() }],
  ['The strictErrors export is ignored', { strictErrors: 'true' }],
  ['The redact export is not an array', { redact: 'card' }],
  ['The migrate export is async', { migrate: async () => {} }],
])('the service and plan warn "%s", and actors run', async (warning, module) => {
  const orders = startActors({ default: order, ...module });
  expect(await orders.start('1')).toMatchObject({ status: 'active' });
  expect(orders.logs[0]).toContain(warning);
  const plan = await deploy(await startWith(order), order, module);
  expect(formatMigrationPlan('order', plan)).toContain(`Warning: ${warning}`);
});
