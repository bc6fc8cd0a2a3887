// Runs one actor for each combination of a bug in user code and a trigger, and prints where each error
// should appear and where it did. This is a separate process because Jest intercepts uncaught errors.
import { setTimeout as delay } from 'node:timers/promises';
import { isDeepStrictEqual } from 'node:util';
import { actorRef } from 'maelstate/client';
import { serve } from 'maelstate/service';
import {
  assign,
  createMachine,
  emit,
  enqueueActions,
  fromCallback,
  fromObservable,
  fromPromise,
  raise,
  sendTo,
  setup,
} from 'xstate';
import { waitUntil } from '../../support/wait-until.ts';

const storage = JSON.parse(process.argv[2]!);

/** With `log`, the actor also accepts further events. `error` and `waiting` are statuses in a list. */
type Outcome = 'caller' | 'dead letter' | 'error' | 'waiting' | 'log';

const PASSWORD = 'made-up-password';

class Defect {
  cents = 1;
}
const createInstance = () => new Defect();
function throwDefect(): never {
  throw new Error(`Defect at https://shop:${PASSWORD}@pay.example`);
}
const throwLater = () => void setTimeout(throwDefect, 1);
const forever = () => new Promise<never>(() => {});
const invoke = (src: object, options?: object) => ({ invoke: { src, ...options } });
const exitsAtOnce = { after: { 1: '#rest' } };
const onAbort = (run: () => void) =>
  fromPromise(({ signal }) => new Promise(() => signal.addEventListener('abort', run)));

/** States that have a bug, by the kind of the bug. */
const bugs = {
  step: {
    assign: { entry: assign(throwDefect) },
    guard: { always: { guard: throwDefect, target: '#rest' } },
    enqueue: { entry: enqueueActions(throwDefect) },
    emit: { entry: emit(throwDefect) },
    delay: { after: { defective: '#rest' } },
    input: invoke(fromPromise(forever), { input: throwDefect }),
  },
  unstorable: {
    context: { entry: assign({ price: createInstance }) },
    input: invoke(fromPromise(forever), { input: createInstance }),
    timer: { entry: raise(() => ({ type: 'ping', price: createInstance() }), { delay: 1e6 }) },
  },
  action: { entry: { entry: throwDefect }, async: { entry: async () => throwDefect() } },
  invocation: {
    rejection: invoke(fromPromise(async () => throwDefect())),
    'promise timer': invoke(fromPromise(() => new Promise(throwLater))),
    'callback start': invoke(fromCallback(throwDefect)),
    'callback timer': invoke(fromCallback(throwLater)),
  },
  background: {
    'action timer': { entry: throwLater },
    'timer after a result': invoke(fromPromise(async () => throwLater())),
    'rejection after a result': invoke(fromPromise(async () => void delay(1).then(throwDefect))),
    'handled by onError': invoke(fromCallback(throwLater), { onError: '#rest' }),
    'abort listener': { ...invoke(onAbort(throwDefect)), ...exitsAtOnce },
    cleanup: { ...invoke(fromCallback(() => throwDefect)), ...exitsAtOnce },
    'timer after cleanup': { ...invoke(fromCallback(() => throwLater)), ...exitsAtOnce },
    unsubscribe: {
      ...invoke(fromObservable(() => ({ subscribe: () => ({ unsubscribe: throwDefect }) }))),
      ...exitsAtOnce,
    },
  },
};

let isUpgraded = false;
const sendsGo = fromCallback(({ sendBack }) => sendBack({ type: 'go' }));
const completes = fromObservable(() => ({
  subscribe(observer: any) {
    setTimeout(() => observer.complete(), 1);
    return { unsubscribe() {} };
  },
}));

