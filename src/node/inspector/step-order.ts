/** The place of a step's record among the records of its effects. */
export interface Slot {
  /** Publishes the record. Not set until the step has ended. */
  publish?: () => void;
  /** Whether the step has ended, with or without a record. */
  isClosed?: boolean;
}

/**
 * Publishes the record of each step before the records that the step causes. XState reports a step
 * when it ends, but child actors run in the middle of it. In a simulation without latency, so do the
 * receivers of its messages, which is why simulated nodes share one instance.
 */
export class StepOrder {
  readonly #slots: Slot[] = [];

  /** Reserves the next place for a step that has begun. Later records wait until it is closed. */
  open(): Slot {
    const slot = {};
    this.#slots.push(slot);
    return slot;
  }

  /** Ends a step. Without `publish`, its place stays empty. */
  close(slot: Slot, publish?: () => void): void {
    Object.assign(slot, { publish, isClosed: true });
    while (this.#slots[0]?.isClosed) this.#slots.shift()!.publish?.();
  }

  /** Publishes a record after the records of all steps that have started. */
  add(publish: () => void): void {
    this.close(this.open(), publish);
  }
}
