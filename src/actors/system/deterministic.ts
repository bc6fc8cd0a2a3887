import nodeCrypto from 'node:crypto';
import { draw, seeded } from '../../node/api/random.ts';
import { type Fake, listClockFakes, listRandomFakes } from '../../node/runtime/fakes.ts';

/**
 * Runs a synchronous function deterministically: time is frozen, and random numbers are derived
 * from a seed. Use it only for test actors with a journal, because an ID library can save seeded
 * bytes and hand them out later.
 *
 * @param time the frozen time, in milliseconds since the Unix epoch
 */
export function runDeterministically<T>(time: number, seed: string, run: () => T): T {
  const restore = [Math, crypto, nodeCrypto].flatMap((owner) => {
    // Stored journals replay correctly only with one sequence for each owner, and with this variant.
    const source = { now: () => time, random: createSeededRandom(seed), hasFixedUuidVariant: true };
    return listRandomFakes(owner).map((fake) => install(fake, source));
  });
  restore.push(...listClockFakes().map((fake) => install(fake, { now: () => time })));
  try {
    return run();
  } finally {
    for (const undo of restore) undo();
  }
}

/** Installs a fake, and returns a function that removes it. */
function install<Source>({ owner, name, create }: Fake<Source>, source: Source): () => void {
  const original = Object.getOwnPropertyDescriptor(owner, name);
  // Such a property delegates to another object.
  if (original?.configurable === false) return () => {};
  const value = create(owner[name], () => source);
  Object.defineProperty(owner, name, { value, configurable: true, writable: true });
  return () => {
    if (original) Object.defineProperty(owner, name, original);
    else delete owner[name]; // Exposes the inherited property again.
  };
}

function createSeededRandom(seed: string): () => number {
  const digest = nodeCrypto.createHash('sha256').update(seed).digest();
  let state = seeded(digest.readInt32LE());
  return () => {
    const { value, random } = draw(state);
    state = random;
    return value;
  };
}
