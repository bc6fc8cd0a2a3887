import { counter, defineReplicated, growingSet, Json, request, sharedMap } from 'maelstate/gossip';

const define = (name: string, value: any, toJson: (current: any) => any) =>
  defineReplicated({
    name,
    requests: { add: request({ item: Json }), read: request({}, { value: Json }) },
    isRead: ({ type }) => type === 'read',
    value,
    answer: {
      add: (_, { item }) => ({ change: item, reply: {} }),
      read: (current) => ({ reply: { value: toJson(current) } }),
    },
  });

/** A service for each type of value that a stream can hold. The fixtures of streams depend on them. */
export const streamServices = {
  map: sharedMap<string>(),
  set: define('set', growingSet, (set) => JSON.parse(JSON.stringify(set)).toSorted()),
  counter: define('counter', counter, (total) => total),
};
