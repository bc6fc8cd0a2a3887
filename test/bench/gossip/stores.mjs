// The stores that `shared-state.mjs` compares. Run as a program, this file is one of a store's other
// processes, and reports each value that its watcher sees.
import { Kvm } from '@nats-io/kv';
import { jetstream, jetstreamManager } from '@nats-io/jetstream';
import { connect } from '@nats-io/transport-node';
import { sharedMap } from 'maelstate/gossip';
import { serve } from 'maelstate/service';

export const WATCHED_KEY = 'watched';

const RECONNECTION = { maxReconnectAttempts: -1, reconnectTimeWait: 250 };

/** A clock that all processes of a host share, in milliseconds. */
export const now = () => Number(process.hrtime.bigint()) / 1e6;

async function openGossip({ mapCount = 1, ...options }) {
  const maps = Array.from({ length: mapCount }, (_, index) => [`map${index}`, sharedMap()]);
  const services = await serve(Object.fromEntries(maps), { ...options, nodes: 'auto', log() {} });
  for (const [name] of maps) await services[name].set('start', '');
  const { get, set, watch } = services.map0;
  return {
    get,
    put: set,
    async *watch(key) {
      for await (const { value } of watch(key)) yield value;
    },
    close: () => services.close(),
  };
}

/** The least that gossip's promises cost: a publish that the peers and a stream get, and then a PING. */
async function openBare({ nats, cluster }) {
  const connection = await connect({ servers: nats, noEcho: true, ...RECONNECTION });
  const manager = await jetstreamManager(connection);
  await manager.streams.add({ name: cluster, subjects: [cluster], no_ack: true });
  const map = new Map();
  const messages = connection.subscribe(cluster);
  let confirmed;
  return {
    get: async (key) => map.get(key),
    put(key, value) {
      map.set(key, value);
      connection.publish(cluster, JSON.stringify([key, value]));
      confirmed ??= Promise.resolve().then(() => ((confirmed = undefined), connection.flush()));
      return confirmed;
    },
    async *watch(watched) {
      for await (const message of messages) {
        const [key, value] = message.json();
        map.set(key, value);
        if (key === watched) yield value;
      }
    },
    close: () => connection.close(),
  };
}

async function openBucket({ nats, cluster }) {
  const connection = await connect({ servers: nats, ...RECONNECTION });
  const bucket = await new Kvm(jetstream(connection, { timeout: 1000 })).create(cluster);
  return {
    get: async (key) => (await bucket.get(key))?.string(),
    put: (key, value) => bucket.put(key, value),
    async *watch(key) {
      for await (const entry of await bucket.watch({ key })) yield entry.string();
    },
    close: () => connection.close(),
  };
}

export const openStore = ({ store = 'gossip', ...options }) =>
  ({ gossip: openGossip, kv: openBucket, bare: openBare })[store](options);

if (process.argv[1] === import.meta.filename) {
  process.on('disconnect', () => process.exit());
  const store = await openStore(JSON.parse(process.argv[2]));
  process.send('ready');
  for await (const value of store.watch(WATCHED_KEY)) process.send([Number(value), now()]);
}
