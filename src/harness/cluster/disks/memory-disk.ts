import type { Batch, RecoveredData, Store } from '../../../node/storage/store.ts';
import { copyJson } from '../../../node/wire/json/copy-json.ts';
import type { NodeDisk } from '../simulated-node/simulated-node.ts';

const EMPTY_CONTENTS: RecoveredData = { incarnation: 0, records: [] };

/**
 * An in-memory disk that keeps every write when its node is killed. Writes are acknowledged through
 * the `defer` callback.
 */
export class MemoryDisk implements Store, NodeDisk {
  readonly #defer: (callback: () => void) => void;
  #contents = EMPTY_CONTENTS;

  constructor(defer: (callback: () => void) => void) {
    this.#defer = defer;
  }

  createStore(): Store {
    return this;
  }

  /** The stored data. Unlike `open()`, this returns no copy, so the caller must not modify it. */
  get contents(): Readonly<RecoveredData> {
    return this.#contents;
  }

  open(): RecoveredData {
    return copyJson(this.#contents);
  }

  write({ incarnation, snapshot, records }: Batch, done: () => void): void {
    const base = snapshot === undefined ? this.#contents : { records: [] };
    this.#contents = {
      ...base,
      ...(snapshot !== undefined && { snapshot: JSON.parse(snapshot) }),
      incarnation: incarnation ?? this.#contents.incarnation,
      records: [...base.records, ...records.map((text) => JSON.parse(text))],
    };
    this.#defer(done);
  }

  close(): void {}

  crash(): void {}

  erase(): void {
    this.#contents = EMPTY_CONTENTS;
  }
}
