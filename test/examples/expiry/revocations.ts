import { defineReplicated, lastWriterWins, request, Type } from 'maelstate/gossip';

const token = { id: Type.String() };

export default defineReplicated({
  name: 'revocations',
  requests: { revoke: request(token), check: request(token, { isRevoked: Type.Boolean() }) },
  isRead: ({ type }) => type === 'check',
  value: lastWriterWins<true>({ ttlMs: 20 * 60_000 }),
  answer: {
    revoke: (_, { id }) => ({ change: { [id]: true }, reply: {} }),
    check: (revoked, { id }) => ({ reply: { isRevoked: Object.hasOwn(revoked, id) } }),
  },
});
