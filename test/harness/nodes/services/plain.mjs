// A node without XState. Its IDs are correct, but it never reads other nodes' Kafka messages.
import { ask, serve } from '../node.mjs';
import { kafkaHandlers } from './kafka-handlers.mjs';
import { countRequest, service } from './settings.mjs';

const cache = {};
const store = {
  read: (key, initial) => cache[key] ?? initial,
  change(key, change) {
    cache[key] = change(cache[key]);
    ask(service, { type: 'write', key, value: cache[key] });
    return cache[key];
  },
};

const handlers = {
  ...kafkaHandlers,
  generate: async () => ({ id: (await ask(service, { type: 'ts' })).ts }),
};

let served = 0;
function handle(body) {
  served = countRequest(served);
  return handlers[body.type](body, store);
}

serve(Object.fromEntries(Object.keys(handlers).map((type) => [type, handle])));