/** The outcomes of a step that throws and of one that can't be stored, and the state before that step. */
const triggers: Record<string, [Outcome, Outcome, (target: string) => object]> = {
  start: ['caller', 'caller', (always) => ({ always })],
  request: ['caller', 'caller', (go) => ({ on: { go } })],
  delivery: ['dead letter', 'dead letter', (go) => ({ on: { go } })],
  timer: ['error', 'waiting', (target) => ({ after: { 1: target } })],
  result: [
    'error',
    'error',
    (onDone) =>
      invoke(
        fromPromise(async () => {}),
        { onDone },
      ),
  ],
  rejection: [
    'error',
    'error',
    (onError) =>
      invoke(
        fromPromise(() => Promise.reject(1)),
        { onError },
      ),
  ],
  callback: ['error', 'error', (go) => ({ ...invoke(sendsGo), on: { go } })],
  completion: ['error', 'error', (onDone) => invoke(completes, { onDone })],
  undelivered: [
    'log',
    'log',
    (target) => ({
      entry: sendTo(actorRef('relay', 'r'), { type: 'unknown' }),
      on: { 'maelstate.undelivered': target },
    }),
  ],
  restart: [
    'error',
    'error',
    (onDone) =>
      invoke(
        fromPromise(async () => isUpgraded || forever()),
        { onDone },
      ),
  ],
  migration: ['error', 'waiting', () => ({})],
};

const cells = Object.entries(triggers).flatMap(([trigger, [step, unstorable, createState]]) => {
  const outcomes = { step, unstorable, action: 'error', invocation: 'error', background: 'log' };
  return Object.entries(bugs).flatMap(([kind, states]) =>
    Object.entries(states).map(([place, bug]) => ({
      id: `${trigger}, ${kind}, ${place}`,
      trigger,
      state: { initial: 'before', states: { before: createState('bug'), bug } },
      outcome: outcomes[kind as keyof typeof bugs],
    })),
  );
});

const enterBug = ({ context: { id } }: any) =>
  id.startsWith('migration') ? { value: { [id]: 'bug' } } : undefined;
const relay = createMachine({
  id: 'relay',
  on: {
    forward: { actions: sendTo(({ event }: any) => actorRef('table', event.id), { type: 'go' }) },
  },
});
const logs: string[] = [];

function deploy(version: string): Promise<any> {
  const always = cells.map(({ id }) => ({
    guard: ({ context }: any) => context.id === id,
    target: id,
  }));
  const states = Object.fromEntries(cells.map(({ id, state }) => [id, state]));
  const machine = setup({ delays: { defective: throwDefect } }).createMachine({
    id: 'table',
    version,
    context: ({ self }: any) => ({ id: self.id }),
    initial: 'choosing',
    on: { ping: { actions: assign({}) } },
    states: { choosing: { always }, rest: { id: 'rest' }, ...states },
  } as never);
  const options = { ...storage, log: (text: string) => logs.push(text), totalTimeoutMs: 60_000 };
  const migrate = version === '1' ? undefined : { 2: enterBug };
  return serve({ table: { default: machine, migrate }, relay } as never, options);
}

const first = await deploy('1');
const isEarly = (trigger: string) => trigger === 'restart' || trigger === 'migration';
for (const { id, trigger } of cells) if (isEarly(trigger)) await first.table.start(id);
await first.close();
isUpgraded = true;
const services = await deploy('2');
const { table } = services;

const namesCause = (text = '') => text.includes('Defect') && !text.includes(PASSWORD);
const rejected: Record<string, string> = {};
for (const { id, trigger } of cells) {
  try {
    if (!isEarly(trigger)) await table.start(id);
    if (trigger === 'request') await table.send(id, { type: 'go' });
    if (trigger === 'delivery') await services.relay.send(id, { type: 'forward', id });
  } catch (error) {
    rejected[id] = namesCause(String(error)) ? 'caller' : String(error);
  }
}

async function observe(): Promise<Record<string, string>> {
  const found = { ...rejected };
  for (const { to, problem } of await services.relay.undelivered())
    if (namesCause(problem)) found[to.id] = 'dead letter';
  for await (const { id, status, error, waits } of table.list()) {
    if (!logs.some((line) => line.includes(`${id}: `) && namesCause(line))) continue;
    if (status === 'active') found[id] ??= 'log';
    else if (namesCause(error ?? waits)) found[id] = status;
  }
  return found;
}

const expected = Object.fromEntries(cells.map(({ id, outcome }) => [id, outcome]));
// After a timeout, the test shows the cells that differ.
await waitUntil(async () => isDeepStrictEqual(await observe(), expected)).catch(() => {});
const observed = await observe();
for (const [id, outcome] of Object.entries(observed))
  if (outcome === 'log')
    await table.send(id, { type: 'ping' }).catch(() => (observed[id] = 'frozen'));
await services.close();
const leaks = logs.filter((line) => line.includes(PASSWORD));
process.stdout.write(JSON.stringify({ expected, observed, leaks }));
