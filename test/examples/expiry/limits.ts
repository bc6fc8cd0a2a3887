import { counterMap, defineReplicated, request, Type } from 'maelstate/gossip';

export default defineReplicated({
  name: 'limits',
  requests: { hit: request({ key: Type.String() }, { count: Type.Integer() }) },
  value: counterMap({ ttlMs: 2 * 60_000 }),
  answer: {
    hit: (counts, { key }) => ({ change: { [key]: 1 }, reply: { count: (counts[key] ?? 0) + 1 } }),
  },
});
