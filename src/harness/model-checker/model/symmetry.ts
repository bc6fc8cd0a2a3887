import { hash } from 'node:crypto';
import type { View } from '../../../node/api/view.ts';
import type { Message } from '../../../node/wire/message.ts';
import { UsageError } from '../../../node/wire/usage-error.ts';
import {
  type StateStringRenamer,
  serializeState,
} from '../../cluster/simulated-node/serialize-state.ts';
import type { Random } from '../../cluster/time/random.ts';
import { StringInterner } from '../search/interning.ts';
import type { LinkRules } from '../search/network-model.ts';
import { type EventId, type HistoryId, parseNodeIndex, toLinkId, toNodeId } from './ids.ts';
import { permuteRequestIds } from './request-ids.ts';

/**
 * Maximum number of nodes to permute, because six nodes already have 720 permutations. In a larger
 * cluster, only the last nodes are permuted.
 */
const MAX_PERMUTED_NODES = 5;

/** A permutation of the nodes. */
interface Permutation {
  to: readonly number[];
  rename: StateStringRenamer;
}

/** The fingerprints of a value, one for each permutation of the nodes. */
export type PermutedFingerprints = Int32Array;

/** A cluster state as interned IDs, with the functions that decode them. */
interface NumberedCluster {
  nodes: readonly PermutedFingerprints[];
  messages: Int32Array;
  getMessage: (message: EventId) => Message;
  links: LinkRules;
  history: HistoryId;
  /** Returns the contents of a client history, with nodes identified by their ID strings. */
  describeHistory: ((history: HistoryId) => unknown) | undefined;
  /** The packed counts of the faults and timers used so far. */
  faultCounts: number;
}

/**
 * Symmetry reduction, like a symmetry set in TLC (see `View.symmetry`). Encodes a cluster state
 * under every allowed permutation of the node IDs and uses the lexicographically smallest encoding
 * as the canonical key, so that symmetric states have equal keys.
 */
export class Symmetry {
  readonly #view: View<never>;
  readonly #permutations: readonly Permutation[];
  /** Indices of the permutations that preserve behavior. The first is the identity. */
  allowed: readonly number[];
  readonly #texts = new StringInterner();
  readonly #messages: PermutedFingerprints[] = [];
  readonly #histories: PermutedFingerprints[] = [];

