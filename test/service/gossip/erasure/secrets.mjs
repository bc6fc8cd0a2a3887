import { defineReplicated, lastWriterWins, request, Type } from 'maelstate/gossip';

const keys = Type.Array(Type.String());

export const defineSecrets = (ttlMs) =>
  defineReplicated({
    name: 'secrets',
    requests: { put: request({ keys }), list: request({}, { keys }) },
    isRead: ({ type }) => type === 'list',
    value: lastWriterWins({ ttlMs }),
    answer: {
      put: (_, body) => ({
        change: Object.fromEntries(body.keys.map((key) => [key, true])),
        reply: {},
      }),
      list: (values) => ({ reply: { keys: Object.keys(values) } }),
    },
  });

export default defineSecrets(100);
