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
import { MessageChunker } from '../../../transport/nats/message-chunker.ts';
import type { NatsTransport } from '../../../transport/nats/nats-transport.ts';

/*
 * The messages of a stream, by subject:
 *
 * - `entries`: a `Batch`.
 * - `copies.ORIGIN`: a `Batch` with one range, which its writer has published to all peers. A later message
 *   on `entries` usually repeats it, so that a start doesn't need a request for each write.
 * - `copies.ORIGIN.pieces`: the chunks of such a `Batch` that is too large for one message. The sender in
 *   their header is `ORIGIN@N`, where N is the range's `upTo`. These batches have format 3.
 * - `filler`: bytes that make the server start a new file.
 * - `reserve`: bytes that hold room for the next checkpoint.
 * - `parts.ID`: lines of JSON, cut at any byte. The first line is the checkpoint's version vector. Each
 *   other line is a `RegisterBlock` of a map's state, or else a range. An exact number is a prefixed string.
 *   Format 1 has an entry for each key instead of the blocks, and writes an exact number as a number.
 *   The parts of an `Addition` have only one line, which is a range.
 * - `checkpoint`: a `Checkpoint`. It has format 4 if it has `additions`.
 */

/** Raise this, and add a fixture, if a reader of the current format would misread a message. */
export const STREAM_FORMAT = 4;

const PIECES_FORMAT = 3;
export const ADDITIONS_FORMAT = 4;

/** The format of the messages that the last release reads too. */
const SHARED_FORMAT = 2;

/** A response has the message as Base64, so a message also stays below half of `max_payload`. */
const MAX_MESSAGE_BYTES = 512 * 1024;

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

/** The messages on `parts.ID`. */
export interface Parts {
  id: string;
  first: number;
  count: number;
  bytes: number;
}

/** One entry that is too large for a batch. */
export interface Addition extends Parts {
  origin: string;
  upTo: number;
  /** The writer's system time. */
  at: number;
}

export interface Checkpoint extends Header {
  /** The checkpoint replaces every message up to this one. */
  through: number;
  parts: Parts;
  /** Each of these has been added by a new copy of this record, which the server orders with checkpoints. */
  additions?: Addition[];
  /**
   * Since when the server's files may hold a value that no read can return, or `null` if they have none.
   * The last release omits this.
   */
  staleAt?: number | null;
  /** Set if the parts hold a map's state. `nextExpiryMs` is `null` if no key expires. */
  map?: (StoredWeights & { nextExpiryMs: number | null }) | undefined;
}

export function encodeMessage(owner: Owner, fields: object): string {
  const header: Header = { format: SHARED_FORMAT, ...owner, at: wallClock() };
  return stringifyExact(Object.assign(header, fields));
}

export function getMaxBytes({ connection }: NatsTransport): number {
  return Math.min(MAX_MESSAGE_BYTES, Math.floor((connection.info?.max_payload ?? Infinity) / 2));
}

/** Peers subscribe to both kinds of copies, and a stream captures only the `stored` ones. */
export const getCopySubject = (cluster: string, kind: 'stored' | 'live' | '*', name: string) =>
  `maelstate.${cluster}.all.${kind}.copies.${name}`;

/** Returns the subject of the copies for one peer, each of which is a range. */
export const getPeerCopySubject = (cluster: string, id: string) =>
  `maelstate.${cluster}.${id}.copies`;

/** Returns the messages that publish a range, and the end of their subject. */
export function encodeCopy(owner: Owner, range: EntryRange, wire: NatsTransport) {
  const { origin, upTo } = range;
  const data = Buffer.from(encodeMessage(owner, { ranges: [range] }));
  if (data.length <= getMaxBytes(wire)) return { name: origin, chunks: [data] };
  const large = Buffer.from(encodeMessage(owner, { format: PIECES_FORMAT, ranges: [range] }));
  const chunks = new MessageChunker(`${origin}@${upTo}`).split(large, getMaxBytes(wire));
  return { name: `${origin}.pieces`, chunks };
}

export const isReadable = (owner: Owner, { format, kind, valueType }: Header): boolean =>
  format <= STREAM_FORMAT && kind === owner.kind && valueType === owner.valueType;

/** @throws UsageError if the message is from another service or a newer release. */
export function decodeMessage<T extends Header>(owner: Owner, stream: string, data: Buffer): T {
  const message = parseJson(data.toString()) as unknown as T;
  if (isReadable(owner, message)) return message;
  if (!(message.format <= STREAM_FORMAT))
    throw new UsageError(
      `The JetStream stream ${stream} has format ${message.format}, which needs a newer release of maelstate.`,
    );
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
