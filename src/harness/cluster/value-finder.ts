import type { Body, EndpointId } from '../../node/wire/message.ts';
import { getOrAdd } from '../utils/get-or-add.ts';

/** Message fields that belong to the Maelstrom protocol and never hold client values. */
const PROTOCOL_FIELDS = new Set(['type', 'msg_id', 'in_reply_to']);

/**
 * A field in messages between nodes is assumed to hold client values once at least `MIN_MATCHES` of
 * its distinct values, and at least `MIN_MATCH_RATIO` of them, equal the value that a client last
 * sent to the sender.
 */
const MIN_MATCHES = 5;
const MIN_MATCH_RATIO = 0.8;
/**
 * Maximum number of distinct values to track per field. A field that reaches the limit holds
 * something else, such as a term.
 */
const MAX_TRACKED_VALUES = 1000;

/**
 * Heuristically finds client values in messages without knowing the nodes' protocol. The candidates
 * are all array elements, plus fields whose names were observed to hold client values.
 */
export class ValueFinder {
  readonly #valueFields = new Set<string>();
  readonly #isValue: (value: unknown) => boolean;
  /** The client value that each node most recently received. */
  readonly #lastAddedByNode = new Map<EndpointId, unknown>();
  /**
   * For each field name in messages between nodes: its distinct values, and how many of them
   * matched the value that a client last sent to the sender.
   */
  readonly #fieldStats = new Map<string, { parts: Set<unknown>; times: number }>();

  /** @param isValue Returns whether a client has added the given value. */
  constructor(isValue: (value: unknown) => boolean) {
    this.#isValue = isValue;
  }

  /** Inspects a client request or reply to learn which fields hold client values. */
  learn(body: Body, dest: EndpointId = ''): void {
    for (const [name, value] of Object.entries(body)) {
      if (PROTOCOL_FIELDS.has(name)) continue;
      if (this.#isValue(value)) this.#lastAddedByNode.set(dest, value);
      if (this.#valueFields.has(name)) continue;
      if (Array.isArray(value) ? value.some(this.#isValue) : this.#isValue(value)) {
        this.#valueFields.add(name);
      }
    }
  }

  /**
   * Inspects a message between nodes to learn which fields forward client values, such as `value`
   * in `{ type: 'gossip', value: 7 }`.
   */
  learnFromNode(src: EndpointId, body: Body): void {
    for (const [name, value] of Object.entries(body)) {
      if (PROTOCOL_FIELDS.has(name) || this.#valueFields.has(name) || isObjectOrArray(value))
        continue;
      const stats = getOrAdd(this.#fieldStats, name, () => ({ parts: new Set(), times: 0 }));
      if (stats.parts.size === MAX_TRACKED_VALUES || stats.parts.has(value)) continue;
      stats.parts.add(value);
      if (this.#lastAddedByNode.get(src) === value) stats.times++;
      if (stats.times >= MIN_MATCHES && stats.times >= MIN_MATCH_RATIO * stats.parts.size)
        this.#valueFields.add(name);
    }
  }

  /** Returns the candidate client values at any depth of a message body or a nested value. */
  findCandidates(value: unknown): readonly unknown[] {
    const found: unknown[] = [];
    this.#collectCandidates(value, found);
    return found;
  }

  #collectCandidates(value: unknown, found: unknown[]): void {
    if (!isObjectOrArray(value)) return;
    if (Array.isArray(value)) {
      for (const child of value) {
        found.push(child);
        if (isObjectOrArray(child)) this.#collectCandidates(child, found);
      }
      return;
    }
    for (const name in value) {
      const child = (value as Record<string, unknown>)[name];
      if (this.#valueFields.has(name) && !Array.isArray(child)) found.push(child);
      this.#collectCandidates(child, found);
    }
  }
}

function isObjectOrArray(value: unknown): value is object {
  return typeof value === 'object' && value !== null;
}
