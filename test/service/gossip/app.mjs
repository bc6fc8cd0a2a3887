// An application that embeds a gossip map, and writes to it until the service stops. It prints each
// operation, so that a test knows which ones were acknowledged. See `app-process.ts`.
import { writeSync } from 'node:fs';
import { setTimeout as delay } from 'node:timers/promises';

const { name, deletes, skipsClose, release, env, ...options } = JSON.parse(process.argv[2]);
Object.assign(process.env, env);
const { defineReplicated, lastWriterWins, request, Type } = await import(
  `${release}/dist/gossip.js`
);
const { serve } = await import(`${release}/dist/service.js`);

const map = defineReplicated({
  name: 'keys',
  requests: {
    put: request({ key: Type.String(), length: Type.Optional(Type.Integer()) }),
    remove: request({ key: Type.String() }),
    keys: request({}, { keys: Type.Array(Type.String()) }),
  },
  isRead: ({ type }) => type === 'keys',
  value: lastWriterWins(),
  answer: {
    put: (_, { key, length = 1 }) => ({ change: { [key]: 'x'.repeat(length) }, reply: {} }),
    remove: (_, { key }) => ({ change: { [key]: undefined }, reply: {} }),
    keys: (values) => ({ reply: { keys: Object.keys(values) } }),
  },
});

const print = (line) => writeSync(1, `${line}\n`);

/** Deletes a key that any process can have written. */
async function deleteKey(count) {
  const keys = (await service.keys()).keys.filter((key) => key.includes('/'));
  const key = keys[count % keys.length];
  if (key === undefined) return;
  print(`removing ${key}`);
  await service.remove({ key });
  print(`removed ${key}`);
}

const service = await serve(map, { ...options, timeoutMs: 60_000 }); // A busy host can stall a disk.
let exitsAfterWrite = false;
process.once('SIGTERM', () => (skipsClose ? (exitsAfterWrite = true) : service.close()));
try {
  for (let count = 0; ; count++) {
    const written = service.put({ key: `${name}/${count}` });
    const isLast = exitsAfterWrite;
    if (!isLast) await written;
    print(`put ${name}/${count}`);
    if (isLast) process.exit();
    if (deletes && count % 4 === 3) await deleteKey(count);
    await delay(10);
  }
} catch (error) {
  if (error.reason !== 'temporarily-unavailable') throw error;
}
