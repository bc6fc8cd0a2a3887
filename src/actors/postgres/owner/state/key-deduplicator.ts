import { isRpcError } from '../../../../node/api/rpc-error.ts';
import { EvictedKeyError } from '../../../requests/errors.ts';
import { toRowKey } from '../../../state/row-key.ts';
import { type KeyDigest, toErasedKey } from '../../../store/idempotency-keys.ts';
import { createBatchReader } from './batch-reader.ts';
import type { Write } from './apply-writes.ts';

const listKeys = ({ changes = [], untaken = [] }: Write) =>
  [...changes, ...untaken].flatMap(({ key }) => key ?? []);

/**
 * Checks the idempotency keys of commands. Most keys are new, so none is looked up in advance:
 *
 * 1. The command runs as if its key were new.
 * 2. Its commit inserts the key. If the key is already stored, the commit fails and writes nothing.
 * 3. If no commit has inserted the key, for any reason, the key is looked up.
 * 4. If it is stored, the command runs again, and this time the host finds the key in `found`.
 *
 * The host runs one command per actor at a time, and a key contains its actor's ID, so no two
 * commands in progress have the same key.
 */
export class KeyDeduplicator {
  /** The keys of the commands in progress that no commit has inserted yet. */
  readonly #unchecked = new Set<string>();
  /** The stored keys of the commands that are running for the second time. */
  readonly found = new Map<string, KeyDigest>();
  readonly #readKey: (key: string) => Promise<Map<string, KeyDigest>>;

  constructor(readKeys: (keys: string[]) => Promise<Map<string, KeyDigest>>) {
    this.#readKey = createBatchReader((keys: string[]) =>
      readKeys(keys.flatMap((key) => [key, toErasedKey(key)])),
    );
  }

  async run<T>(key: string, command: () => Promise<T>): Promise<T> {
    this.#unchecked.add(key);
    const attempt = command();
    const error = await attempt.then(
      () => undefined,
      (thrown: unknown) => thrown,
    );
    const isChecked = !this.#unchecked.delete(key);
    // A failed lookup must not replace an unknown outcome with a definite error.
    const isUnknown = isRpcError(error) && !error.isDefinite && !(error instanceof EvictedKeyError);
    if (isChecked || isUnknown) return attempt;
    const stored = await this.#readKey(key);
    const digest = stored.get(key) ?? stored.get(toErasedKey(key));
    if (digest === undefined) return attempt;
    this.found.set(key, digest);
    return command().finally(() => this.found.delete(key));
  }

  markCommitted(write: Write): void {
    for (const key of listKeys(write)) this.#unchecked.delete(key);
  }

  /** Returns whether a write has one of these keys, which are given as `toRowKey` returns them. */
  hasKey(write: Write, rowKeys: ReadonlySet<string>): boolean {
    return listKeys(write).some((key) => rowKeys.has(toRowKey(key)));
  }
}
