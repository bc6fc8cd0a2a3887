import type { Bounds } from '../bounds.ts';
import { type EventId, type MessageListId, NO_MESSAGES, type NetworkId } from '../model/ids.ts';
import { PairCache, TupleInterner } from './interning.ts';

/** How links treat the messages in flight. */
export interface LinkRules {
  /** Whether the order of messages on a link matters. */
  isOrdered: boolean;
  /**
   * Whether a message stays in flight after every delivery, so identical messages count as one.
   * Only tests set this, to match TLA+ specifications.
   */
  keepsDelivered: boolean;
  /** Whether a message stays in flight after a delivery that has no effect. */
  keepsIgnored: boolean;
  /** Whether the messages of a transition replace the earlier messages on their links. */
  keepsOnlyLatest: boolean;
  /** Whether links resend messages by themselves. See `StubbornLinks`. */
  isStubborn: boolean;
}

const UNORDERED: LinkRules = {
  isOrdered: false,
  keepsDelivered: false,
  keepsIgnored: false,
  keepsOnlyLatest: false,
  isStubborn: false,
};

/** The rules for each value of `--links`. */
export const LINK_RULES: Record<Bounds['links'], LinkRules> = {
  unordered: UNORDERED,
  ordered: { ...UNORDERED, isOrdered: true },
  latest: { ...UNORDERED, isOrdered: true, keepsOnlyLatest: true },
  stubborn: { ...UNORDERED, keepsIgnored: true, isStubborn: true },
};

/**
 * The kind of event that made a node send a message. A `repeating timer` left the node's state
 * unchanged, so the node will send the same message again.
 */
export type SendCause = 'client' | 'timer' | 'repeating timer' | 'other';

/**
 * Maximum number of identical messages in flight on a link when timers can resend them
 * indefinitely.
 */
export const MAX_IDENTICAL_MESSAGES = 2;

/** Stands for a network that would exceed `MAX_IDENTICAL_MESSAGES`. */
export const OVER_MESSAGE_LIMIT: NetworkId = -1;

interface NetworkModelOptions {
  links: LinkRules;
  /** The interned lists of messages that nodes send in one transition. */
  sent: TupleInterner;
  /** Returns the ID of a message's link. */
  getLink: (message: EventId) => number;
  /** Returns an ID that is shared by equivalent messages. */
  getMessageClass?: (message: EventId) => number;
  /** See `TransitionFunction.expireReusedIds`. */
  expireReusedIds?: (waiting: EventId[], sent: MessageListId) => EventId[];
  /**
   * Returns whether timers can resend messages indefinitely, in which case `MAX_IDENTICAL_MESSAGES`
   * applies. On stubborn links, the limit applies regardless of the result.
   */
  isBounded?: () => boolean;
  /**
   * Whether to merge identical timer messages even if that can lose one: on ordered links, and on
   * stubborn links if the timer changed the node's state. This reduces the state space but can
   * cause spurious counterexamples.
   */
  allowsLossyMerges?: boolean;
}

/**
 * Models the network. Each collection of in-flight messages is interned as an ID, and ID 0 is the
 * empty network.
 */
