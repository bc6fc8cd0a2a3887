import { reply } from 'maelstate';
import { assign } from 'xstate';
import { bug } from './settings.mjs';
import { createTimerNode } from './styles.mjs';

export default createTimerNode({
  initial: { counts: {} },
  listRequests: ({ nodeId, nodeIds, counts }) =>
    nodeIds.map((key) =>
      key === nodeId ? { type: 'write', key, value: counts[key] ?? 0 } : { type: 'read', key },
    ),
  merge: ({ counts }, { key, value = 0 }) => ({
    counts: { ...counts, [key]: Math.max(counts[key] ?? 0, value) },
  }),
  actions: {
    add: [
      assign(({ context: { counts, nodeId }, event }) => ({
        counts: { ...counts, [nodeId]: (counts[nodeId] ?? 0) + event.body.delta },
      })),
      reply(),
    ],
    read: [
      reply(({ context }) => {
        const total = Object.values(context.counts).reduce((a, b) => a + b, 0);
        return { value: bug === 'negative-total' ? -1 - total : total };
      }),
    ],
  },
});
