import { defineReplicated, lastWriterWins, request, Type } from 'maelstate/gossip';

const users = Type.Array(Type.String());

export default defineReplicated({
  name: 'presence',
  requests: { ping: request({ user: Type.String() }), list: request({}, { users }) },
  isRead: ({ type }) => type === 'list',
  value: lastWriterWins<true>({ ttlMs: 30_000 }),
  answer: {
    ping: (_, { user }) => ({ change: { [user]: true }, reply: {} }),
    list: (online) => ({ reply: { users: Object.keys(online) } }),
  },
});
