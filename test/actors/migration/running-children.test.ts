import { expect, test } from '@jest/globals';
import { startActors } from 'maelstate/testing';
import { assign, createMachine, fromCallback, fromPromise, sendTo, setup } from 'xstate';
import type { Migrate, MigrationSteps } from '../../../src/actors/api/machine-module.ts';
import { migrateActor } from '../../../src/actors/migration/migrate.ts';
import { ActorHostFixture } from '../../support/actors/actor-host-fixture.ts';
import { migrate } from '../../examples/convert-input.ts';

test('a step converts the input of a renamed invocation once, and keeps its session ID', async () => {
  const calls: unknown[][] = [];
  const logic = fromPromise<never, object>(
    ({ input, self }) => new Promise(() => calls.push([self.sessionId, input])),
  );
  const createVersion = (version: string, src: string, input: object) =>
    setup({ actors: { [src]: logic } }).createMachine({
      id: 'order',
      version,
      invoke: { src, input },
    });
  const orders = startActors(createVersion('1', 'pay', { euros: 25 }));
  await orders.start('1');
  const renamed = { 'actors.pay': 'actors.charge' };
  await orders.restart({ default: createVersion('2', 'charge', { cents: 1 }), migrate, renamed });
  await orders.restart();
  await orders.pass(1000);
  const inputs = [{ euros: 25 }, { cents: 2500 }, { cents: 2500 }];
  expect(calls).toEqual(inputs.map((input) => [calls[0]?.[0], input]));
});

/** Starts an order whose spawned machine invokes a callback. All three hold an amount, and refs link them. */
async function startOrder() {
  const charged: number[] = [];
  const charge = fromCallback<any, any>(({ input }) => {
    charged.push(input.amount);
    input.order.send({ type: 'charging' });
  });
  const payment = createMachine(
    {
      context: ({ input }: any) => input,
      invoke: { id: 'call', src: 'charge', input: ({ context }: any) => context },
      on: {
        ask: {
          actions: sendTo(
            ({ context }: any) => context.order,
            ({ context }: any) => ({ type: 'answer', amount: context.amount }),
          ),
        },
      },
    },
    { actors: { charge } },
  );
  const createVersion = (version: string) =>
    createMachine(
      {
        id: 'order',
        version,
        context: ({ spawn, self }: any) => ({
          payment: spawn('payment', { id: 'first', input: { amount: 25, order: self } }),
          answers: [],
        }),
        on: {
          charging: { actions: sendTo(({ context }: any) => context.payment, { type: 'ask' }) },
          answer: {
            actions: assign(({ context, event }: any): any => ({
              answers: [...context.answers, event.amount],
            })),
          },
        },
      },
      { actors: { payment } },
    );
  const fixture = new ActorHostFixture(createVersion('1'));
  await fixture.start('1');
  return {
    charged,
    async deploy(version: string, step?: MigrationSteps[string]) {
      await fixture.release();
      Object.assign(fixture, {
        machine: createVersion(version),
        module: { migrate: step && { 2: step } },
      });
      fixture.restart();
      await fixture.pass(0);
      return fixture.view('1');
    },
    plan: (step: Migrate) =>
      migrateActor(fixture.disk.get('1')!, {
        name: 'order',
        machine: createVersion('2'),
        module: { migrate: { 2: step } },
      }),
  };
}

/** Returns a step that multiplies the amounts of some children. */
const scale =
  (factor: number, ids = ['first', 'call']): Migrate =>
  ({ children }) => ({
    children: children!
      .filter(({ id }) => ids.includes(id))
      .map((child) => {
        const field = child.context ? 'context' : 'input';
        return Object.assign(child, {
          [field]: { ...child[field], amount: child[field].amount * factor },
        });
      }),
  });

test('converted children keep their actor refs, and a rollback waits for a down step', async () => {
  const { deploy, charged } = await startOrder();
  await deploy('2', scale(100));
  expect(await deploy('1')).toMatchObject({ status: 'waiting' });
  await deploy('2', scale(100));
  await deploy('1', { down: scale(0.01) });
  const { context } = await deploy('2', scale(100));
  expect(charged).toEqual([25, 2500, 2500, 25, 2500]);
  expect(context).toMatchObject({ answers: charged });
});

test('a step gets parents first, and its argument does not enumerate the children', async () => {
  let argument!: Parameters<Migrate>[0];
  (await startOrder()).plan((given) => void (argument = given));
  expect(Object.keys(argument)).toEqual(['value', 'context', 'version']);
  expect(argument.children).toMatchObject([
    { id: 'first', src: 'payment', parent: undefined, context: { amount: 25 } },
    { id: 'call', src: 'charge', parent: argument.children?.[0]?.sessionId, input: { amount: 25 } },
  ]);
});

test.each<[string, (children: any) => any]>([
  ['invalid children', ([first]) => first],
  ['children[1] without a known sessionId', ([first]) => [first, undefined]],
  ['"input" for child "first"', ([first]) => [{ ...first, input: 1 }]],
  ['"context" for child "call"', ([, call]) => [{ ...call, context: {} }]],
  ['Cannot persist', ([, call]) => [{ ...call, input: new WeakMap() }]],
])(
  'a mistake in the returned children is reported as %s, and changes nothing',
  async (text, convert) => {
    const { plan, deploy, charged } = await startOrder();
    const step: Migrate = ({ children }) => ({ children: convert(children) });
    expect(() => plan(step)).toThrow(text);
    await deploy('2', step);
    await deploy('2', scale(100));
    expect(charged).toEqual([25, 2500]);
  },
);