export class NetworkModel {
  /** Whether a sent message was merged with an identical message in flight. */
  hasMerged = false;
  /** Whether the limit on identical messages excluded a state from the search. */
  hasHitMessageLimit = false;
  readonly links: LinkRules;
  readonly #sent: TupleInterner;
  readonly #getLink: (message: EventId) => number;
  readonly #getMessageClass: (message: EventId) => number;
  readonly #expireReusedIds: NetworkModelOptions['expireReusedIds'];
  readonly #isBounded: () => boolean;
  readonly #allowsLossyMerges: boolean;
  readonly #networks = new TupleInterner();
  readonly #removeCache = new PairCache();
  readonly #addCache: Record<SendCause, PairCache> = {
    client: new PairCache(),
    timer: new PairCache(),
    'repeating timer': new PairCache(),
    other: new PairCache(),
  };

  constructor(options: NetworkModelOptions) {
    const { links, sent, getLink, getMessageClass, isBounded, allowsLossyMerges = true } = options;
    this.links = links;
    this.#sent = sent;
    this.#getLink = getLink;
    this.#getMessageClass = getMessageClass ?? ((message) => message);
    this.#expireReusedIds = options.expireReusedIds;
    this.#isBounded = isBounded ?? (() => false);
    this.#allowsLossyMerges = allowsLossyMerges;
    this.#networks.intern([]);
  }

  /** Returns the in-flight messages of a network, without copying them. */
  getMessages(network: NetworkId): Int32Array {
    return this.#networks.getTuple(network);
  }

  /** Returns the messages of a network in a new array. */
  copyMessages(network: NetworkId): EventId[] {
    return this.#networks.appendTo([], network);
  }

  /**
   * Returns whether the message at `position` can be delivered next. On ordered links, only the
   * first message of each link can. On unordered links, only the first of several identical
   * messages is tried. `latest` links hold the messages of one transition, and any of them can be
   * delivered.
   */
  isNext(messages: Int32Array, position: number): boolean {
    const [before, message] = [messages[position - 1], messages[position]!];
    if (before === undefined || this.links.keepsOnlyLatest) return true;
    if (!this.links.isOrdered) return before !== message;
    return this.#getLink(before) !== this.#getLink(message);
  }

  /** Returns the network after the message at `position` is delivered or lost. */
  removeMessage(network: NetworkId, position: number): NetworkId {
    if (this.links.keepsDelivered) return network;
    const cached = this.#removeCache.get(network, position);
    if (cached !== undefined) return cached;
    const remaining = this.#sortAndIntern(this.#getRemainingMessages(network, position));
    return this.#removeCache.add(network, position, remaining);
  }

  /**
   * Returns the network after the message at `position` is delivered and a duplicate stays in
   * flight.
   */
  duplicateMessage(network: NetworkId, position: number): NetworkId {
    if (!this.links.keepsOnlyLatest) return network;
    const message = this.getMessages(network)[position]!;
    return this.#sortAndIntern([message, ...this.#getRemainingMessages(network, position)]);
  }

  /** Returns the network with a node's sent messages added, or `OVER_MESSAGE_LIMIT`. */
  addMessages(network: NetworkId, sent: MessageListId, cause: SendCause = 'other'): NetworkId {
    if (sent === NO_MESSAGES) return network;
    // The cache stores only nonnegative integers, so values are offset by one.
    const cache = this.#addCache[cause];
    const cached = cache.get(network, sent);
    if (cached !== undefined) return cached - 1;
    const messages = this.#merge(
      this.#expireIds(network, sent),
      this.#sent.appendTo([], sent),
      cause,
    );
    const next = messages ? this.#sortAndIntern(messages) : OVER_MESSAGE_LIMIT;
    cache.add(network, sent, next + 1);
    return next;
  }

  /** Returns the ID of the network that holds these messages, which must be in send order. */
  intern(messages: readonly EventId[]): NetworkId {
    const isLast = (message: EventId, position: number) =>
      !messages
        .slice(position + 1)
        .some((later) => this.#getLink(later) === this.#getLink(message));
    return this.#sortAndIntern(
      this.links.keepsOnlyLatest ? messages.filter(isLast) : [...messages],
    );
  }

  /** Returns the messages of a network after `sent` has reused some of their request IDs. */
  #expireIds(network: NetworkId, sent: MessageListId): EventId[] {
    const before = this.copyMessages(network);
    const after = this.#expireReusedIds?.(before, sent) ?? before;
    if (after === before || !this.#isBounded()) return after;
    // Stale copies of a request are identical, so the usual limit keeps their number finite.
    const staleMessages = new Set(after.filter((message, index) => message !== before[index]));
    const limited = after.filter(
      (message, index) =>
        !staleMessages.has(message) ||
        after.slice(0, index).filter((other) => other === message).length < MAX_IDENTICAL_MESSAGES,
    );
    this.hasMerged ||= limited.length < after.length;
    return limited;
  }

  /** Omits the message at `position`. On `latest` links, also omits its link's earlier messages. */
  #getRemainingMessages(network: NetworkId, position: number): EventId[] {
    const messages = this.copyMessages(network);
    if (!this.links.keepsOnlyLatest) return messages.toSpliced(position, 1);
    const link = this.#getLink(messages[position]!);
    return messages.filter((message, index) => index > position || this.#getLink(message) !== link);
  }

  /**
   * Returns the in-flight messages after more are sent, or `undefined` if that exceeds the limit on
   * identical messages.
   */
  #merge(before: EventId[], added: EventId[], cause: SendCause): EventId[] | undefined {
    if (this.links.keepsDelivered) return [...new Set([...before, ...added])];
    if (this.links.keepsOnlyLatest) {
      const links = new Set(added.map((message) => this.#getLink(message)));
      return [...before.filter((message) => !links.has(this.#getLink(message))), ...added];
    }
    const isLimited = (this.links.isStubborn || this.#isBounded()) && cause !== 'client';
    return isLimited ? this.#mergeWithinLimit(before, added, cause) : [...before, ...added];
  }

  #mergeWithinLimit(before: EventId[], added: EventId[], cause: SendCause): EventId[] | undefined {
    const { isOrdered, isStubborn } = this.links;
    const countEquivalent = (messages: readonly EventId[], message: EventId) =>
      messages.filter((other) => this.#getMessageClass(other) === this.#getMessageClass(message))
        .length;
    // If the sender will repeat a message, one copy in flight is enough.
    const isRepeated =
      (cause === 'repeating timer' && (this.#allowsLossyMerges || !isOrdered)) ||
      (cause === 'timer' && this.#allowsLossyMerges && isStubborn);
    const limit = isRepeated ? 1 : MAX_IDENTICAL_MESSAGES;
    const fresh = added.filter((message, position) => {
      const waiting = countEquivalent(before, message);
      const copies = countEquivalent(added.slice(0, position + 1), message);
      // A copy with no counterpart in flight is always added, even above the limit.
      return copies > waiting || waiting + copies <= limit;
    });
    if (fresh.length === added.length) return [...before, ...added];
    // On stubborn links, ignored messages stay in flight, so enforcing the limit would block the
    // sender forever.
    const canMerge = isRepeated || isStubborn;
    this.hasMerged ||= canMerge;
    this.hasHitMessageLimit ||= !canMerge;
    return canMerge ? [...before, ...fresh] : undefined;
  }

  /** Sorts `messages` in place and returns the ID of their network. */
  #sortAndIntern(messages: EventId[]): NetworkId {
    const getLink = this.#getLink;
    sortInPlace(messages, this.links.isOrdered ? (a, b) => getLink(a) - getLink(b) : subtract);
    return this.#networks.intern(messages);
  }
}

const subtract = (a: number, b: number) => a - b;

/** Insertion sort takes quadratic time, so longer arrays use the built-in sort. */
const MAX_INSERTION_SORT_LENGTH = 32;

/** A stable sort that is faster than `Array.prototype.sort()` for the short, almost sorted arrays of a network. */
function sortInPlace(items: number[], compare: (a: number, b: number) => number): void {
  if (items.length > MAX_INSERTION_SORT_LENGTH) {
    items.sort(compare);
    return;
  }
  for (let next = 1; next < items.length; next++) {
    const item = items[next]!;
    let position = next;
    for (; position > 0 && compare(items[position - 1]!, item) > 0; position--)
      items[position] = items[position - 1]!;
    items[position] = item;
  }
}
