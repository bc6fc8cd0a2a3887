import { setTimeout as delay } from 'node:timers/promises';
import { setFlagsFromString } from 'node:v8';
import { runInNewContext } from 'node:vm';

setFlagsFromString('--expose-gc');
const collectGarbage = runInNewContext('gc') as () => void;

/** Returns the objects that survive garbage collection. */
export async function listRetained(references: WeakRef<object>[]) {
  const list = () => references.map((reference) => reference.deref()).filter(Boolean);
  for (let attempt = 0; attempt < 10 && list().length > 0; attempt++) {
    await delay(10 * attempt);
    collectGarbage();
  }
  return list();
}
