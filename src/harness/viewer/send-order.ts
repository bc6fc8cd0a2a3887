import type { InspectionRecord } from '../../node/inspector/inspection-event.ts';

/**
 * Puts the record of a simulated step before the records that its messages cause. Without latency,
 * the receiver runs in the middle of the sender's step, but XState reports a step when it ends. A
 * viewer would match such an arrival to an earlier message with the same body.
 */
export class SendOrder {
  readonly #onRecord: (record: InspectionRecord) => void;
  readonly #held: InspectionRecord[] = [];
  /** The index in `#held` of each send that has no record yet. Steps nest, so this is a stack. */
  readonly #sends: number[] = [];

  constructor(onRecord: (record: InspectionRecord) => void) {
    this.#onRecord = onRecord;
  }

  markSend(): void {
    this.#sends.push(this.#held.length);
  }

  add(record: InspectionRecord): void {
    const count = record.type === '@xstate.snapshot' ? record.sent.length : 0;
    const [index = this.#held.length] = count > 0 ? this.#sends.splice(-count) : [];
    this.#held.splice(index, 0, record);
    if (record.type === 'node.gone') this.#sends.length = 0; // Its step may never be recorded.
    if (this.#sends.length === 0) for (const held of this.#held.splice(0)) this.#onRecord(held);
  }
}
