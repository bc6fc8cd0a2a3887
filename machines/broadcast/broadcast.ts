import { defineReplicated, growingSet, Json, recordOf, request, Type } from 'maelstate/gossip';

export { view } from 'maelstate/gossip';

/** A broadcast node. A message sent to any node eventually reaches every node through gossip. */
export default defineReplicated({
  name: 'broadcast',
  description: 'A broadcast node for Maelstrom, replicated by gossip.',
  requests: {
    topology: request({ topology: recordOf(Type.Array(Type.String())) }),
    broadcast: request({ message: Json }),
    read: request({}, { messages: Type.Array(Json) }),
  },
  isRead: ({ type }) => type === 'read' || type === 'topology',
  value: growingSet,
  answer: {
    // Ignore the suggested topology, because the gossip engine routes messages through a hub node.
    topology: () => ({ reply: {} }),
    broadcast: (_, { message }) => ({ change: message, reply: {} }),
    read: (messages) => ({ reply: { messages } }),
  },
});
