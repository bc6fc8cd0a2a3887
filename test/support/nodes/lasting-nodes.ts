import { defineProtocol, Json, message, type NodeInput, request } from 'maelstate';
import { enqueueActions, setup } from 'xstate';

// Small nodes whose behavior under a lasting fault is known by construction.

interface Step {
  me: string;
  peers: string[];
  /** The node's state, which a handler can modify. */
  data: Record<string, any>;
  src: string;
  body: any;
  send(dest: string | string[], body: object): void;
  ok(fields?: object): void;
}
type Handler = (step: Step) => void;

/** Creates a node from plain handlers. `tick` runs on a timer, and `push` is between nodes. */
function createNode({ tick = () => {}, ...handlers }: Record<string, Handler>, tickMs = 500) {
  const run = (handler: Handler) =>
    enqueueActions((({ context, event: { type, src, body }, enqueue }: any) => {
      const data = JSON.parse(JSON.stringify(context.data));
      const send: Step['send'] = (dest, sent) => enqueue.emit({ type: 'send', dest, body: sent });
      const ok: Step['ok'] = (fields) =>
        send(src, { type: `${type}_ok`, in_reply_to: body.msg_id, ...fields });
      const peers = context.nodeIds.filter((id: string) => id !== context.nodeId);
      handler({ me: context.nodeId, peers, data, src, body, send, ok });
      enqueue.assign({ data });
    }) as never) as never;
  const types = Object.keys(handlers);
  const specs = types.map((type) => [type, type === 'push' ? message({ state: Json }) : request()]);
  return setup({ schemas: defineProtocol(Object.fromEntries(specs)) }).createMachine({
    context: ({ input }) => ({ ...(input as NodeInput), data: {} }),
    on: Object.fromEntries(types.map((type) => [type, { actions: run(handlers[type]!) }])),
    initial: 'up',
    states: { up: { after: { [tickMs]: { target: 'up', reenter: true, actions: run(tick) } } } },
  });
}

interface Gossip {
  to?: (step: Step) => string | string[];
  /** Whether a node also passes on the data of other nodes. */
  relays?: boolean;
  /** Whether a node drops the data of a peer that has been silent for three seconds. */
  evicts?: boolean;
}

/** Creates a node that keeps the list of additions of each node, and keeps pushing those lists. */
function createGossipNode(
  { to = ({ peers }) => peers, relays = true, evicts = false }: Gossip,
  toReply: (added: number[]) => object,
) {
  const add: Handler = ({ me, data, body, ok }) => {
    (data[me] ??= { added: [] }).added.push(body.message ?? body.delta);
    ok();
  };
  return createNode({
    topology: ({ ok }) => ok(),
    broadcast: add,
    add,
    read: ({ data, ok }) => ok(toReply(Object.values(data).flatMap(({ added }) => added))),
    push: ({ data, body }) => {
      for (const [id, { added }] of Object.entries<any>(body.state))
        if (added.length >= (data[id]?.added.length ?? 0)) data[id] = { added, silentTicks: 0 };
    },
    tick: (step) => {
      const { me, data, send } = step;
      for (const id of Object.keys(data))
        if (evicts && id !== me && ++data[id].silentTicks > 6) delete data[id];
      send(to(step), { type: 'push', state: relays ? data : { [me]: data[me] ?? { added: [] } } });
    },
  });
}

export const createSetNode = (gossip: Gossip = {}) =>
  createGossipNode(gossip, (messages) => ({ messages }));

export const createCounterNode = (gossip: Gossip = {}) =>
  createGossipNode(gossip, (deltas) => ({ value: deltas.reduce((sum, delta) => sum + delta, 0) }));

export const toStar: NonNullable<Gossip['to']> = ({ me, peers }) => (me === 'n0' ? peers : 'n0');

/** Creates a set node that acknowledges a value only after n0 has it. */
export function createHubWriteNode() {
  return createNode({
    topology: ({ ok }) => ok(),
    read: ({ data, ok }) => ok({ messages: data.values ?? [] }),
    broadcast: ({ src, body, send }) =>
      send('n0', { type: 'push', state: { ...body, client: src } }),
    push: ({ me, peers, data, src, body: { state }, send }) => {
      (data.values ??= []).push(state.message);
      if (me === 'n0') send(peers, { type: 'push', state: { ...state, origin: src } });
      if (me === (state.origin ?? src))
        send(state.client, { type: 'broadcast_ok', in_reply_to: state.msg_id });
    },
  });
}

/** Creates a set node that sends each value in its own message until each peer acknowledges it. */
export function createResendingNode() {
  return createNode(
    {
      topology: ({ ok }) => ok(),
      read: ({ data, ok }) => ok({ messages: [...new Set(data.values)] }),
      broadcast: ({ peers, data, body, ok }) => {
        (data.values ??= []).push(body.message);
        for (const peer of peers) (data[peer] ??= []).push(body.message);
        ok();
      },
      push: ({ data, src, body: { state }, send }) => {
        if (state.isAck) data[src] = data[src].filter((value: number) => value !== state.value);
        else (data.values ??= []).push(state.value);
        if (!state.isAck) send(src, { type: 'push', state: { ...state, isAck: true } });
      },
      tick: ({ peers, data, send }) => {
        for (const peer of peers)
          for (const value of data[peer] ?? []) send(peer, { type: 'push', state: { value } });
      },
    },
    20,
  );
}

/** Creates a lin-kv node in which only `leader` serves requests. The other nodes reject them. */
export function createFixedLeaderNode(leader: string) {
  const serve: Handler = ({ me, data, src, body, send, ok }) => {
    const { type, key, value, from, to } = body;
    const fail = (code: number) =>
      send(src, { type: 'error', code, text: 'no', in_reply_to: body.msg_id });
    if (me !== leader) return fail(11);
    if (type !== 'write' && !(key in data)) return fail(20);
    if (type === 'cas' && data[key] !== from) return fail(22);
    if (type !== 'read') data[key] = type === 'cas' ? to : value;
    ok(type === 'read' ? { value: data[key] } : {});
  };
  return createNode({ read: serve, write: serve, cas: serve });
}
