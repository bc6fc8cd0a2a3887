import {
  defineReplicated,
  growingSet,
  Json,
  lastWriterWins,
  type ReplicatedValue,
  request,
  Type,
} from 'maelstate/gossip';

const map = lastWriterWins<string>();

/** The number of keys that each write to the map adds. All but one are empty. */
const KEYS = Number(process.env['KEYS'] ?? 1);

/** The map as a list of texts, each of which is stored under its own ID. */
const textsInMap: ReplicatedValue<{ toJSON(): string[] }, string> = {
  nothing: map.nothing,
  valueOf: (log) => ({ toJSON: () => Object.values(map.valueOf(log)).filter(Boolean) }),
  entryOf(log, text, origin) {
    const id = Number.parseInt(text);
    const writes = Array.from({ length: KEYS }, (_, key) => [`${id}/${key}`, key > 0 ? '' : text]);
    return map.entryOf(log, Object.fromEntries(writes), origin);
  },
};

/** Stores texts that start with an ID, in the data type that the variable `DATA_TYPE` names. */
export default defineReplicated({
  name: 'documents',
  requests: { add: request({ text: Type.String() }), read: request({}, { texts: Json }) },
  isRead: ({ type }) => type === 'read',
  value: (process.env['DATA_TYPE'] === 'set' ? growingSet : textsInMap) as ReplicatedValue<
    any,
    any
  >,
  answer: {
    add: (_, { text }) => ({ change: text, reply: {} }),
    read: (texts) => ({ reply: { texts: texts.toJSON() } }),
  },
});
