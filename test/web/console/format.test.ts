import { expect, test } from '@jest/globals';
import { createMachine, fromPromise, setup } from 'xstate';
import { readChart } from '../../../src/node/statechart/chart.ts';
import type { ConsoleActor } from '../../../src/actors/http/console-data.ts';
import { type FailureGroup, groupFailures } from '../../../src/web/console/data/group-failures.ts';
import { parseSearchText, formatSearchText } from '../../../src/web/console/use-route.ts';
import {
  formatEventType,
  getInvocationLabel,
  getTimerLabel,
} from '../../../src/web/inspect/records/event-labels.ts';
import {
  formatActorCount,
  filterHandledEvents,
  formatTimeSpan,
  formatActorListTitle,
} from '../../../src/web/console/format.ts';

const machine = setup({ actors: { charge: fromPromise(async () => {}) } }).createMachine({
  id: 'order',
  initial: 'cart',
  on: { cancel: '.cart' },
  states: {
    cart: { on: { add: 'cart', checkout: 'paying.card' }, after: { 1_800_000: 'paying' } },
    paying: {
      initial: 'card',
      states: {
        card: { invoke: [{ src: 'charge' }], on: { paid: '#order.cart' }, after: { patience: {} } },
      },
    },
  },
});
const chart = readChart(machine);

test.each([
  [
    ['', 'cart'],
    ['cancel', 'add', 'checkout'],
  ],
  [
    ['', 'paying', 'paying.card'],
    ['cancel', 'paid'],
  ],
])('an actor in states %j handles the events %j', (active, events) => {
  const eventTypes = machine.events.filter((type) => !type.startsWith('xstate.'));
  expect(filterHandledEvents(chart, new Set(active), eventTypes).toSorted()).toEqual(
    events.toSorted(),
  );
});

test('labels timers and invocations with their names and locates them in the statechart', () => {
  const timers = machine.states.cart?.after.map(({ eventType }) => getTimerLabel(chart, eventType));
  expect(timers).toEqual([{ text: 'after 30 min in cart', place: 'cart after 1800000 ms' }]);
  const patience = { text: 'after patience in paying.card', place: 'paying.card' };
  expect(getTimerLabel(chart, 'xstate.after.patience.order.paying.card')).toEqual(patience);
  expect(getTimerLabel(chart, 'remind').text).toBe('remind');
  const invoked = machine.states.paying?.states.card?.invoke.map(({ id }) =>
    getInvocationLabel(chart, id),
  );
  expect(invoked).toEqual([{ text: 'charge in paying.card', place: 'paying.card' }]);
  expect(getInvocationLabel(chart, 'clerk').text).toBe('clerk');
  const rootOnlyChart = readChart(createMachine({ after: { 1000: {} } }));
  expect(getTimerLabel(rootOnlyChart, 'xstate.after.1000.(machine)').text).toBe(
    'after 1 s in (machine)',
  );
});

test.each([
  ['add', 'add'],
  ['xstate.init', 'starts'],
  ['xstate.after.1800000.order.cart', 'after 30 min in cart'],
  ['xstate.done.actor.0.order.paying.card', 'charge in paying.card completes'],
  ['xstate.error.actor.0.order.paying.card', 'charge in paying.card fails'],
  ['maelstate.retry', 'retry'],
])('formats the event type %s as "%s"', (type, text) => {
  expect(formatEventType(type, chart)).toBe(text);
});

test.each([
  [{}, 'Orders'],
  [{ status: 'error' }, 'Failed orders'],
  [
    { status: 'active', state: 'paying', 'context.customer': 'ann' },
    'Running orders in paying with customer = ann',
  ],
  [{ 'context.*': 'tea', after: '42' }, 'Orders that contain “tea” after 42'],
])('titles the actor list for filters %j as "%s"', (filters, title) => {
  expect(formatActorListTitle('order', filters)).toBe(title);
});

test.each([
  [1, 'delivery', '1 delivery'],
  [2000, 'delivery', '2,000 deliveries'],
  [0, 'process', '0 processes'],
  [3, 'orders', '3 orders'],
])('formats a count of %i with the noun "%s" as "%s"', (count, name, text) => {
  expect(formatActorCount(count, name)).toBe(text);
});