  constructor(view: View<never>, nodeCount: number) {
    const fixed = Array.from(
      { length: Math.max(0, nodeCount - MAX_PERMUTED_NODES) },
      (_, node) => node,
    );
    const permutedNodes = Array.from({ length: nodeCount }, (_, node) => node).slice(fixed.length);
    this.#view = view;
    this.#permutations = listPermutations(permutedNodes).map((order) => {
      const to = [...fixed, ...order];
      return {
        to,
        rename: (text) =>
          permuteRequestIds(
            text.replaceAll(NODE_ID_PATTERN, (id) => permuteNodeId(id, to)),
            to,
          ),
      };
    });
    this.allowed = [...this.#permutations.keys()];
  }

  /** Returns the index of a random permutation that preserves behavior. */
  pickPermutation(random: Random): number {
    return random.pick(this.allowed);
  }

  /** Returns the index of the permutation that undoes a permutation. */
  invert(permutation: number): number {
    const { to } = this.#permutations[permutation]!;
    return this.#permutations.findIndex((other) =>
      to.every((image, node) => other.to[image] === node),
    );
  }

  /** Returns the index to which a permutation maps a node. */
  permuteNode(node: number, permutation: number): number {
    return this.#permutations[permutation]!.to[node]!;
  }

  /** Returns a copy of a JSON value with its node IDs permuted. */
  permuteJson<T>(json: T, permutation: number): T {
    return JSON.parse(this.#permutations[permutation]!.rename(JSON.stringify(json))) as T;
  }

  /**
   * Returns the fingerprint of a value under each permutation.
   *
   * @param now The clock of the node whose state is `value`.
   */
  computeFingerprints(value: unknown, now = 0): PermutedFingerprints {
    const { counts, symmetry } = this.#view;
    const rejectSequenceNumbers = () => {
      throw new UsageError(
        'A view that defines `symmetry` cannot call `sent()` or `received()` in `counts`. Remove either `symmetry` or those calls.',
      );
    };
    const counting = {
      age: (time: number, oldest: number) => Math.min(now - time, oldest),
      sent: rejectSequenceNumbers,
      received: rejectSequenceNumbers,
    };
    const abstractProperty = (name: string, part: unknown, owner: object) =>
      symmetry!(name, (counts ? counts(name, part, owner, counting) : part) as never, owner);
    return Int32Array.from(this.#permutations, ({ rename }) =>
      this.#texts.intern(hash('sha256', serializeState(value, abstractProperty, rename), 'base64')),
    );
  }

  /**
   * Excludes permutations that map a node to one with a different initial state.
   *
   * @param starts For each successive start, the fingerprints of all nodes.
   */
  restrictToEqualStarts(starts: readonly (readonly PermutedFingerprints[])[]): void {
    this.allowed = this.allowed.filter((permutation) => {
      const { to } = this.#permutations[permutation]!;
      return starts.every((nodes) =>
        nodes.every((fingerprints, node) => fingerprints[permutation] === nodes[to[node]!]![0]),
      );
    });
  }

  /**
   * Returns the canonical key of a cluster state. States that differ only in their node IDs have
   * equal keys.
   */
  getCanonicalKey(cluster: NumberedCluster): Int32Array {
    const { nodes, messages, getMessage, links, history, describeHistory, faultCounts } = cluster;
    const historyFingerprints = (this.#histories[history] ??= this.computeFingerprints(
      describeHistory?.(history),
    ));
    const getFingerprint = (message: EventId, permutation: number) => {
      const { src, dest, body } = getMessage(message);
      return (this.#messages[message] ??= this.computeFingerprints([src, dest, body]))[
        permutation
      ]!;
    };
    let canonicalKey: Int32Array | undefined;
    for (const permutation of this.allowed) {
      const { to } = this.#permutations[permutation]!;
      const permutedStates = new Int32Array(nodes.length);
      for (let node = 0; node < nodes.length; node++)
        permutedStates[to[node]!] = nodes[node]![permutation]!;
      let waiting: Int32Array;
      if (links.isOrdered) {
        const getPermutedLink = (message: EventId) => {
          const { src, dest } = getMessage(message);
          return toLinkId(to[parseNodeIndex(src)]!, to[parseNodeIndex(dest)]!);
        };
        const byLink = [...messages].toSorted((a, b) => getPermutedLink(a) - getPermutedLink(b));
        waiting = Int32Array.from(byLink, (message) => getFingerprint(message, permutation));
      } else {
        waiting = messages.map((message) => getFingerprint(message, permutation)).toSorted();
      }
      if (links.keepsDelivered)
        waiting = waiting.filter((fingerprint, position) => fingerprint !== waiting[position + 1]);
      const key = Int32Array.from([
        faultCounts,
        historyFingerprints[permutation]!,
        ...permutedStates,
        ...waiting,
      ]);
      if (!canonicalKey || isLess(key, canonicalKey)) canonicalKey = key;
    }
    return canonicalKey!;
  }
}

/** Matches a node ID within a string, such as `n0` in `n0-17`. */
const NODE_ID_PATTERN = /(?<![a-z\d])n\d+(?![a-z\d])/gi;

function permuteNodeId(id: string, to: readonly number[]): string {
  const position = to[parseNodeIndex(id)];
  return position === undefined ? id : toNodeId(position);
}

function listPermutations(items: readonly number[]): number[][] {
  if (items.length === 0) return [[]];
  return items.flatMap((item, position) =>
    listPermutations(items.toSpliced(position, 1)).map((rest) => [item, ...rest]),
  );
}

function isLess(key: Int32Array, otherKey: Int32Array): boolean {
  const position = key.findIndex((part, index) => part !== otherKey[index]);
  return position !== -1 && key[position]! < otherKey[position]!;
}
