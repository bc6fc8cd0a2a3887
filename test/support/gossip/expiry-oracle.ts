import assert from 'node:assert/strict';
import type { NumberMap } from './map-oracle.ts';

/** A requested change. Its values are its position in the list of writes. */
export interface Write {
  id: number;
  set: string[];
  deleted: string[];
  /** The writer's clock. */
  earliest: number;
  /** A write can follow an earlier write of its keys, whose writer's clock may have been ahead. */
  latest: number;
}

/** By how much a write can be later than the write that it follows, in milliseconds. */
const STEP_MS = 0.02;

const listKeys = ({ set, deleted }: Write) => [...set, ...deleted];

/** Checks the reads of an expiring map against a list of writes. It sees only replies and clocks. */
export class ExpiryOracle {
  readonly writes: Write[] = [];
  /** The writes that each node has acknowledged or shown, and hasn't lost with its data. */
  readonly known: Set<Write>[];
  /** How often a node had to show a value, had to hide a deleted one, and stopped showing one. */
  readonly counts = { live: 0, deleted: 0, expired: 0 };
  readonly #ttlMs: number;

  constructor(nodeCount: number, ttlMs: number) {
    this.known = Array.from({ length: nodeCount }, () => new Set());
    this.#ttlMs = ttlMs;
  }

  request(set: string[], deleted: string[], clock: number): Write {
    const write = { id: this.writes.length, set, deleted, earliest: clock, latest: clock };
    for (const key of listKeys(write)) {
      const previous = this.writes.findLast((other) => listKeys(other).includes(key));
      write.latest = Math.max(write.latest, (previous?.latest ?? -Infinity) + STEP_MS);
    }
    this.writes.push(write);
    return write;
  }

  /** @throws if a read shows an expired, replaced, or deleted value, or lacks a live one */
  checkRead(node: number, clock: number, map: NumberMap): void {
    const known = this.known[node]!;
    for (const [key, id] of Object.entries(map)) {
      const write = this.writes[id]!;
      assert.ok(write.set.includes(key), `Write ${id} didn't set ${key}`);
      assert.ok(clock < write.latest + this.#ttlMs, `n${node} shows the expired write ${id}`);
      known.add(write);
    }
    for (const write of known) {
      for (const key of listKeys(write)) this.#checkKey(node, clock, write, key, map[key]);
      // Every write that this one replaced has now expired too.
      if (clock >= write.latest + this.#ttlMs && known.delete(write)) this.counts.expired++;
    }
  }

  #checkKey(node: number, clock: number, write: Write, key: string, id: number | undefined): void {
    const canReplace = (other: Write) => other.latest >= write.earliest;
    this.counts[write.set.includes(key) ? 'live' : 'deleted']++;
    if (id !== undefined) {
      if (canReplace(this.writes[id]!)) return;
      assert.fail(`n${node} has write ${write.id}, but ${key} returned to write ${id}`);
    }
    if (clock >= write.earliest + this.#ttlMs) return;
    if (this.writes.some((other) => canReplace(other) && other.deleted.includes(key))) return;
    assert.fail(`n${node} lacks ${key} of the live write ${write.id}`);
  }

  /**
   * Checks nodes that have exchanged all data. A node whose clock is ahead forgets early, so only the
   * writes that are live by every clock must have reached every node.
   */
  checkSettled(clocks: number[], maps: NumberMap[]): void {
    const isLive = ({ earliest }: Write) => Math.max(...clocks) < earliest + this.#ttlMs;
    for (const [node, map] of maps.entries()) this.checkRead(node, clocks[node]!, map);
    const live = this.known.flatMap((writes) => [...writes]).filter(isLive);
    const shown = maps.map((map) =>
      Object.entries(map).filter(([, id]) => isLive(this.writes[id]!)),
    );
    for (const [node, map] of maps.entries()) {
      for (const write of live) this.known[node]!.add(write);
      this.checkRead(node, clocks[node]!, map);
      assert.deepEqual(shown[node], shown[0], `n${node} and n0 disagree`);
    }
  }
}
