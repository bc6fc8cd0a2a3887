import { jsonKey } from '../../../node/wire/json/canonical-json.ts';
import type { Body, EndpointId } from '../../../node/wire/message.ts';
import { getOrAdd } from '../../utils/get-or-add.ts';
import { isClient, type NetworkMessage } from '../network/network.ts';
import { isService } from '../services/services.ts';
import type { Nanoseconds } from '../time/clock.ts';
import { type Arrival, Holding, type Life, mayDeliver, type Sighting } from './holding.ts';
import {
  countCommonPrefix,
  createField,
  type Field,
  forEachPart,
  getChildField,
} from './message-fields.ts';

/** Maximum number of undelivered messages to remember, because lost messages never arrive. */
const MAX_IN_FLIGHT = 100_000;

/**
 * A read can omit a value that arrived this much earlier, because handlers can run concurrently,
 * and because a node with a disk can wait for a sync.
 */
const HANDLING_TIME: Nanoseconds = 5e6;
const HANDLING_TIME_WITH_DISK: Nanoseconds = 50e6;

interface TracerOptions {
  /** Returns whether a client has added the value with this `jsonKey`. */
  isAdded: (key: unknown) => boolean;
  /** Further added values, which are not followed. */
  ignoredKeys?: ReadonlySet<unknown>;
  hasDisks: boolean;
  /** Returns when a paused node gets to a message that arrives at `time`, or `Infinity` for never. */
  skipPauses?: (node: EndpointId, time: Nanoseconds) => Nanoseconds;
}

/** A value's `jsonKey`, and the field of a message that lists it. */
export interface Mention {
  key: unknown;
  field: Field;
}

/** The times at which one node had one value. */
export interface Presence {
  /** When the node first had the value, or `Infinity` if nothing shows that it ever did. */
  firstAt: Nanoseconds;
  /** Unless this is set, the node may have had the value before `firstAt`. */
  isExact: boolean;
  /** The message that delivered the value at `firstAt`, if one did. */
  messageId: number | undefined;
  /** The last time at which the node is known to have had the value, or `-Infinity`. */
  lastAt: Nanoseconds;
  /** Whether a read omitted the value after `lastAt`, without a restart in between. */
  wasForgotten: boolean;
}

/** A message from a node or a service that has arrived. */
interface Delivery {
  messageId: number;
  sentAt: Nanoseconds;
  arrivedAt: Nanoseconds;
  /** The fields with a number or a string. Any of them can encode values. */
  fields: Field[];
}

interface MessageContents {
  /** The values that no client has seen at the receiver. */
  mentions: Mention[];
  fields: Field[];
}

interface TracedNode {
  /** The node's position in each value's list of holdings. */
  index: number;
  life: Life;
  /** The messages that arrived since the last read, and can have brought a value that it omitted. */
  deliveries: Delivery[];
  /** For each sender, values that clients have seen there, and here during this life. */
  settled: Map<EndpointId, unknown[]>;
  /** The last read during this life, unless it returned a value that isn't followed. */
  lastRead?: { list: readonly unknown[]; sighting: Sighting } | undefined;
}

/**
 * Follows the values that clients add through messages whose protocol is unknown. It decides which
 * fields deliver values from what the nodes return in reads:
 *
 * 1. A field is rejected once it holds anything but an added value that its sender could have had.
 * 2. It is proven once it is the only possible source of a value that a node returns in a read.
 *    Forwarding proves nothing, because two nodes can send the same counter or constant. It is
 *    confirmed once no other message with an untraced field can have brought such a value either.
 * 3. If a read omits a value that had arrived and that a later read returns, the field only
 *    announces values.
 * 4. If a read returns a value that no field delivered, or a proven field turns out to be wrong,
 *    the nodes have a channel that is hidden from the tracer. From then on, only reads count.
 *
 * A value that a node never returns is no evidence on a field. That loss is the bug to explain.
 */
export class ValueTracer {
  readonly #options: TracerOptions;
  readonly #nodes = new Map<EndpointId, TracedNode>();
  readonly #holdings = new Map<unknown, (Holding | undefined)[]>();
  /** The fields in which each value was written to a service. */
  readonly #stored = new Map<unknown, Set<Field>>();
  /** Clients and services have their own fields, because nodes can reuse their message types. */
  readonly #roots = { clients: createField(), nodes: createField(), services: createField() };
  readonly #inFlight = new Map<
    number,
    MessageContents & { message: NetworkMessage; sentAt: Nanoseconds }
  >();
  /** The contents of each `cas` that a service has received but not answered. */
  readonly #pendingCas = new Map<string, Mention[]>();
  /** The last request from each client that reached a node. */
  readonly #requests = new Map<EndpointId, { id: unknown; time: Nanoseconds }>();
  #hasConfirmedField = false;
  #hasHiddenChannel = false;
  /** Whether a read has returned a value that came from another node. */
  #hasCrossed = false;

