// Lets bursts of keys expire, and closes the service when the compaction after the last burst starts.
import { setTimeout as delay } from 'node:timers/promises';
import { serve } from 'maelstate/service';
import { defineSecrets } from './secrets.mjs';
import { compactions } from './slow-compaction.mjs';

const { dataDir, bursts } = JSON.parse(process.argv[2]);
const start = (ttlMs) => serve(defineSecrets(ttlMs), { dataDir, log: () => {} });

const map = await start(100);
for (const [burst, length] of bursts.entries()) {
  await map.put({ keys: Array.from({ length }, (_, index) => `secret-${burst}-${index}`) });
  while (compactions.count <= burst) await delay(1);
}
const closingAt = performance.now();
await map.close();
const closeMs = performance.now() - closingAt;
const failure = await map.ended;

const restarted = await start(3_600_000); // This fails if the directory is still locked.
const { keys } = await restarted.list();
await restarted.close();
process.stdout.write(JSON.stringify({ closeMs, failure, keys }), () => process.exit()); // A sync can still be pending.
