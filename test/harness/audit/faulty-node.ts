import type * as NodeApi from 'maelstate';
import type { NodeInput } from 'maelstate';
import { type AnyStateMachine, enqueueActions, fromPromise, log, setup } from 'xstate';

/** How a node replicates, and what else is wrong with it. */
export interface Recipe {
  workload: string;
  route: 'all' | 'neighbors' | 'next';
  relays: boolean;
  /** `retries` never forgets an acknowledgment, not even that of a restarted peer. */
  repair: 'none' | 'full state' | 'retries' | 'pull';
  isEncoded: boolean;
  /** A counter with a service reads and then overwrites its sum there. */
  service?: string | undefined;
  flaw?:
    | 'ignores'
    | 'withholds'
    | 'hoards'
    | 'forgets'
    | 'replaces'
    | 'nullifies'
    | 'empties'
    | 'repeats'
    | 'stringifies'
    | 'doubles'
    | 'refuses'
    | 'stalls'
    | 'dawdles'
    | 'throws'
    | 'lags'
    | 'hurries'
    | 'misroutes'
    | 'filters'
    | 'naps'
    | 'tires'
    | undefined;
}

type Send = (dest: string, body: object) => void;
type Handler = (body: any, src: string) => object | void;

const TICK_MS = 400;
/** A node that dawdles delays a reply by this many ticks, which exceeds a client's timeout. */
const DAWDLE_TICKS = 14;
const REQUESTS = ['topology', 'broadcast', 'add', 'read', 'write', 'cas', 'generate'];
const MESSAGES = ['push', 'ack', 'pull'];

/** A set's items are its values. A counter's items have the form `origin/number/delta`. */
type Item = number | string;

/** Returns a handler for each type of message. A handler's result is the reply to a client. */
function createReplica(recipe: Recipe, input: NodeInput, send: Send): Record<string, Handler> {
  const { workload, route, repair, flaw } = recipe;
  const { nodeId, nodeIds } = input;
  const others = nodeIds.filter((id) => id !== nodeId);
  const next = nodeIds[(nodeIds.indexOf(nodeId) + 1) % nodeIds.length]!;
  const items: Item[] = [];
  const own = new Set<Item>();
  const acknowledged = new Set<string>();
  let neighbors: string[] | undefined;
  let lastId = 0;
  const getPeers = () => ({ all: others, neighbors: neighbors ?? others, next: [next] })[route];
  const isUnlucky = (item: Item) => /[15]$/.test(String(item));
  const push = (dest: string, candidates: Item[]) => {
    const values = candidates.filter(
      (item) =>
        (own.has(item) || (recipe.relays && !(flaw === 'hoards' && isUnlucky(item)))) &&
        !(flaw === 'withholds' && isUnlucky(item)),
    );
    const sent = flaw === 'empties' ? [] : values;
    const fields = recipe.isEncoded ? { packed: btoa(JSON.stringify(sent)) } : { values: sent };
    const id = flaw === 'hurries' && { msg_id: ++lastId };
    if (values.length > 0) send(dest, { type: 'push', ...fields, ...id });
  };
  const store = (item: Item, src?: string) => {
    if (items.includes(item)) return;
    items.push(item);
    if (repair === 'none' || repair === 'retries')
      for (const peer of getPeers()) if (peer !== src) push(peer, [item]);
  };
  const add = (item: Item) => {
    own.add(item);
    store(item);
    return {};
  };
  const readSet = () => {
    if (flaw === 'forgets') return items.slice(-8);
    if (flaw === 'nullifies') return items.map((item) => (isUnlucky(item) ? null : item));
    if (flaw === 'stringifies') return items.map((item) => (own.has(item) ? item : String(item)));
    return flaw === 'repeats' ? [...items, ...items.slice(0, 1)] : [...items];
  };
  const readSum = () =>
    items.reduce<number>((sum, item) => sum + Number(String(item).split('/')[2]), 0) *
    (flaw === 'doubles' ? 2 : 1);
  return {
    topology: ({ topology }) => ((neighbors = topology[nodeId]), {}),
    broadcast: (body) => add(body.message),
    add: ({ element, delta }) => add(element ?? `${nodeId}/${own.size}/${delta}`),
    read() {
      if (workload === 'broadcast') return { messages: readSet() };
      return { value: workload === 'g-set' ? readSet() : readSum() };
    },
    push({ packed, values = JSON.parse(atob(packed)) }, src) {
      if (flaw === 'throws' && values.some(isUnlucky)) throw new Error('unlucky');
      if (flaw === 'replaces' && repair === 'full state') items.length = 0;
      for (const item of values) if (flaw !== 'ignores' || !isUnlucky(item)) store(item, src);
      if (repair === 'retries') send(src, { type: 'ack', acked: values });
      return flaw === 'hurries' ? {} : undefined;
    },
    ack({ acked }, src) {
      for (const item of acked) acknowledged.add(`${src} ${item}`);
    },
    pull: ({ have }, src) =>
      push(
        src,
        items.filter((item) => !have.includes(item)),
      ),
    tick() {
      for (const peer of getPeers()) {
        const pending = items.filter((item) => !acknowledged.has(`${peer} ${item}`));
        if (repair === 'pull') send(peer, { type: 'pull', have: [...items] });
        else if (repair !== 'none') push(peer, pending);
      }
    },
  };
}

