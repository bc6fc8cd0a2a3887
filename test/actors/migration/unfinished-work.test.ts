import { expect, test } from '@jest/globals';
import { assign, fromPromise } from 'xstate';
import type { Migrate } from '../../../src/actors/api/machine-module.ts';
import { createOrder, deploy, startWith } from '../../support/actors/deployments.ts';
import fc from '../../support/fast-check.ts';
import { runs } from '../../support/runs.ts';

/* An order of 25 euros moves to cents while its work is running. Every call records its amount. */

const hang = () => new Promise(() => {});

interface Work {
  hasCharge: boolean;
  receiptCount: number;
  end: 'active' | 'done' | 'error';
}

function create({ hasCharge, receiptCount, end }: Work, unit: number, amounts: number[]) {
  const call = (price: { amount: number }) => (amounts.push(price.amount), hang());
  const input = ({ context }: any) => context.price;
  const fail = assign(() => decodeURI('%') as never);
  return createOrder(
    {
      version: unit === 1 ? '1' : '2',
      context: { price: { amount: 25 * unit } },
      entry: Array.from({ length: receiptCount }, () => 'sendReceipt'),
      ...(hasCharge && { invoke: { src: 'charge', input } }),
      initial: 'open',
      states: {
        open: { after: { 1: { active: 'paid', done: 'closed', error: { actions: fail } }[end] } },
        paid: {},
        closed: { type: 'final' },
      },
    },
    {
      actions: { sendReceipt: ({ context }: any) => call(context.price) },
      actors: { charge: fromPromise((args: any) => call(args.input)) },
    },
  );
}

type Treatment = 'omit' | 'accept' | 'convert';

function createStep(children: Treatment, actions: Treatment, isInPlace: boolean): Migrate {
  const convert = (price: any) =>
    Object.assign(isInPlace ? price : {}, { amount: price.amount * 100 });
  const convertContext = ({ price }: any) => ({ price: convert(price) });
  return (actor) => ({
    ...actor,
    context: convertContext(actor.context),
    ...(children === 'accept' && { children: [] }),
    ...(actions === 'accept' && { actions: [] }),
    ...(children === 'convert' && {
      children: actor.children?.map((child) => ({ ...child, input: convert(child.input) })),
    }),
    ...(actions === 'convert' && {
      actions: actor.actions?.map((it) => ({ ...it, context: convertContext(it.context) })),
    }),
  });
}

test('running work restarts converted exactly once, or as accepted, or not at all', async () => {
  const treatment = fc.constantFrom<Treatment>('omit', 'accept', 'convert');
  const end = fc.constantFrom<Work['end']>('active', 'done', 'error');
  const works = fc.record({ hasCharge: fc.boolean(), receiptCount: fc.nat(2), end });
  const outcomes = new Set<string>();
  const check = async (work: Work, children: Treatment, actions: Treatment, isInPlace: boolean) => {
    const fixture = await startWith(create(work, 1, []));
    await fixture.pass(1);
    const restarts = [
      ...Array.from({ length: work.receiptCount }, () => actions),
      ...(work.hasCharge && work.end === 'active' ? [children] : []),
    ];
    const mustWait = restarts.includes('omit');
    const expected = mustWait ? [] : restarts.map((kind) => (kind === 'convert' ? 2500 : 25));
    const migrate = { 2: createStep(children, actions, isInPlace) };
    for (const _ of ['deployment', 'restart']) {
      const amounts: number[] = [];
      const { waits } = await deploy(fixture, create(work, 100, amounts), { migrate });
      expect(amounts.toSorted()).toEqual(expected.toSorted());
      // For a failed actor, a plan predicts the retry.
      expect(work.end === 'error' || waits.length === Number(mustWait)).toBe(true);
    }
    outcomes.add(`${work.end} ${mustWait}`);
  };
  const property = fc.asyncProperty(works, treatment, treatment, fc.boolean(), check);
  await fc.assert(property, { numRuns: runs(80, 500) });
  expect(outcomes.size).toBe(6);
});

const BUSY: Work = { hasCharge: true, receiptCount: 1, end: 'active' };

test('a step that only adds a property needs no lists', async () => {
  const amounts: number[] = [];
  const fixture = await startWith(create(BUSY, 1, []));
  const addNotes: Migrate = ({ context }) => ({ context: { notes: [], ...context } });
  await deploy(fixture, create(BUSY, 100, amounts), { migrate: { 2: addNotes } });
  const { context, children = {} } = fixture.snapshot('1') as any;
  expect(amounts).toEqual([25, 25]);
  expect(Object.values<any>(children)[0].snapshot.input).toBe(context.price);
});

test('a step that enters another state needs actions, but no children', async () => {
  const fixture = await startWith(create(BUSY, 1, []));
  const move = (lists: object) => ({
    2: () => ({ value: 'paid', context: { price: {} }, ...lists }),
  });
  const next = create(BUSY, 100, []);
  const { waits } = await deploy(fixture, next, { migrate: move({}) });
  expect(waits).toMatchObject([{ what: expect.stringContaining('also returns "actions"') }]);
  await deploy(fixture, next, { migrate: move({ actions: [] }) });
  expect(fixture.view('1')).toMatchObject({ status: 'active', value: 'paid' });
});

test("a step that converts a child's context gets that child's action, and must return it", async () => {
  const entry = { type: 'print', params: 'label' };
  const parcel = createOrder({ context: { kg: 1 }, entry }, { actions: { print: hang } });
  const order = createOrder({ invoke: { src: 'parcel' } }, { actors: { parcel } });
  const fixture = await startWith(order);
  let given: Parameters<Migrate>[0] | undefined;
  const toGrams: Migrate = (actor) => {
    given = actor;
    return { children: actor.children?.map((child) => ({ ...child, context: { g: 1000 } })) };
  };
  const { waits } = await deploy(fixture, order, { migrate: { 2: toGrams } });
  expect(waits).toMatchObject([{ what: expect.stringContaining('also returns "actions"') }]);
  expect(given?.actions).toMatchObject([
    { ...entry, parent: given?.children?.[0]?.sessionId, context: { kg: 1 } },
  ]);
});
