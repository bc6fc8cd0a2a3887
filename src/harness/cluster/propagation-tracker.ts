import { jsonKey } from '../../node/wire/canonical-json.ts';
import type { EndpointId } from '../../node/wire/message.ts';
import type { HistoryEvent } from '../history/history.ts';
import { getOrAdd } from '../utils/get-or-add.ts';
import { ValueFinder } from './value-finder.ts';
import { isClient, type Journal, type NetworkMessage } from './network/network.ts';

/**
 * Tracks which nodes have received each value that clients add. The kill nemesis uses it to
 * implement `--kill-when replicated`.
 */
export class PropagationTracker implements Journal {
  /** The nodes that have received each value, by its `jsonKey`. */
  readonly #holders = new Map<unknown, Set<EndpointId>>();
  /**
   * Killed nodes that haven't received `init` again. Values sent to them before `init` don't count.
   */
  readonly #uninitializedNodes = new Set<EndpointId>();
  readonly #finder = new ValueFinder((candidate) => this.#holders.has(jsonKey(candidate)));
  readonly #addOperations: ReadonlySet<string>;

  /** @param adding The names of the operations that add a value. */
  constructor(adding: ReadonlySet<string>) {
    this.#addOperations = adding;
  }

  add({ type, f, value }: HistoryEvent): void {
    if (type !== 'invoke' || !this.#addOperations.has(f)) return;
    getOrAdd(this.#holders, jsonKey(value ?? null), () => new Set());
  }

  received({ src, dest, body }: NetworkMessage): void {
    if (isClient(src) || isClient(dest)) this.#finder.learn(body);
    // This also holds for a paused node, because it will process `init` before any later message.
    if (body.type === 'init') this.#uninitializedNodes.delete(dest);
    if (isClient(dest) || this.#uninitializedNodes.has(dest)) return;
    for (const value of this.#finder.findCandidates(body))
      this.#holders.get(jsonKey(value))?.add(dest);
  }

  /** Returns whether every value that the node holds is also held by another node. */
  isFullyReplicated(node: EndpointId): boolean {
    return [...this.#holders.values()].every((holders) => holders.size !== 1 || !holders.has(node));
  }

  /** Removes a killed node from the holders of all values. */
  forget(node: EndpointId): void {
    this.#uninitializedNodes.add(node);
    for (const holders of this.#holders.values()) holders.delete(node);
  }
}