  constructor(options: TracerOptions) {
    this.#options = options;
  }

  /**
   * Records a sent message. Returns the values that it lists and that haven't arrived at its
   * receiver yet. Their fields can be proven or rejected later.
   */
  sent(message: NetworkMessage, time: Nanoseconds): Mention[] {
    const { id, src, dest, body } = message;
    if (isClient(dest)) {
      this.#recordClientReply(message, time);
      return [];
    }
    if (isClient(src) && body.type === 'init') this.killed(dest);
    if (isService(src)) this.#recordServiceReply(message);
    const receiver = this.#nodes.get(dest);
    const { mentions, fields } = this.#readContents(message, receiver);
    if (mentions.length > 0 || fields.length > 0 || isClient(src))
      this.#inFlight.set(id, { message, mentions, fields, sentAt: time });
    if (this.#inFlight.size > MAX_IN_FLIGHT) this.#forgetOldestMessages();
    if (!receiver) return [];
    return mentions.filter(
      ({ key, field }) => !this.#getHolding(receiver, key)?.hasArrived(receiver.life, field),
    );
  }

  received(messageId: number, arrivedAt: Nanoseconds): void {
    const entry = this.#inFlight.get(messageId);
    if (!entry) return;
    this.#inFlight.delete(messageId);
    const { message, mentions, fields, sentAt } = entry;
    const { src, dest, body } = message;
    if (isService(dest)) return this.#recordServiceRequest(message, mentions);
    const node = this.#nodes.get(dest);
    const time = this.#options.skipPauses?.(dest, arrivedAt) ?? arrivedAt;
    if (!node || time === Infinity) return;
    const { life } = node;
    if (isClient(src)) this.#requests.set(src, { id: body.msg_id, time });
    else node.deliveries.push({ messageId, sentAt, arrivedAt: time, fields });
    // This also holds for a paused node, because it will process `init` before any later message.
    if (isClient(src) && body.type === 'init') life.isInitialized = true;
    for (const { key, field } of mentions) {
      const holding = this.#getOrAddHolding(node, key);
      if (holding.seenIn === life) continue;
      holding.addArrival(field, life, messageId, time);
      if (isClient(src) && life.isInitialized) holding.markSeen(life, { time });
    }
  }

  /** Records that a node has lost its memory. Sending `init` to a node implies this. */
  killed(id: EndpointId): void {
    // The node's disk can keep what earlier messages brought.
    const { index = this.#nodes.size, deliveries = [] } = this.#nodes.get(id) ?? {};
    const life = { isInitialized: false, readUntil: -Infinity };
    this.#nodes.set(id, { index, life, deliveries, settled: new Map() });
  }

  /** Returns whether the evidence so far shows that a field delivers the values that it lists. */
  isProven(field: Field): boolean {
    return field.status === 'request' || (field.isConfirmed && this.#seemsToDeliver(field));
  }

  #seemsToDeliver({ status }: Field): boolean {
    return status === 'request' || (status === 'proven' && !this.#hasHiddenChannel);
  }

  /** Returns the added values that a message lists, in fields that aren't rejected so far. */
  listValues({ src, dest, body }: NetworkMessage): Mention[] {
    const mentions: Mention[] = [];
    forEachPart(body, this.#getRoot(src, dest, body), (field, part) => {
      if (field.status === 'rejected') return false;
      const key = jsonKey(part);
      if (this.#options.isAdded(key)) mentions.push({ key, field });
      return false;
    });
    return mentions;
  }

  /**
   * Returns whether a message has a value in a field that may deliver values. A field that only
   * repeats values, such as that of a repair message, is never proven.
   */
  carries(message: NetworkMessage, key: unknown): boolean {
    return this.listValues(message).some((item) => item.key === key && mayDeliver(item.field));
  }

  /** Whether a node can be assumed to lack a value that no message to it has listed. */
  get canProveAbsence(): boolean {
    return this.#hasConfirmedField && !this.#hasHiddenChannel;
  }

  /** Returns whether every value that a node may have is known to be on another node or a service. */
  isFullyReplicated(id: EndpointId): boolean {
    const node = this.#nodes.get(id);
    if (!node) return true;
    const others = [...this.#nodes.values()].filter((other) => other !== node);
    const holds = (holder: TracedNode, key: unknown, counts: (arrival: Arrival) => boolean) => {
      const { life } = holder;
      const { seenIn, arrivals = [] } = this.#getHolding(holder, key) ?? {};
      const isCurrent = (arrival: Arrival) =>
        arrival.life === life && arrival.lastAt >= life.readUntil;
      return seenIn === life || arrivals.some((arrival) => isCurrent(arrival) && counts(arrival));
    };
    // Until a value has crossed between nodes, no read can prove a field or contradict it.
    const isCopy = ({ field, isAfterInit }: Arrival) =>
      isAfterInit && (this.#hasCrossed ? this.#seemsToDeliver(field) : mayDeliver(field));
    for (const key of this.#holdings.keys()) {
      if (!holds(node, key, ({ field }) => mayDeliver(field))) continue;
      if (others.some((other) => holds(other, key, isCopy))) continue;
      if (![...(this.#stored.get(key) ?? [])].some(mayDeliver)) return false;
    }
    return true;
  }

  /** Returns what the run so far shows about a value at a node. */
  findPresence(id: EndpointId, key: unknown): Presence {
    const node = this.#nodes.get(id);
    const holding = (node && this.#getHolding(node, key)) ?? new Holding();
    const { arrivals, lastSeen, seenIn, wasForwarded } = holding;
    let first: Arrival | undefined;
    let last: Arrival | undefined;
    for (const arrival of arrivals) {
      // A node that received a value, but left it out of its next read and never showed it, ignored it.
      const isIgnored = !seenIn && !wasForwarded && arrival.firstAt < arrival.life.readUntil;
      if (isIgnored || arrival.wasDropped || !this.isProven(arrival.field)) continue;
      first ??= arrival;
      if (arrival.firstAt > lastSeen.time) last = arrival;
    }
    const firstAt = Math.min(first?.firstAt ?? Infinity, holding.firstSeenAt);
    const isDelivery = first?.firstAt === firstAt;
    // An announcement can precede the delivery, but without a delivery it may have been the value.
    const mayBeEarlier = ({ field, firstAt: time, wasDropped }: Arrival) =>
      time < firstAt &&
      (wasDropped ||
        (mayDeliver(field) && !this.isProven(field)) ||
        (!first && field.status === 'announces'));
    const isKnown = firstAt < Infinity ? isDelivery : this.canProveAbsence;
    const lastAt = last ? last.firstAt : lastSeen.time;
    const lastLife = last ? last.life : seenIn;
    return {
      firstAt,
      isExact: isKnown && !arrivals.some(mayBeEarlier),
      messageId: isDelivery ? first?.messageId : undefined,
      lastAt,
      wasForgotten: lastLife !== undefined && lastAt < lastLife.readUntil,
    };
  }

  /** Checks each field of a message. */
  #readContents({ src, dest, body }: NetworkMessage, receiver?: TracedNode): MessageContents {
    const sender = this.#nodes.get(src);
    const { isAdded, ignoredKeys } = this.#options;
    const isRequest = isClient(src);
    const mentions: Mention[] = [];
    const fields: Field[] = [];
    const visit = (field: Field, part: unknown): boolean => {
      const isData =
        typeof part === 'number' || (typeof part === 'string' && !this.#nodes.has(part));
      if (isData && !field.isConfirmed && !fields.includes(field)) fields.push(field);
      if (field.status === 'rejected') return false;
      const key = jsonKey(part);
      const holdings = this.#holdings.get(key);
      const source = sender && holdings?.[sender.index];
      if (!(isRequest ? isAdded(key) : sender ? source : holdings)) {
        if (part !== null && !ignoredKeys?.has(key)) this.#refute(field, 'rejected');
        return false;
      }
      if (isRequest) field.status = 'request';
      else if (source && !source.seenIn) source.wasForwarded ||= field.status === 'proven';
      const isSeen = receiver !== undefined && holdings?.[receiver.index]?.seenIn === receiver.life;
      if (!isSeen) mentions.push({ key, field });
      return isSeen && source?.seenIn !== undefined;
    };
    const settled = sender && receiver && getOrAdd(receiver.settled, src, () => []);
    forEachPart(body, this.#getRoot(src, dest, body), visit, settled);
    return { mentions, fields };
  }

  /** The keys of a service can hold different kinds of data, but those that differ in digits don't. */
  #getRoot(src: EndpointId, dest: EndpointId, { key }: Body): Field {
    const { clients, nodes, services } = this.#roots;
    if (isService(dest)) return getChildField(services, String(jsonKey(key)).replaceAll(/\d/g, ''));
    return isClient(src) ? clients : nodes;
  }

  #recordServiceRequest({ src, dest, body }: NetworkMessage, mentions: Mention[]): void {
    if (body.type === 'write') this.#store(mentions);
    if (body.type === 'cas') this.#pendingCas.set(getCallKey(src, dest, body.msg_id), mentions);
  }

  #recordServiceReply({ src, dest, body }: NetworkMessage): void {
    const key = getCallKey(dest, src, body.in_reply_to);
    if (body.type === 'cas_ok') this.#store(this.#pendingCas.get(key) ?? []);
    this.#pendingCas.delete(key);
  }

  #store(mentions: readonly Mention[]): void {
    for (const { key, field } of mentions) getOrAdd(this.#stored, key, () => new Set()).add(field);
  }

  /** A read is a successful reply that has exactly one list. */
  #recordClientReply({ src, dest, body }: NetworkMessage, time: Nanoseconds): void {
    const node = this.#nodes.get(src);
    const [list, otherList] = Object.values(body).filter((part) => Array.isArray(part));
    if (!node || !list || otherList || body.type === 'error') return;
    this.#recordRead(node, list, time);
    const request = this.#requests.get(dest);
    if (!request || request.id !== body.in_reply_to) return;
    const handlingTime = this.#options.hasDisks ? HANDLING_TIME_WITH_DISK : HANDLING_TIME;
    node.life.readUntil = Math.max(node.life.readUntil, request.time - handlingTime);
    node.deliveries = node.deliveries.filter(({ arrivedAt }) => arrivedAt >= node.life.readUntil);
  }

  /** Most reads extend the previous one. They share its sighting, and only their new part is walked. */
  #recordRead(node: TracedNode, list: readonly unknown[], time: Nanoseconds): void {
    const { life, lastRead } = node;
    const extendsLast = lastRead && countCommonPrefix(lastRead.list, list) === lastRead.list.length;
    const sighting = extendsLast ? lastRead.sighting : { time };
    sighting.time = time;
    node.lastRead = { list, sighting };
    for (let index = extendsLast ? lastRead.list.length : 0; index < list.length; index++) {
      const key = jsonKey(list[index]);
      if (!this.#getHolding(node, key) && !this.#options.isAdded(key)) {
        node.lastRead = undefined;
        continue;
      }
      const holding = this.#getOrAddHolding(node, key);
      // After a restart, a value that was seen before can come from the node's disk.
      if (!holding.seenIn) this.#weighSources(node, key, holding);
      holding.markSeen(life, sighting);
    }
  }

  /** Draws conclusions from the arrivals of a value that a read has returned for the first time. */
  #weighSources(node: TracedNode, key: unknown, holding: Holding): void {
    this.#hasCrossed = true;
    for (const arrival of holding.arrivals) {
      const { field, life, firstAt } = arrival;
      if (firstAt >= life.readUntil) continue;
      // With disks, a node can drop a value that follows a lost message, and wait for a repeat.
      if (field.status === 'proven' && this.#options.hasDisks && holding.findSources().length > 0)
        arrival.wasDropped = true;
      else if (field.status === 'possible' || field.status === 'proven')
        this.#refute(field, 'announces');
    }
    const sources = holding.findSources();
    if (sources.length === 0) this.#hasHiddenChannel = true;
    const source = sources.length === 1 ? sources[0] : undefined;
    if (source?.status === 'possible') source.status = 'proven';
    if (source?.status !== 'proven' || source.isConfirmed) return;
    const { messageId } = holding.arrivals.find(({ field }) => field === source)!;
    source.isConfirmed = !this.#hasUntracedSource(node, key, source, messageId);
    this.#hasConfirmedField ||= source.isConfirmed;
  }

  /** Returns whether another message can have brought a value in an encoded form since the last read. */
  #hasUntracedSource(node: TracedNode, key: unknown, source: Field, messageId: number): boolean {
    let addedAt = Infinity;
    for (const holding of this.#holdings.get(key)!)
      addedAt = Math.min(addedAt, holding?.arrivals[0]?.firstAt ?? Infinity);
    // Without this, nodes that number their messages and gossip in step would never get exact times.
    const own = node.deliveries.find((delivery) => delivery.messageId === messageId);
    const isCounter = (field: Field) => field.isNumber && own?.fields.includes(field);
    const isUntraced = (field: Field) =>
      field !== source && field.status !== 'announces' && !field.isConfirmed && !isCounter(field);
    return node.deliveries.some(
      (other) =>
        other.messageId !== messageId && other.sentAt >= addedAt && other.fields.some(isUntraced),
    );
  }

  #refute(field: Field, status: 'announces' | 'rejected'): void {
    this.#hasHiddenChannel ||= field.status === 'proven';
    field.status = status;
  }

  #forgetOldestMessages(): void {
    for (const id of this.#inFlight.keys()) {
      if (this.#inFlight.size <= MAX_IN_FLIGHT / 2) return;
      this.#inFlight.delete(id);
    }
  }

  #getHolding({ index }: TracedNode, key: unknown): Holding | undefined {
    return this.#holdings.get(key)?.[index];
  }

  #getOrAddHolding({ index }: TracedNode, key: unknown): Holding {
    return (getOrAdd(this.#holdings, key, () => [])[index] ??= new Holding());
  }
}

const getCallKey = (node: EndpointId, service: EndpointId, msgId: unknown) =>
  `${node} ${service} ${String(jsonKey(msgId ?? null))}`;
