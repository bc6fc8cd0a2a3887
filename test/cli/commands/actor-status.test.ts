import { expect, test } from '@jest/globals';
import {
  describeActor,
  describeActors,
  formatRejectedDeliveries,
  formatActorHistory,
} from '../../../src/cli/commands/service/actor-status.ts';

const beganAt = '2026-12-21T01:00:00.000Z';
const running = [{ id: '0.order.paying', beganAt, times: 5 }];

test('describeActor lists the timers and running invocations of an actor', () => {
  const timers = [{ event: 'remind', dueAt: '2026-12-22T01:00:00.000Z' }];
  const view = { version: 1, value: { paying: 'card' }, status: 'active', context: { items: 2 } };
  expect(describeActor('42', { ...view, beganAt, timers, running }).split('\n')).toEqual([
    '42       paying.card, active',
    `created  ${beganAt}`,
    'timer    remind at 2026-12-22T01:00:00.000Z',
    `running  0.order.paying since ${beganAt}, attempt 5`,
    'context  {"items":2}',
  ]);
});

test('formatActorHistory prints one row per entry, including the reason for a failure', () => {
  const changedAt = '2026-12-21T01:00:00.000Z';
  const entry = { version: 1, changedAt, context: {}, status: 'active' };
  const createTransitions = (trigger: string) => [
    { source: '', targets: [], trigger, guard: null, actions: [] },
  ];
  const [error, failure] = ['out of order', 'xstate.error.actor.0.order.paying'];
  const entries = [
    {
      ...entry,
      value: { open: 'cart' },
      events: [{ type: 'xstate.init' }, { type: 'add', item: 'tea' }],
      transitions: createTransitions('add'),
    },
    {
      ...entry,
      value: 'pausing',
      events: [{ type: failure, error }],
      transitions: createTransitions('onError charge'),
    },
    {
      ...entry,
      value: 'paying',
      events: [{ type: 'xstate.after.9' }],
      transitions: createTransitions('after 60000 ms'),
    },
    {
      ...entry,
      value: 'paying',
      status: 'error',
      events: [{ type: failure, error }],
      transitions: [],
    },
  ];
  expect(formatActorHistory({ isWhole: false, entries }).split('\n')).toEqual([
    'TIME                      EVENT                       STATE          DETAILS',
    `${changedAt}  init, add                   open.cart      {"item":"tea"}`,
    `${changedAt}  onError charge              pausing        out of order`,
    `${changedAt}  after 1 min                 paying`,
    `${changedAt}  error.actor.0.order.paying  paying, error  out of order`,
    'Earlier history is no longer retained',
  ]);
});

test('describeActors counts the actors and lists the failed, waiting, and stuck actors', async () => {
  const lists: Record<string, object[]> = {
    error: [{ id: '7', value: 'paying', status: 'error', error: 'the bank is closed' }],
    waiting: [{ id: '9', value: 'packed', status: 'waiting' }],
    stuck: [{ id: '42', value: 'paying', status: 'active', running }],
  };
  const statuses = { active: 2, done: 0, error: 12, waiting: 1 };
  const count = { statuses, states: { paying: 15 }, stuck: 1 };
  const ask = async ({ type, status }: { type: string; status?: unknown }) =>
    type === 'count' ? count : { actors: lists[status as string] ?? [] };
  expect((await describeActors({ ask })).split('\n')).toEqual([
    'actors: 2 active, 12 error, 1 waiting; by state: 15 paying',
    '',
    'NEEDS ATTENTION  STATE   STATUS   REASON',
    '7                paying  error    the bank is closed',
    '9                packed  waiting  this state does not exist in the current machine',
    `42               paying  stuck    0.order.paying since ${beganAt}, attempt 5`,
    'and 11 more',
    'Fix the cause, then run maelstate retry to resume all failed actors',
  ]);
});

test('formatRejectedDeliveries lists rejected events with their reason', async () => {
  const sent = { from: '42', to: { machine: 'depot', id: 'east' }, event: { type: 'reserve' } };
  const events: object[] = [];
  const ask = async () => ({ events });
  expect(await formatRejectedDeliveries({ ask })).toBe('');
  events.push({ ...sent, status: 'refused', problem: 'actor not found' });
  expect((await formatRejectedDeliveries({ ask })).split('\n').slice(1, -2)).toEqual([
    '42      reserve to depot east: actor not found',
  ]);
});
