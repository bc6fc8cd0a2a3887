// Three deployments of a map whose values change from a string to an object.
import { defineReplicated, lastWriterWins, request, Type } from 'maelstate/gossip';

const requests = {
  set: request({ user: Type.String(), color: Type.String() }),
  get: request({ user: Type.String() }, { color: Type.Optional(Type.String()) }),
};

export const original = defineReplicated({
  name: 'themes',
  requests,
  isRead: ({ type }) => type === 'get',
  value: lastWriterWins<string>(),
  answer: {
    set: (_, { user, color }) => ({ change: { [user]: color }, reply: {} }),
    get: (themes, { user }) => ({ reply: { color: themes[user] } }),
  },
});

type Theme = { color: string; fontSize: number };

const toTheme = (stored: string | Theme | undefined) =>
  typeof stored === 'string' ? { color: stored, fontSize: 16 } : stored;

export const readsBoth = defineReplicated({
  name: 'themes',
  requests,
  isRead: ({ type }) => type === 'get',
  value: lastWriterWins<string | Theme>(),
  answer: {
    set: (_, { user, color }) => ({ change: { [user]: color }, reply: {} }),
    get: (themes, { user }) => ({ reply: { color: toTheme(themes[user])?.color } }),
  },
});

export const writesNew = defineReplicated({
  name: 'themes',
  requests,
  isRead: ({ type }) => type === 'get',
  value: lastWriterWins<string | Theme>(),
  answer: {
    set: (_, { user, color }) => ({ change: { [user]: { color, fontSize: 16 } }, reply: {} }),
    get: (themes, { user }) => ({ reply: { color: toTheme(themes[user])?.color } }),
  },
});
