import type { Journal } from '../cluster/network/network.ts';

/** The journals that observe a test. Iterating over the group yields none once it is closed. */
export class JournalGroup implements Iterable<Journal> {
  readonly #journals: Journal[];

  constructor(journals: readonly Journal[]) {
    this.#journals = [...journals];
  }

  [Symbol.iterator](): Iterator<Journal> {
    return this.#journals.values();
  }

  /** Also ends the iterations in progress, because a journal can stop the test from within one. */
  close(): void {
    this.#journals.length = 0;
  }
}
