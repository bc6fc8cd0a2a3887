import { StringDecoder } from 'node:string_decoder';
import { wallClock } from '../../../node/runtime/process-environment.ts';
import {
  EXACT_NUMBER_PREFIX,
  parseJson,
  restoreNumbers,
  stringifyExact,
} from '../../../node/wire/json/exact-json.ts';
import type { Json } from '../../../node/wire/message.ts';
import { UsageError } from '../../../node/wire/usage-error.ts';
import type { EntryRange } from '../../../replication/gossip/crdts/replicated-log.ts';
import type { StoredWeights } from '../../../replication/gossip/crdts/weights.ts';

/*
 * The messages of a stream, by subject:
 *
 * - `entries`: a `Batch`.
 * - `copies.ORIGIN`: a `Batch` with the latest writes of a process that has no peer. A later message on
 *   `entries` usually repeats them, so that a start doesn't need a request for each write.
 * - `parts.ID`: lines of JSON, cut at any byte. The first line is the checkpoint's version vector. Each
 *   other line is a `RegisterBlock` of a map's state, or else a range. An exact number is a prefixed string.
 *   Format 1 has an entry for each key instead of the blocks, and writes an exact number as a number.
 * - `checkpoint`: a `Checkpoint`.
 */

/** Raise this, and add a fixture, if a reader of the current format would misread a message. */
export const STREAM_FORMAT = 2;

/** The service whose data a stream holds. */
export interface Owner {
  kind: string;
  valueType: string;
}

interface Header extends Owner {
  format: number;
  /** The writer's system time. */
  at: number;
}

export interface Batch extends Header {
  ranges: EntryRange[];
}

export interface Checkpoint extends Header {
  /** The checkpoint replaces every message up to this one. */
  through: number;
  parts: { id: string; first: number; count: number; bytes: number };
  /** Set if the parts hold a map's state. `nextExpiryMs` is `null` if no key expires. */
  map?: (StoredWeights & { nextExpiryMs: number | null }) | undefined;
}

export function encodeMessage(owner: Owner, fields: object): string {
  const header: Header = { format: STREAM_FORMAT, ...owner, at: wallClock() };
  return stringifyExact(Object.assign(header, fields));
}

/** @throws UsageError if the message is from another service or a newer release. */
export function decodeMessage<T extends Header>(owner: Owner, stream: string, data: Buffer): T {
  const message = parseJson(data.toString()) as unknown as T;
  if (!(message.format <= STREAM_FORMAT))
    throw new UsageError(
      `The JetStream stream ${stream} has format ${message.format}, which needs a newer release of maelstate.`,
    );
  if (message.kind === owner.kind && message.valueType === owner.valueType) return message;
  throw new UsageError(
    `The JetStream stream ${stream} holds the ${message.valueType} "${message.kind}", not the ${owner.valueType} "${owner.kind}". Use another cluster name, or delete that data with: nats stream rm ${stream}`,
  );
}

/** Yields a line for each item, in parts of at most `maxBytes`. */
export function* encodeParts(items: Iterable<unknown>, maxBytes: number): Generator<Buffer> {
  let rest: Buffer = Buffer.alloc(0);
  let text = '';
  function* cut(minBytes: number) {
    [rest, text] = [Buffer.concat([rest, Buffer.from(text)]), ''];
    for (; rest.length >= minBytes; rest = rest.subarray(maxBytes))
      yield rest.subarray(0, maxBytes);
  }
  for (const item of items) {
    text += `${JSON.stringify(item)}\n`;
    if (rest.length + text.length >= maxBytes) yield* cut(maxBytes);
  }
  yield* cut(1);
}

/**
 * Returns a function that takes each part in turn. It returns the items that end in that part, or
 * `undefined` if they aren't JSON, because an earlier part is missing.
 */
export function createPartDecoder(format: number): (part: Buffer) => Json[] | undefined {
  // A search for the prefix is much faster than a search for long numbers.
  const parse = (line: string) =>
    format === 1 || line.includes(EXACT_NUMBER_PREFIX)
      ? parseJson(restoreNumbers(line))
      : JSON.parse(line);
  const decoder = new StringDecoder();
  let rest = '';
  return (part) => {
    const lines = decoder.write(part).split('\n');
    lines[0] = rest + lines[0];
    rest = lines.pop()!;
    try {
      return lines.map(parse);
    } catch {
      return undefined;
    }
  };
}
