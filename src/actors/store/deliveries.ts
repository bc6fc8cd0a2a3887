import { VersionedMap } from 'maelstate/raft';
import type { Reference } from '../api/reference.ts';

/*
 * The transactional outbox for events between actors. The sender's store retains each delivery
 * until its outcome is known. The receiver's store records sequence numbers, so an event that is
 * delivered repeatedly is applied only once.
 */

/** An event that an actor sends to another durable actor. */
export interface SentEvent {
  type: string;
  /** The whole event, packed. */
  event: string;
  to: Reference;
  /** The `sessionId` of its sender, which may be a child machine. */
  from: string;
  /**
   * Why the delivery was rejected or stopped. If set, the delivery is a dead letter and is retained
   * until it is resent or dropped.
   */
  problem?: string;
}

/** Identifies the code of a machine that has shards. See `isLater`. */
export interface Definition {
  /** When a process first started with this code, in milliseconds since 1970. */
  deployedAt: number;
  /** The machine's `version`, or an empty string. */
  version: string;
}

/** A sent event that the receiver has not acknowledged yet, or that was rejected. */
export interface Delivery extends SentEvent {
  /** Globally unique. */
  key: string;
  stream: string;
  number: number;
  /** When it was sent, in milliseconds since 1970. */
  at: number;
  /**
   * Length of the chain of deliveries that led to this one, with no client request, timer, or
   * promise in between.
   */
  hops: number;
  /** The definition that sent the event. Present only between the actors of one machine that has shards. */
  definition?: Definition | undefined;
  /** A rejection that the sender could not process yet. Read it with `getPendingRejection`. */
  rejection?: { key: string; reason: string } | undefined;
}

/** A resent event can still have its old `rejection`, so it applies only to the key that it names. */
export const getPendingRejection = ({ key, rejection }: Delivery): string | undefined =>
  rejection?.key === key ? rejection.reason : undefined;

/** Removes the outbox entry with this `key`, or replaces it with `next`. */
export interface OutboxUpdate {
  /** The id of the sender. */
  id: string;
  key: string;
  next?: Delivery;
}

/** The receiver's record of an incoming delivery. */
export interface Arrival {
  /** Identifies a sequence of deliveries from one owner to one slot of a machine, numbered from 1. */
  stream: string;
  number: number;
  /** The type of the event, and the machine that has sent it. */
  type: string;
  from: string;
  /** Whether no transition handled the event. */
  isIgnored?: boolean;
  /** The reason for a rejection. */
  refusal?: string;
}

/** The deduplication record for one stream. */
interface StreamRecord {
  /** The received sequence numbers, as ascending inclusive ranges. */
  numbers: readonly (readonly [first: number, last: number])[];
  /** Rejection reasons, by sequence number. */
  refused: Readonly<Record<string, string>>;
}

/**
 * Number of streams per generation. The store remembers the last 10,000 to 20,000. Each new owner
 * starts up to 16 streams per receiving machine.
 */
const MAX_STREAMS = 10_000;

/** Number of recent rejections to retain per stream. */
const MAX_REJECTIONS = 1000;

const noStreams = VersionedMap.of<string, StreamRecord>();

/** Maximum number of distinct traffic counters. */
const MAX_TRAFFIC_COUNTERS = 1000;

/** The part of the replicated state that is about deliveries. */
export interface DeliveriesState {
  /** The outbox: pending deliveries and dead letters, by sender ID. */
  sent: VersionedMap<string, readonly Delivery[]>;
  /** Deduplication records by stream. When `arrived` is full, it replaces `earlierArrived`. */
  arrived: VersionedMap<string, StreamRecord>;
  earlierArrived: VersionedMap<string, StreamRecord>;
  /** Event counts, keyed by the JSON array `[direction, machine, eventType]`. */
  traffic: VersionedMap<string, number>;
}

export const noDeliveries: DeliveriesState = {
  sent: VersionedMap.of<string, readonly Delivery[]>(),
  arrived: noStreams,
  earlierArrived: noStreams,
  traffic: VersionedMap.of<string, number>(),
};

function incrementTraffic(traffic: DeliveriesState['traffic'], ...kind: [string, string, string]) {
  const name = JSON.stringify(kind);
  const count = traffic.get(name);
  return count === undefined && traffic.size >= MAX_TRAFFIC_COUNTERS
    ? traffic
    : traffic.set(name, (count ?? 0) + 1);
}

export function addToOutbox<S extends DeliveriesState>(
  state: S,
  id: string,
  deliveries: readonly Delivery[],
): S {
  let { sent, traffic } = state;
  sent = sent.set(id, [...(sent.get(id) ?? []), ...deliveries]);
  for (const { to, type } of deliveries)
    traffic = incrementTraffic(traffic, 'to', to.machine, type);
  return { ...state, sent, traffic };
}

