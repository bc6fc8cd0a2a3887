import { expect, test } from '@jest/globals';
import { startActors } from 'maelstate/testing';
import { assign, fromPromise, not, spawnChild } from 'xstate';
import { createOrder, deploy, inState, startWith } from '../../support/actors/deployments.ts';

let calls: string[] = [];
/** Records a call. Only the invoice is unfinished at a restart. */
const call = async (name: string) => {
  calls.push(name);
  if (name === 'invoice') await new Promise(() => {});
};
const mail = (name: string) => () => call(name);
const store = (name: string) => assign({ [name]: () => name });
const isOver = (limit: number) => (args: any) => args.event.total > limit;
const spawn = (name: string, id?: string) => spawnChild(fromPromise(mail(name)), { id } as never);
const invoice = mail('invoice');
const implementations = {
  guards: { isNew: () => false, isOld: () => true },
  actors: { load: fromPromise(invoice) },
};
const onPay = (...transitions: object[]) => ({ on: { pay: transitions } });
const create = (config: object) => createOrder(config, implementations);

test.each<[string, object]>([
  ['entry actions', { entry: [mail('a'), mail('b')] }],
  ['invocations', { invoke: ['a', 'b'].map((name) => ({ src: fromPromise(mail(name)) })) }],
  [
    'assignments of two invocations',
    { invoke: ['a', 'b'].map((name) => ({ src: 'load', onDone: { actions: store(name) } })) },
  ],
  ['spawns', { entry: [spawn('a'), spawn('b')] }],
  [
    'transitions whose guards are also twins',
    onPay({ guard: isOver(9), actions: mail('a') }, { guard: isOver(1), actions: mail('b') }),
  ],
])('twins as %s prevent startup', (_, config) => {
  expect(() => startActors(create(config))).toThrow('different functions with the same source');
});

test.each<[string, object]>([
  ['one function twice', { entry: [invoice, invoice] }],
  ['one promise twice', { invoke: [{ src: fromPromise(invoice) }, { src: fromPromise(invoice) }] }],
  [
    'invocations with IDs',
    { invoke: ['a', 'b'].map((id) => ({ id, src: fromPromise(mail(id)) })) },
  ],
  ['inputs', { invoke: ['a', 'b'].map((name) => ({ src: 'load', input: () => name })) }],
  ['spawns with IDs', { entry: [spawn('a', 'a'), spawn('b', 'b')] }],
  ['assignments', { entry: [store('a'), store('b')] }],
  ['timers', { after: { 1: { actions: mail('a') }, 2: { actions: mail('b') } } }],
  ['numbered events', { on: { 'v.1': { actions: mail('a') }, 'v.2': { actions: mail('b') } } }],
  [
    'guarded transitions',
    onPay({ guard: not('isNew'), actions: mail('a') }, { guard: not('isOld'), actions: mail('b') }),
  ],
])('a machine starts with the same source in %s', (_, config) => {
  expect(() => startActors(create(config))).not.toThrow();
});

const [greet, bill] = [
  { guard: 'isNew', actions: mail('welcome') },
  { guard: 'isOld', actions: invoice },
];
const edit = (transition: object) => ({ ...transition, target: '.open' });
const promises = (...creators: (() => Promise<void>)[]) => ({
  invoke: creators.map((creator) => ({ src: fromPromise(creator) })),
});
const [oldWelcome, oldInvoice] = [() => call('welcome'), () => call('invoice')];
const [newWelcome, newInvoice] = [async () => call('welcome'), async () => call('invoice')];

test.each<[string, object, object, string[]]>([
  ['guarded twins are reordered', onPay(greet, bill), onPay(bill, greet), ['invoice']],
  ['a guarded twin is removed', onPay(greet, bill), onPay(bill), ['invoice']],
  ["its twin's transition is unchanged", onPay(greet, bill), onPay(greet, edit(bill)), ['invoice']],
  ['guarded twins are edited', onPay(greet, bill), onPay(edit(bill), edit(greet)), []],
  [
    'two guarded actions are edited',
    onPay({ ...greet, actions: oldWelcome }, { ...bill, actions: oldInvoice }),
    onPay({ ...bill, actions: newInvoice }, { ...greet, actions: newWelcome }),
    [],
  ],
  [
    'two actions are edited',
    { entry: [oldWelcome, oldInvoice] },
    { entry: [newInvoice, newWelcome] },
    [],
  ],
  [
    'two promises are edited',
    promises(oldWelcome, oldInvoice),
    promises(newInvoice, newWelcome),
    [],
  ],
  [
    'one promise is edited',
    promises(oldWelcome, oldInvoice),
    promises(oldWelcome, newInvoice),
    ['invoice'],
  ],
  [
    'a stored twin action is replaced',
    { entry: [invoice, mail('b')] },
    { entry: [mail('b'), newWelcome] },
    [],
  ],
  [
    'a stored twin promise is replaced',
    promises(invoice, mail('b')),
    promises(mail('b'), newWelcome),
    [],
  ],
])(
  'only the interrupted call restarts, or its actor waits, if %s',
  async (_, old, next, restarted) => {
    const inOpen = (config: object) => create({ ...inState('open'), on: { pay: {} }, ...config });
    const fixture = await startWith(inOpen(old), 'pay');
    calls = [];
    await deploy(fixture, inOpen(next));
    expect([calls, fixture.view('1').status]).toEqual([
      restarted,
      restarted[0] ? 'active' : 'waiting',
    ]);
  },
);

const NAMES = ['welcome', 'invoice'];
const toRecord = (getValue: (name: string) => unknown) =>
  Object.fromEntries(NAMES.map((name) => [name, getValue(name)]));

test.each<[string, object, object, string, string]>([
  [
    'actions',
    { entry: NAMES.map(mail) },
    { entry: NAMES },
    'machine.entry.1',
    'machine.actions.invoice',
  ],
  [
    'spawns',
    { entry: NAMES.map((name) => spawn(name, name)) },
    { entry: NAMES.map((id) => spawnChild(id, { id })) },
    'machine.entry.1.src',
    'machine.actors.invoice',
  ],
  [
    'invocations',
    promises(...NAMES.map(mail)),
    { invoke: NAMES.map((id) => ({ id, src: fromPromise(mail(id)) })) },
    'invoke.1',
    'invoke.invoice',
  ],
])('plan suggests the entry for twin %s that get names', async (_, old, next, from, to) => {
  const fixture = await startWith(createOrder(old));
  const actors = toRecord((name) => fromPromise(mail(name)));
  const machine = createOrder(next, { actions: toRecord(mail), actors });
  const { waits } = await deploy(fixture, machine);
  expect(waits).toMatchObject([{ what: expect.stringContaining(`{ '${from}': '${to}' }`) }]);
  calls = [];
  await deploy(fixture, machine, { renamed: { [from]: to } });
  expect(calls).toEqual(['invoice']);
});

test('removing a state does not discard an action that another state also has', async () => {
  const order = (states: object) => createOrder({ initial: 'shipped', states });
  const fixture = await startWith(order({ paid: { entry: invoice }, shipped: { entry: invoice } }));
  const { waits } = await deploy(fixture, order({ shipped: { entry: invoice } }), {
    renamed: { paid: null },
  });
  const entry = "'machine.states.paid.entry': 'machine.states.shipped.entry'";
  expect(waits).toMatchObject([{ what: expect.stringContaining(entry) }]);
});
