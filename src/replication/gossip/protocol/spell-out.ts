import type { Json } from 'maelstate';
import { parseRuns } from './integer-runs.ts';
import type { PackedBody } from './messages.ts';
import { HEADER_PATTERN, parseHeader } from './packed-fields.ts';

/* Reads messages without an origin table, as the tools that show or trace them must. */

const HEADER = new RegExp(HEADER_PATTERN);

/** Returns whether a message of any program is a packed one of this engine. */
export function isPacked(body: { type: string }): body is PackedBody & { at: string } {
  const { type, at } = body as PackedBody;
  return type === 'gossip' && typeof at === 'string' && HEADER.test(at);
}

/** Returns the entries that a message has outside `news`. */
export const listPackedEntries = ({ values, runs = '' }: PackedBody): Json[] =>
  values ?? parseRuns(runs) ?? [];

/** Returns all entries of a plain or packed message. */
export function listEntries(body: PackedBody): Json[] {
  const packed = listPackedEntries(body);
  return body.news ? [...body.news.flatMap(({ values }) => values), ...packed] : packed;
}

/** Returns a packed message with its sequence numbers and values in full, and any other unchanged. */
export function spellOut(body: { type: string }): object {
  if (!isPacked(body)) return body;
  const { type, at, runs, ...others } = body;
  const { seq, ack, ids } = parseHeader(at);
  return {
    type,
    seq,
    ack,
    ...(ids && { ids }),
    ...(runs && { values: parseRuns(runs) ?? runs }),
    ...others,
  };
}
