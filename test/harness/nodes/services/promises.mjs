import { kafkaHandlers } from './kafka-handlers.mjs';
import { bug } from './settings.mjs';
import { createPromiseNode } from './styles.mjs';

// Reads also write a new version, because seq-kv could otherwise return a stale total.
const addToTotal = (store, delta) =>
  store.change('total', ([total, version] = [0, 0]) => [total + delta, version + 1]);

export default createPromiseNode({
  ...kafkaHandlers,
  async add({ delta }, store) {
    if (bug === 'missing-await') addToTotal(store, delta).catch(() => {});
    else await addToTotal(store, delta);
    return {};
  },
  read: async (_, store) => ({ value: (await addToTotal(store, 0))[0] }),
  generate: async (_, store) => ({ id: (await store.ask({ type: 'ts' })).ts }),
});
