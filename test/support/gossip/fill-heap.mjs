// Fills maps in this process until they reject a change, reads all data, and prints the result.
// The argument is a `Plan` of `capacity.slow.test.ts`, as JSON.
import { defineReplicated, Json, lastWriterWins, request } from 'maelstate/gossip';
import { serve } from 'maelstate/service';

const plan = JSON.parse(process.argv[2]);
const { shape, length, batchSize = 1, mapCount = 1, overwrites = 0, ttlMs, dataDir } = plan;

const createValue = {
  text: (id) => `${id}`.padEnd(length, 'x'),
  object: (id) => ({ text: `${id}`.padEnd(length, 'x') }),
  wideObject: (id) => ({ text: `${id}`.padEnd(length, '€') }),
  halves: () => Array.from({ length }, (_, index) => (index % 9) + 0.5),
  fractions: (id) => Array.from({ length }, (_, index) => (id + index) / 7),
}[shape];

const define = (name) =>
  defineReplicated({
    name,
    requests: { put: request({ change: Json }), all: request({}, { map: Json }) },
    isRead: ({ type }) => type === 'all',
    value: lastWriterWins({ ttlMs }),
    answer: { put: (_, { change }) => ({ change, reply: {} }), all: (map) => ({ reply: { map } }) },
  });

const names = Array.from({ length: mapCount }, (_, index) => `map${index}`);
const definitions = Object.fromEntries(names.map((name) => [name, define(name)]));
const group = await serve(definitions, { dataDir, inMemory: !dataDir, log() {} });
const maps = names.map((name) => group[name]);

let lastId = 0;

/** `JSON.parse` gives the strings the form that they have in a request from the network. */
function put(map, getKey) {
  const writes = Array.from({ length: batchSize }, () => [getKey(++lastId), createValue(lastId)]);
  return map.put({ change: JSON.parse(JSON.stringify(Object.fromEntries(writes))) });
}

for (let count = 0; count < overwrites; count++)
  for (const map of maps) await put(map, (id) => `busy${id % batchSize}`);

// A full map still accepts a change that shrinks a large value.
if (plan.watches) await maps[0].put({ change: { large: 'x'.repeat(5000) } });

let [keyCount, code] = [0, undefined];
try {
  for (let turn = 0; ; turn++, keyCount += batchSize)
    await put(maps[turn % mapCount], (id) => `${plan.prefix ?? 'k'}${id}`);
} catch (error) {
  ({ code } = error);
}

/** As a separate function, this doesn't hold a response during the next read. */
async function readAll(name) {
  const response = await group.fetch(
    new Request(`http://localhost/${name}/all`, { method: 'POST' }),
    () => true,
  );
  await response.arrayBuffer();
  return response.status;
}

const statuses = new Set();
for (const name of [...names, ...names]) statuses.add(await readAll(name));

/** A consumer still holds a reply while the watcher reads the next one. */
async function watchAll(map) {
  const replies = map.watch({ type: 'all' });
  const { value: first } = await replies.next();
  await map.put({ change: { large: 0 } });
  const { value: second } = await replies.next();
  if (first.map.large === second.map.large) throw new Error('The watcher missed a change');
}

if (plan.watches) await watchAll(maps[0]);
await group.close();
process.stdout.write(JSON.stringify({ keyCount, code, statuses: [...statuses] }));