test('groups failures by error message, ignoring IDs, with the newest group first', () => {
  const failed = (id: string, changedAt: string, error: string): ConsoleActor => {
    return {
      id,
      value: 'paying',
      status: 'error',
      changedAt,
      error,
      excerpt: '{"customer":"ann"}',
    };
  };
  const groups = groupFailures([
    failed('500', '2027-01-01T00:00:01Z', 'the bank answers 500'),
    failed('501', '2027-01-01T00:00:04Z', 'the bank answers 500'),
    failed('502', '2027-01-01T00:00:02Z', 'the bank answers 502 to request 8f14e45fceea'),
    failed('503', '2027-01-01T00:00:03Z', 'no address of ann in order 503 (10000001)'),
    failed('504', '2027-01-01T00:00:05Z', 'no address of ann in order 504 (10000002)'),
    failed('505', '2027-01-01T00:00:06Z', 'disk 505 is full'),
  ]);
  expect(groups.map(({ error, actors }) => [error, ...actors.map(({ id }) => id)])).toEqual([
    ['disk 505 is full', '505'],
    ['no address of … in order … (…)', '504', '503'],
    ['the bank answers 500', '501', '500'],
    ['the bank answers 502 to request 8f14e45fceea', '502'],
  ]);
});

test('merges errors that differ only by customer, but keeps regional outages separate', () => {
  const fail = (field: string, name: string, text: string, count: number) =>
    Array.from({ length: count }, (_, index): ConsoleActor => {
      const excerpt = JSON.stringify({ [field]: name });
      return { id: `${name}${index}`, value: '', status: 'error', error: text, excerpt };
    });
  const declined = (name: string) => `card of ${name} was declined`;
  const few = ['ann', 'bob', 'cem'].flatMap((name) => fail('customer', name, declined(name), 2));
  const regions = ['eu', 'us', 'in'].flatMap((name) => fail('region', name, `${name} is down`, 9));
  const summarizeGroups = (groups: FailureGroup[]) =>
    groups.map(({ error, actors, isCleared }) => [error, isCleared ? 0 : actors.length]);
  const groups = groupFailures([...few, ...regions]);
  expect(summarizeGroups(groups)).toEqual([
    ['card of … was declined', 6],
    ['eu is down', 9],
    ['us is down', 9],
    ['in is down', 9],
  ]);
  const names = Array.from({ length: 9 }, (_, index) => `c${index}`);
  const many = names.flatMap((name) => fail('customer', name, declined(name), 20));
  expect(summarizeGroups(groupFailures(many))).toEqual([['card of … was declined', 180]]);
  // Groups that are already displayed keep their order and their error patterns.
  const later = [
    ...regions.slice(9),
    ...few.slice(0, 4),
    ...fail('disk', 'a', 'disk a is full', 1),
  ];
  expect(summarizeGroups(groupFailures(later, groups))).toEqual([
    ['card of … was declined', 4],
    ['eu is down', 0],
    ['us is down', 9],
    ['in is down', 9],
    ['disk a is full', 1],
  ]);
});

test.each([
  ['ann', { 'context.*': 'ann' }],
  ['Ann Lee', { 'context.*': 'Ann Lee' }],
  ['customer=Ann Lee city=berlin', { 'context.customer': 'Ann Lee', 'context.city': 'berlin' }],
  ['tea customer=ann', { 'context.*': 'tea', 'context.customer': 'ann' }],
  ['token=a=b', { 'context.token': 'a=b' }],
  ['customer=', { 'context.*': 'customer=' }],
  ['', {}],
])('parses the search %j as %j and formats it back', (searchText, selection) => {
  expect(parseSearchText(searchText)).toEqual(selection);
  expect(formatSearchText({ status: 'error', ...selection })).toBe(searchText);
});

test.each([
  [-5, '0 s'],
  [1400, '1 s'],
  [59_700, '1 min'],
  [7_500_000, '2 h 5 min'],
  [86_400_000 + 60_000, '1 d'],
])('formats %i ms as "%s"', (ms, text) => {
  expect(formatTimeSpan(ms)).toBe(text);
});
