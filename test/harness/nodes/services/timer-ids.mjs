import { reply } from 'maelstate';
import { createTimerNode } from './styles.mjs';

export default createTimerNode({
  listRequests: () => [{ type: 'ts' }],
  merge: (_, { ts }) => ({ block: ts }),
  actions: {
    generate: [
      reply(({ context: { block = Math.random(), served } }) => ({ id: `${block}-${served}` })),
    ],
  },
});
