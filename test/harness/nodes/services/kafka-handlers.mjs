import { bug } from './settings.mjs';

const getLogKey = (key, { nodeId }) => (bug === 'private-keys' ? `${nodeId}-${key}` : `log-${key}`);

/** A Kafka-style log on a store that has `read` and `change`. */
export const kafkaHandlers = {
  async send({ key, msg }, store) {
    const log = await store.change(getLogKey(key, store), (old = []) => [...old, msg]);
    return { offset: log.length - 1 };
  },
  async poll({ offsets }, store) {
    const polls = Object.entries(offsets).map(async ([key, offset]) => {
      const log = await store.read(getLogKey(key, store), []);
      return [key, [...log.entries()].slice(offset)];
    });
    return { msgs: Object.fromEntries(await Promise.all(polls)) };
  },
  async commit_offsets({ offsets }, store) {
    await store.change('committed', (old = {}) => {
      const raised = Object.entries(offsets).map(([key, n]) => [key, Math.max(n, old[key] ?? 0)]);
      return { ...old, ...Object.fromEntries(raised) };
    });
    return {};
  },
  async list_committed_offsets({ keys }, store) {
    const committed = Object.entries(await store.read('committed', {}));
    return { offsets: Object.fromEntries(committed.filter(([key]) => keys.includes(key))) };
  },
};
