import { defineReplicated, Json, type ReplicatedValue, request, Type } from 'maelstate/gossip';
import { type ClusterOptions, GossipCluster } from './cluster.ts';

/** Defines a service for any kind of map. `get` omits the spaces that pad a text. */
export const defineMap = (value: ReplicatedValue<any, any>) =>
  defineReplicated({
    name: 'map',
    requests: {
      put: request({ change: Json, deleted: Type.Optional(Type.Array(Type.String())) }),
      get: request({}, { map: Json }),
    },
    isRead: ({ type }) => type === 'get',
    value,
    answer: {
      put: (_, { change, deleted = [] }) => ({
        change: {
          ...Object(change),
          ...Object.fromEntries(deleted.map((key) => [key, undefined])),
        },
        reply: {},
      }),
      get(map) {
        const entries = Object.entries<any>(map).map(([key, item]) => [
          key,
          item?.trim?.() ?? item,
        ]);
        return { reply: { map: Object.fromEntries(entries) } };
      },
    },
  });

/** A simulated cluster of `defineMap` services. */
export class MapCluster extends GossipCluster {
  constructor(value: ReplicatedValue<any, any>, options: ClusterOptions) {
    super(defineMap(value), { isService: true, ...options });
  }

  startAll(): this {
    for (const node of this.ids.keys()) this.start(node);
    return this;
  }

  runUntil(time: number): void {
    this.run(time - this.time);
  }

  /** Returns the reply if it is immediate, which it is unless the node has a disk. */
  put(node: number, change: object, deleted: string[] = []): any {
    return this.ask(node, { type: 'put', change, deleted });
  }

  get(node: number): Record<string, any> {
    return this.ask(node, { type: 'get' }).map;
  }

  getContext(node: number): any {
    return this.hosts[node]!.actor!.getSnapshot().context;
  }
}
