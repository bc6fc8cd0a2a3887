import { expect, test } from '@jest/globals';
import { startActors } from 'maelstate/testing';
import { createMachine, fromCallback, fromPromise, setup, spawnChild } from 'xstate';

let calls: string[] = [];
/** Records a call that never finishes, so that a restart interrupts it. */
const call = (name: string) => new Promise<void>(() => calls.push(name));

const machine = (states: object, implementations = {}): any =>
  setup(implementations).createMachine({
    id: 'order',
    initial: Object.keys(states)[0],
    states,
  } as never);

/** Starts an actor under the first version, deploys the others, and lets two seconds pass. */
async function deploy([first, ...rest]: any[], event?: string) {
  let actors: any = startActors(first);
  await actors.start('1');
  if (event) await actors.send('1', { type: event });
  await actors.pass(1);
  for (const next of rest) {
    calls = [];
    actors = await actors.restart(next);
    await actors.pass(1);
  }
  await actors.pass(2000);
  return actors.get('1');
}

test('a shared guard does not identify a timer', async () => {
  const implementations = {
    guards: { isUnpaid: () => true },
    actions: { remind: () => call('remind'), suspend: () => call('suspend') },
  };
  const invoice = (delay: number, actions: string) =>
    machine({ open: { after: { [delay]: { guard: 'isUnpaid', actions } } } }, implementations);
  const { status } = await deploy([invoice(1000, 'remind'), invoice(90_000, 'suspend')]);
  expect([status, calls]).toEqual(['waiting', []]);
});

test('timers whose declared functions are exchanged and edited wait', async () => {
  const old = { remind: () => call('remind'), cancel: () => call('cancel') };
  const next = { remind: () => call('remind now'), cancel: () => call('cancel now') };
  const order = (first: unknown, second: unknown) =>
    machine({ open: { after: { 1000: { actions: first }, 5000: { actions: second } } } });
  const { status } = await deploy([order(old.remind, old.cancel), order(next.cancel, next.remind)]);
  expect([status, calls]).toEqual(['waiting', []]);
});

const remind = () => void calls.push('remind');
const reminder = { actions: remind };
const watch = fromCallback(() => void calls.push('watch'));
const spawn = (id: string) => spawnChild(watch, { id });

test.each([
  [
    'a timer is added',
    { after: { 1000: reminder } },
    { after: { 1000: reminder, 9000: reminder } },
  ],
  [
    'a delay changes',
    { after: { 1000: reminder, 7000: reminder } },
    { after: { 1000: reminder, 9000: reminder } },
  ],
  ['a spawn is added', { entry: [spawn('a')] }, { entry: [spawn('a'), spawn('b')] }],
])('places that hold the same function continue if %s', async (_, old, next) => {
  const { status } = await deploy([machine({ open: old }), machine({ open: next })]);
  expect([status, calls]).toEqual(['active', ['entry' in old ? 'watch' : 'remind']]);
});

test('an idle actor continues through an edit and a later change of the delay', async () => {
  const edited = { actions: () => call('edited') };
  const lists = [{ 1000: { actions: () => call('first') } }, { 1000: edited }, { 9000: edited }];
  const { status } = await deploy(lists.map((after) => machine({ open: { after } })));
  expect([status, calls]).toEqual(['active', ['edited']]);
});

test('an entry with null applies even if an actor of an earlier version remains', async () => {
  const order = (job: string, more = {}) =>
    machine(
      { cart: { on: { pay: 'paying' } }, paying: { invoke: { src: 'pay', ...more } }, failed: {} },
      { actors: { pay: fromPromise(() => call(job)) } },
    );
  let actors: any = startActors(order('charge'));
  await actors.start('idle');
  actors = await actors.restart(order('charge', { onError: 'failed' }));
  await actors.send('1', { type: 'pay' });
  calls = [];
  actors = await actors.restart({
    default: order('replacement', { onError: 'failed' }),
    renamed: { 'paying.invoke.pay': null },
  });
  await actors.pass(10);
  expect(calls).toEqual([]);
});

test('removing one of two states that spawn the same logic does not drop the child', async () => {
  const [start, spawns] = [{ on: { go: 'paid' } }, () => ({ entry: spawn('watcher') })];
  const old = machine({ start, trial: spawns(), paid: spawns() });
  const next = { default: machine({ start, paid: spawns() }), renamed: { trial: null } };
  expect(await deploy([old, next], 'go')).toMatchObject({ status: 'waiting' });
});

test('an interrupted action that two states shared is not matched by position', async () => {
  const [notify, refund] = [() => call('notify'), () => call('refund')];
  const order = (entry: unknown) =>
    machine({ open: { on: { ship: 'shipped' } }, canceled: { entry }, shipped: { entry: notify } });
  const { status } = await deploy([order(notify), order(refund)], 'ship');
  expect([status, calls]).toEqual(['waiting', []]);
});

test('an actor can be read after the inline machine of its finished child is removed', async () => {
  const src = createMachine({
    initial: 'open',
    states: { open: { after: { 0: 'done' } }, done: { type: 'final', entry: () => call('bye') } },
  });
  const old = machine({ open: { invoke: { src, onDone: 'closed' } }, closed: {} });
  expect(await deploy([old, machine({ open: {}, closed: {} })])).toMatchObject({ value: 'closed' });
});

test('an entry for a config path applies only once', async () => {
  const child = (id: string, state: string) => {
    const open = { after: { 1000: { actions: () => call(id) } } };
    return spawnChild(createMachine({ initial: 'open', states: { open, [state]: {} } }), { id });
  };
  const renamed = { 'machine.states.open.entry.0.src': 'machine.states.open.entry.0.src' };
  const order = (...entry: unknown[]) => machine({ open: { entry } });
  const later = () => [child('a', 'edited'), child('b', 'b')];
  const { status } = await deploy([
    order(child('a', 'a')),
    { default: order(...later()), renamed },
    { default: order(child('c', 'c'), ...later()), renamed },
  ]);
  expect([status, calls]).toEqual(['active', ['a']]);
});

test('the suggested entry keeps the ID of an invocation', async () => {
  const [charge, ship] = [fromPromise(() => call('charge')), fromPromise(() => call('ship'))];
  const order = (...invoke: object[]) => machine({ open: { invoke }, done: {}, paid: {} });
  const { waits } = await deploy([
    order({ id: 'charge', src: charge, onDone: 'done' }),
    order({ id: 'charge', src: charge, onDone: 'paid' }, { id: 'ship', src: ship, onDone: 'done' }),
  ]);
  expect(waits).toContain("{ 'open.invoke.charge': 'open.invoke.charge' }");
});

test('the suggested entry keeps the type of a state', async () => {
  const { waits } = await deploy([
    machine({ pending: { after: { 5000: 'timedOut' } }, timedOut: { type: 'final' } }),
    machine({ waiting: { after: { 5000: 'expired' } }, expired: { type: 'final' } }),
  ]);
  expect(waits).toContain("'pending': 'waiting'");
});
