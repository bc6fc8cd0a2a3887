import { defineProtocol, Json, message, request, responseTo, RpcError, type View } from 'maelstate';
import { type AnyStateMachine, enqueueActions, setup } from 'xstate';
import type { Random } from '../../../../src/harness/cluster/time/random.ts';

/** A broadcast node that is correct under any timing and any message loss. */
export interface Design {
  /** Whether nodes gossip their values, or a read collects the values of the peer. */
  replication: 'gossip' | 'collect';
  /** What the node waits for before it handles a read. */
  readDelay: 'nothing' | 'timer' | 'clock';
  delayMs: number;
  /** Whether the node replies to `topology` only on its next tick. */
  defersSetup: boolean;
  /** The interval of gossip, which has its own timer if it is slower than the tick. */
  gossipMs: number;
  /** Whether a read omits recent values, which it finds by the clock and without a timer. */
  hidesNewValues: boolean;
  updatesInPlace: boolean;
  view: 'none' | 'waits: false' | 'invariant';
}

const TICK_MS = 200;

/** Each bug, with the part of the design that it needs. All show without faults. */
export const bugs = {
  'forgets values': {},
  'ignores its peer': {},
  'acknowledges with the wrong type': {},
  'omits in_reply_to': {},
  'ignores topology': {},
  'rejects topology': {},
  'rejects reads': {},
  'ignores reads': {},
  'answers reads after the timeout': { readDelay: 'timer' },
  'waits for a time that never comes': { readDelay: 'clock' },
  'sends to a node that does not exist': {},
  'never reveals values': {
    replication: 'gossip',
    readDelay: 'nothing',
    gossipMs: TICK_MS,
    hidesNewValues: true,
  },
  'omits its slow gossip': { replication: 'gossip', gossipMs: 60_000 },
  'reverts values in place': { updatesInPlace: true, view: 'invariant' },
} satisfies Record<string, Partial<Design>>;

export type Bug = keyof typeof bugs;

export function generateDesign(random: Random, bug: Bug): Design {
  return {
    replication: random.pick(['gossip', 'collect'] as const),
    readDelay: random.pick(['nothing', 'timer', 'clock'] as const),
    delayMs: random.pick([300, 3000]),
    defersSetup: random.pick([false, false, true]),
    updatesInPlace: random.pick([false, true]),
    view: random.pick(['none', 'waits: false', 'invariant'] as const),
    gossipMs: random.pick([TICK_MS, TICK_MS, 60_000]),
    hidesNewValues: random.pick([false, false, true]),
    ...bugs[bug],
  };
}

interface Context {
  peer: string;
  values: number[];
  /** When each hidden value becomes visible. */
  visibleAt: Record<number, number>;
  /** The deferred `topology` requests. */
  setups: any[];
  /** The reads that wait for the clock. */
  held: { read: any; until: number }[];
  /** The reads that wait for the values of the peer. */
  collecting: any[];
}

type Handler = (node: Context, enqueue: any, event: any) => void;

const protocol = defineProtocol({
  topology: request({ topology: Json }),
  broadcast: request({ message: Json }),
  read: request({}, { messages: Json }),
  ask: message({ client: Json, id: Json }),
  share: message({ values: Json, client: Json, id: Json }),
});

/** Returns a transition whose handler changes a shallow copy of the context. */
const handle = (handler: Handler) => ({
  actions: enqueueActions(({ context, event, enqueue }) => {
    const node = { ...context } as Context;
    handler(node, enqueue, event);
    enqueue.assign(node);
  }),
});

const repeat = (ms: number, handler: Handler) => ({
  initial: 'waiting',
  states: {
    waiting: { after: { [ms]: { target: 'waiting', reenter: true, ...handle(handler) } } },
  },
});

const send = (enqueue: any, dest: string, body: object) =>
  enqueue.emit({ type: 'send', dest, body });

const ask: Handler = ({ peer }, enqueue, read) =>
  send(enqueue, peer, { type: 'ask', client: read.src, id: read.body.msg_id });

