import { mkdtempSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { setTimeout as delay } from 'node:timers/promises';
import { setFlagsFromString } from 'node:v8';
import { runInNewContext } from 'node:vm';
import { expect, it } from '@jest/globals';
import { defineReplicated, lastWriterWins, request } from 'maelstate/gossip';
import { serve } from 'maelstate/service';

setFlagsFromString('--expose-gc');
const collectGarbage = runInNewContext('gc') as () => void;

/** The value that the first request after a restart saw. */
let restored: WeakRef<object> | undefined;

const notes = defineReplicated({
  name: 'notes',
  requests: { put: request() },
  value: lastWriterWins<{ text: string }>(),
  answer: {
    put({ note }) {
      restored ??= note && new WeakRef(note);
      return { change: { note: { text: 'x'.repeat(1e6) } }, reply: {} };
    },
  },
});

/** Runs the service for some writes. Twenty make the map drop its history. */
async function write(dataDir: string, count: number, beforeClose = async () => {}) {
  const service = await serve(notes, { dataDir, log: () => {} });
  restored = undefined;
  for (let index = 0; index < count; index++) await service.put();
  await beforeClose();
  await service.close();
}

it.each([1, 20])('a value that was restored after %d writes is freed later', async (count) => {
  const dataDir = mkdtempSync(join(tmpdir(), 'restore-'));
  await write(dataDir, count);
  await write(dataDir, 20, async () => {
    for (let attempt = 0; attempt < 10 && restored!.deref(); attempt++) {
      await delay(20 * attempt);
      collectGarbage();
    }
    expect(restored!.deref() === undefined).toBe(true);
  });
});
