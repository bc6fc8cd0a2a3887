import type { Batch, RecoveredData, Store } from '../../../node/storage/store.ts';
import { copyJson } from '../../../node/wire/json/copy-json.ts';
import type { NodeDisk } from '../simulated-node/simulated-node.ts';

const EMPTY_CONTENTS: RecoveredData = { incarnation: 0, records: [] };

/**
 * An in-memory disk whose writes are acknowledged through the `defer` callback, before the node's
 * next step. Until the node sends a message after a sync, nobody else can tell that the sync has
 * happened, so a kill can still count as having come before it.
 */
export class MemoryDisk implements Store, NodeDisk {
  readonly #defer: (callback: () => void) => void;
  #contents = EMPTY_CONTENTS;
  #synced = EMPTY_CONTENTS;
  #revealed = EMPTY_CONTENTS;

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

  /** The data that had been synced when the node last sent a message. */
  get revealed(): Readonly<RecoveredData> {
    return this.#revealed;
  }

  noteSend(): void {
    this.#revealed = this.#synced;
  }

  /** Drops the writes that hadn't been synced when the node last sent a message. */
  loseUnsynced(): void {
    this.#reset(this.#revealed);
  }

  open(): RecoveredData {
    return copyJson(this.#contents);
  }

  write({ incarnation, snapshot, records }: Batch, done: () => void): void {
    const base = snapshot === undefined ? this.#contents : { records: [] };
    const written = {
      ...base,
      ...(snapshot !== undefined && { snapshot: JSON.parse(snapshot) }),
      incarnation: incarnation ?? this.#contents.incarnation,
      records: [...base.records, ...records.map((text) => JSON.parse(text))],
    };
    this.#contents = written;
    this.#defer(() => {
      this.#synced = written;
      done();
    });
  }

  close(): void {}

  crash(): void {
    this.#reset(this.#contents);
  }

  erase(): void {
    this.#reset(EMPTY_CONTENTS);
  }

  #reset(contents: RecoveredData): void {
    this.#contents = this.#synced = this.#revealed = contents;
  }
}