/** Creates a node for a cluster of two. */
export function createNode(design: Design, bug?: Bug): AnyStateMachine {
  const { replication, readDelay, defersSetup, updatesInPlace, gossipMs } = design;
  const hidesNewValues = design.hidesNewValues && replication === 'gossip';
  const hiddenMs = bug === 'never reveals values' ? 1e12 : 700;
  const delayMs = bug === 'answers reads after the timeout' ? 6000 : design.delayMs;
  const add = (node: Context, values: number[]) => {
    if (!updatesInPlace) node.values = [...node.values];
    for (const value of values) {
      if (node.values.includes(value)) continue;
      node.values.push(value);
      if (hidesNewValues) node.visibleAt = { ...node.visibleAt, [value]: Date.now() + hiddenMs };
    }
  };
  const answer: Handler = ({ values, visibleAt }, enqueue, read) => {
    const messages = values.filter((value) => !hidesNewValues || visibleAt[value]! <= Date.now());
    enqueue.emit(responseTo(read, { messages } as never));
  };
  const gossip: Handler = ({ peer, values }, enqueue) => {
    if (replication === 'gossip' && values.length > 0 && bug !== 'omits its slow gossip')
      send(enqueue, peer, { type: 'share', values: [...values], client: '', id: 0 });
  };
  const serve: Handler = (node, enqueue, read) => {
    if (replication === 'gossip') return answer(node, enqueue, read);
    node.collecting = [...node.collecting, read];
    return ask(node, enqueue, read);
  };
  const tick: Handler = (node, enqueue) => {
    for (const topology of node.setups) enqueue.emit(responseTo(topology));
    node.setups = [];
    for (const read of node.collecting) ask(node, enqueue, read);
    const due = node.held.filter(({ until }) => Date.now() >= until);
    node.held = node.held.filter((entry) => !due.includes(entry));
    for (const { read } of due) serve(node, enqueue, read);
    if (gossipMs === TICK_MS) gossip(node, enqueue, undefined);
  };
  const on = {
    topology: handle((node, enqueue, event) => {
      if (bug === 'ignores topology') return;
      if (bug === 'rejects topology') enqueue.emit(responseTo(event, new RpcError(10, 'no')));
      else if (defersSetup) node.setups = [...node.setups, event];
      else enqueue.emit(responseTo(event));
    }),
    broadcast: handle((node, enqueue, { src, body }) => {
      if (bug !== 'forgets values') add(node, [body.message]);
      if (bug === 'sends to a node that does not exist') send(enqueue, 'n2', { type: 'ask' });
      if (bug === 'reverts values in place') enqueue.raise({ type: 'revert' }, { delay: 10 });
      send(enqueue, src, {
        type: bug === 'acknowledges with the wrong type' ? 'ok' : 'broadcast_ok',
        ...(bug !== 'omits in_reply_to' && { in_reply_to: body.msg_id }),
      });
    }),
    revert: handle((node) => void node.values.pop()),
    read: handle((node, enqueue, read) => {
      if (bug === 'ignores reads') return;
      if (bug === 'rejects reads') enqueue.emit(responseTo(read, new RpcError(11, 'busy')));
      else if (readDelay === 'nothing') serve(node, enqueue, read);
      else if (readDelay === 'timer') enqueue.raise({ type: 'due', read }, { delay: delayMs });
      else {
        const factor = bug === 'waits for a time that never comes' ? 1000 : 1;
        node.held = [...node.held, { read, until: factor * Date.now() + delayMs }];
      }
    }),
    due: handle((node, enqueue, { read }) => serve(node, enqueue, read)),
    ask: handle((node, enqueue, { body: { client, id } }) =>
      send(enqueue, node.peer, { type: 'share', values: [...node.values], client, id }),
    ),
    share: handle((node, enqueue, { body: { values, client, id } }) => {
      if (bug !== 'ignores its peer') add(node, values);
      const read = node.collecting.find(({ src, body }) => src === client && body.msg_id === id);
      node.collecting = node.collecting.filter((other) => other !== read);
      if (read) answer(node, enqueue, read);
    }),
  };
  return setup({ schemas: protocol } as never).createMachine({
    context: ({ input }: any): Context => ({
      peer: input.nodeId === 'n0' ? 'n1' : 'n0',
      values: [],
      visibleAt: {},
      setups: [],
      held: [],
      collecting: [],
    }),
    type: 'parallel',
    states: {
      tick: repeat(TICK_MS, tick),
      ...(gossipMs > TICK_MS && { gossip: repeat(gossipMs, gossip) }),
    },
    on,
  } as never) as unknown as AnyStateMachine;
}

/** Creates a view whose properties hold for the correct node. */
export function createView({ view }: Design): View<Context> {
  return {
    node: ({ context }) => ({
      values: context.values,
      ...(view === 'waits: false' && { waits: false }),
    }),
    ...(view === 'invariant' && {
      transitionInvariant: (before, after) =>
        after.values!.length < before.values!.length ? 'lost a value' : undefined,
    }),
  };
}