/** Reads the sum from a service, and for an add, overwrites it. */
async function serveFromService(body: any, ask: (body: object) => Promise<any>) {
  const { value } = await ask({ type: 'read', key: 'sum' }).catch((error) => {
    if (error.code === 20) return { value: 0 };
    throw error;
  });
  if (body.type === 'read') return { value };
  await ask({ type: 'write', key: 'sum', value: value + body.delta });
  return {};
}

/** Serves the other workloads from the node's own memory. */
function createLoner({ nodeId }: NodeInput): Record<string, Handler> {
  const registers = new Map<unknown, unknown>();
  let count = 0;
  return {
    generate: () => ({ id: `${nodeId}-${count++}` }),
    read: ({ key }) => (registers.has(key) ? { value: registers.get(key) } : toError(20)),
    write: ({ key, value }) => (registers.set(key, value), {}),
    cas: ({ key, from, to }) =>
      registers.get(key) === from ? (registers.set(key, to), {}) : toError(22),
  };
}

const toError = (code: number) => ({ type: 'error', code, text: 'no' });

function startNode(recipe: Recipe, input: NodeInput) {
  const outbox: object[] = [];
  const send: Send = (dest, body) => outbox.push({ type: 'send', dest, body });
  const { workload, flaw } = recipe;
  let handlers = createReplica(recipe, input, send);
  if (workload === 'lin-kv' || workload === 'unique-ids') handlers = createLoner(input);
  let requestCount = 0;
  let tickCount = 0;
  let lastDue = 0;
  const delayed = new Map<number, object[]>();
  return ({ src, body = { type: 'tick' } }: any) => {
    const isLate = src?.startsWith('c') && ++requestCount > 5;
    if (isLate && flaw === 'stalls' && input.nodeId === 'n1') return [];
    if (requestCount === 6 && isLate && flaw === 'misroutes') send(input.nodeId, toError(13));
    const isRefused = isLate && flaw === 'refuses' && body.type !== 'read';
    const fields = isRefused ? toError(11) : handlers[body.type]?.(body, src);
    if (fields) send(src, { type: `${body.type}_ok`, in_reply_to: body.msg_id, ...fields });
    if (!src) outbox.push(...(delayed.get(++tickCount) ?? []));
    if (isLate && (flaw === 'dawdles' || flaw === 'lags') && input.nodeId === 'n1' && fields) {
      // A node that lags sends its replies in order, several ticks apart.
      const due = flaw === 'lags' ? Math.max(lastDue, tickCount) + 5 : tickCount + DAWDLE_TICKS;
      lastDue = due;
      delayed.set(due, [...(delayed.get(due) ?? []), outbox.pop()!]);
    }
    return outbox.splice(0);
  };
}

/** Returns one machine for all recipes, because the simulator makes trial runs for each machine. */
export function createFaultyNode(api: typeof NodeApi, getRecipe: () => Recipe): AnyStateMachine {
  const { call, defineProtocol, message, request, responseTo, rpc } = api;
  const serve = fromPromise(async ({ self, input: event, emit }: any) => {
    const ask = (body: any) => call(self, rpc, { dest: getRecipe().service!, body });
    emit(responseTo(event, await serveFromService(event.body, ask).catch((error) => error)));
  });
  const handleByNode = new Map<string, (event: unknown) => object[]>();
  const actions = enqueueActions(({ context, event, enqueue }: any) => {
    if (event.type === 'broadcast') enqueue(log(`added ${event.body.message}`));
    if (getRecipe().service) return event.body && enqueue.spawnChild(serve, { input: event });
    for (const sent of handleByNode.get(context.nodeId)!(event)) enqueue.emit(sent);
  });
  const has = (flaw: Recipe['flaw']) => getRecipe().flaw === flaw;
  const schemas = defineProtocol({
    ...Object.fromEntries(REQUESTS.map((type) => [type, request()])),
    ...Object.fromEntries(MESSAGES.map((type) => [type, message({})])),
  });
  return setup({ schemas }).createMachine({
    context: ({ input }: any) => input,
    entry: ({ context }: any) => handleByNode.set(context.nodeId, startNode(getRecipe(), context)),
    initial: 'up',
    states: {
      up: {
        after: { [TICK_MS]: { guard: () => !has('tires'), target: 'up', reenter: true, actions } },
        on: {
          push: { guard: ({ event }: any) => !has('filters') || event.src !== 'n0', actions },
          topology: { guard: () => has('naps'), target: 'napping', actions },
        },
      },
      napping: {},
    },
    on: Object.fromEntries([...REQUESTS, 'ack', 'pull'].map((type) => [type, { actions }])),
  } as never) as never;
}
