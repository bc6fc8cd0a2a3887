import { hash } from 'node:crypto';
import type { AnyEventObject } from 'xstate';
import { RpcError } from '../../node/api/rpc-error.ts';
import { isPlainJson, pack, unpack } from '../values/serialization.ts';
import type { Definition, Delivery, SentEvent } from '../store/deliveries.ts';
import { isActor } from '../values/is-actor.ts';
import { checkPackedSize } from '../values/packed/packed-size.ts';
import { ValueError } from '../values/properties.ts';
import type { Reference } from '../api/reference.ts';
import { getSlot } from './slot.ts';

/**
 * Maximum length of a chain of deliveries that trigger each other. The next delivery becomes a dead
 * letter, so that an infinite exchange can't starve other actors.
 */
export const MAX_HOPS = 10_000;

/**
 * Maximum size of a JSON-encoded event. This keeps the whole request within the NATS message size
 * limit.
 */
const MAX_BYTES = 900_000;

/** Maximum number of streams that one owner continues. A client can choose the receiving machine of a reply. */
const MAX_OPEN_STREAMS = 1000;

/** The first version of the actor store that supports deliveries. */
const MIN_STORE_VERSION = 4;

/**
 * Serializes an event for another durable actor, converting `self` and child actors to references.
 *
 * @throws Error if the event contains a value that can't be serialized, such as a function.
 */
export function serializeOutgoingEvent(event: AnyEventObject, { machine, id }: Reference): string {
  const Actor = (part: unknown) => isActor(part) && { machine, id, sessionId: part.sessionId };
  return isPlainJson(event)
    ? pack(event)
    : pack(unpack(pack(event, { Actor }), { Actor: (reference: Reference) => reference }));
}

/** Returns why a serialized event is too large to send, or `undefined` if it isn't. */
export function findSizeProblem(type: string, text: string): string | undefined {
  try {
    checkPackedSize(text); // The receiver would reject the event.
  } catch (error) {
    const { shortPath, message } = ValueError.at('', error);
    return `Cannot send ${type}: event${shortPath} exceeds a limit: ${message}`;
  }
  if (6 * text.length <= MAX_BYTES) return undefined; // JSON needs at most 6 bytes per character.
  const bytes = Buffer.byteLength(JSON.stringify(text));
  if (bytes <= MAX_BYTES) return undefined;
  return `Cannot send "${type}": the event is ${bytes} bytes, which exceeds the limit of ${MAX_BYTES} bytes for events between actors`;
}

export const getDeliveryStatus = ({ problem }: Delivery) =>
  problem === undefined ? 'waiting' : 'refused';

export const decodeSentEvent = ({ event }: Pick<SentEvent, 'event'>): AnyEventObject =>
  unpack(event);

/**
 * The command that made an actor send events. Deliveries and rejection notices carry a hop count.
 */
type Cause = { type: string; hops?: number; delivery?: Delivery } | undefined;

/**
 * Assigns sequence numbers to outgoing events, using one stream per slot of each receiving machine.
 * Receivers use the stream ID and number to detect duplicates. A shard receives whole streams, so
 * it can store the numbers as a few ranges.
 */
export class DeliverySequencer {
  /** The stream ID, last sequence number, and released numbers, by slot and receiving machine. */
  readonly #streams = new Map<string, { stream: string; count: number; released: number[] }>();
  readonly #definition: Definition | undefined;

  /** @param definition the senders' definition, if their machine has shards */
  constructor(definition?: Definition) {
    this.#definition = definition;
  }

  /**
   * Converts sent events to outbox entries. Returns `undefined` if there are none.
   *
   * @param version The highest version of the actor store that every node supports.
   */
  createDeliveries(
    sent: readonly SentEvent[],
    sender: Reference,
    at: number,
    cause: Cause,
    version = MIN_STORE_VERSION,
  ): Delivery[] {
    if (version < MIN_STORE_VERSION) {
      const text =
        'Actors cannot send events to other actors until every node is upgraded to this maelstate release';
      throw new RpcError('temporarily-unavailable', text);
    }
    const hops = cause?.delivery?.hops ?? cause?.hops ?? 0;
    return sent.map((event) => {
      // A dead letter never arrives with this number, so it would leave a gap in a shared stream.
      const sequencer =
        hops < MAX_HOPS && event.problem === undefined ? this : new DeliverySequencer();
      const delivery: Delivery = { ...event, ...sequencer.next(event.to), at, hops: hops + 1 };
      if (this.#definition && event.to.machine === sender.machine)
        delivery.definition = this.#definition;
      if (hops < MAX_HOPS) return delivery;
      const problem = `Possible infinite loop between ${formatActorReference(sender)} and ${formatActorReference(event.to)}: ${MAX_HOPS} events triggered each other with no client request, timer, or promise in between`;
      return { ...delivery, problem };
    });
  }

  /**
   * Allocates the next sequence number. A resent dead letter needs a new number, because the
   * receiver remembers rejecting the old one.
   */
  next(to: Reference): Pick<Delivery, 'key' | 'stream' | 'number'> {
    const receivers = getReceiverGroup(to);
    const sequence = this.#streams.get(receivers) ?? {
      stream: crypto.randomUUID(),
      count: 0,
      released: [],
    };
    const [oldest = ''] = this.#streams.set(receivers, sequence).keys();
    if (this.#streams.size > MAX_OPEN_STREAMS) this.#streams.delete(oldest);
    const number = sequence.released.pop() ?? ++sequence.count;
    return { key: `${sequence.stream}.${number}`, stream: sequence.stream, number };
  }

  /**
   * Reuses the numbers of deliveries that are known not to have been stored. Otherwise, each would
   * leave a permanent gap in the receiver's ranges. Numbers don't determine the order of delivery.
   */
  release(deliveries: readonly Delivery[]): void {
    for (const { to, stream, number } of deliveries) {
      const sequence = this.#streams.get(getReceiverGroup(to));
      if (sequence?.stream === stream) sequence.released.push(number);
    }
  }
}

const getReceiverGroup = ({ machine, id }: Reference) =>
  `${getSlot(id)} ${machine.length > 64 ? hash('sha256', machine) : machine}`;

/** Formats an actor reference for messages, such as `warehouse/42`. */
export const formatActorReference = ({ machine, id }: Reference): string => `${machine}/${id}`;