/** Removes or replaces deliveries in order, with one pass over each sender's list. */
export function applyOutboxUpdates<S extends DeliveriesState>(
  state: S,
  settled: readonly OutboxUpdate[],
): S {
  const bySender = new Map<string, OutboxUpdate[]>();
  for (const update of settled) {
    const group = bySender.get(update.id) ?? [];
    bySender.set(update.id, group);
    group.push(update);
  }
  let { sent } = state;
  for (const [id, group] of bySender) {
    const remaining = settleAll(sent.get(id) ?? [], group);
    sent = remaining.length > 0 ? sent.set(id, remaining) : sent.delete(id);
  }
  return { ...state, sent };
}

function settleAll(deliveries: readonly Delivery[], settled: readonly OutboxUpdate[]): Delivery[] {
  const keys = new Set(settled.map(({ key }) => key));
  const indexByKey = new Map<string, number>();
  for (let index = 0; index < deliveries.length && indexByKey.size < keys.size; index++) {
    const { key } = deliveries[index] as Delivery;
    if (keys.has(key)) indexByKey.set(key, index);
  }
  const slots: (Delivery | undefined)[] = deliveries.slice();
  for (const { key, next } of settled) {
    const index = indexByKey.get(key);
    if (index === undefined) continue;
    slots[index] = next;
    indexByKey.delete(key);
    if (next) indexByKey.set(next.key, index); // a later item may settle the replacement
  }
  return slots.filter((delivery) => delivery !== undefined);
}

export function recordArrival<S extends DeliveriesState>(state: S, arrival: Arrival): S {
  const { stream, number, refusal, from, type, isIgnored = false } = arrival;
  const direction = refusal === undefined ? (isIgnored ? 'ignored' : 'from') : 'refused';
  let { arrived, earlierArrived } = state;
  const traffic = incrementTraffic(state.traffic, direction, from, type);
  const { numbers, refused } = arrived.get(stream) ??
    earlierArrived.get(stream) ?? { numbers: [], refused: {} };
  if (!arrived.has(stream) && arrived.size >= MAX_STREAMS) {
    [arrived, earlierArrived] = [noStreams, arrived];
  }
  const rejections = Object.entries(refused);
  if (refusal !== undefined) rejections.push([String(number), refusal]);
  const next = {
    numbers: addToRanges(numbers, number),
    refused: Object.fromEntries(rejections.slice(-MAX_REJECTIONS)),
  };
  return { ...state, arrived: arrived.set(stream, next), earlierArrived, traffic };
}

/**
 * Returns whether `recordArrival` may have discarded a rejection of this number. It discards the
 * lowest number before it adds a new one, so all retained numbers but one exceed all discarded ones.
 */
export function mayHaveDiscardedRejection({ refused }: StreamRecord, number: number): boolean {
  const retained = Object.keys(refused);
  return retained.length >= MAX_REJECTIONS && number < Number(retained.at(1 - MAX_REJECTIONS));
}

/** Adds a number to ascending ranges, and merges adjacent ranges. */
function addToRanges(ranges: StreamRecord['numbers'], number: number): StreamRecord['numbers'] {
  const before = ranges.filter(([, last]) => last < number - 1);
  const after = ranges.filter(([first]) => first > number + 1);
  const joined = ranges.slice(before.length, ranges.length - after.length);
  const first = Math.min(number, joined[0]?.[0] ?? number);
  const last = Math.max(number, joined.at(-1)?.[1] ?? number);
  return [...before, [first, last], ...after];
}

/** Returns what would happen to some events between two machines that start from these states. */
export function findImbalance(
  from: string,
  sender: DeliveriesState,
  to: string,
  receiver: DeliveriesState,
): 'lost' | 'repeated' | undefined {
  // A full map omits counters.
  if (Math.max(sender.traffic.size, receiver.traffic.size) >= MAX_TRAFFIC_COUNTERS)
    return undefined;
  const count = ({ traffic }: DeliveriesState, direction: string, machine: string) => {
    const prefix = `${JSON.stringify([direction, machine]).slice(0, -1)},`;
    return traffic.entries().reduce((sum, [name, n]) => sum + (name.startsWith(prefix) ? n : 0), 0);
  };
  const hasArrived = ({ stream, number }: Delivery) => {
    const record = receiver.arrived.get(stream) ?? receiver.earlierArrived.get(stream);
    return record?.numbers.some(([first, last]) => first <= number && number <= last);
  };
  const pending = sender.sent
    .entries()
    .flatMap(([, deliveries]) => deliveries)
    .filter((delivery) => delivery.to.machine === to && !hasArrived(delivery));
  const sent = count(sender, 'to', to);
  const accepted = count(receiver, 'from', from) + count(receiver, 'ignored', from);
  if (accepted + pending.length > sent) return 'repeated';
  return accepted + pending.length + count(receiver, 'refused', from) < sent ? 'lost' : undefined;
}
