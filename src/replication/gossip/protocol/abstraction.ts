import type { Counting } from 'maelstate';
import type { PackedBody } from './messages.ts';
import { parseHeader } from './packed-fields.ts';

/**
 * For some properties of `T`, the value that the model checker compares in their place. A timestamp or
 * a sequence number needs a rule, or no state would ever repeat. See `View.counts`.
 */
export type Rules<T> = { [K in keyof T]?: (value: T[K], owner: T, normalize: Counting) => unknown };

export const messageRules: Rules<PackedBody> = {
  seq: (seq, _, normalize) => normalize.sent(seq!),
  ack: (ack, _, normalize) => normalize.received(ack!),
  at(text, _, normalize) {
    const { seq, ack, checksum, ids } = parseHeader(text!);
    return [normalize.sent(seq), normalize.received(ack), checksum, ids];
  },
};
