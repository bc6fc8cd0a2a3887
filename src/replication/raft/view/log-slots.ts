import type { LogBox, NodeView } from 'maelstate';

/**
 * One position in a displayed log: an entry, `'compacted'` if the entry was compacted, or
 * `undefined` past the end of the log.
 */
export type LogSlot = LogBox | 'compacted' | undefined;

/** Returns the number of slots in a node's log, including compacted entries. */
export const getLogEnd = ({ log = [], logBase = 0 }: NodeView): number => logBase + log.length;

/** Returns a slot of a node's log. Position 0 is log index 1. */
export function getLogSlot({ log = [], logBase = 0 }: NodeView, position: number): LogSlot {
  return position < logBase ? 'compacted' : log[position - logBase];
}

/**
 * Returns the position of the first entry that `node` has and `otherNode` doesn't.
 *
 * @param from A position before which the logs are known to match.
 */
export function findMismatch(node: NodeView, otherNode: NodeView, from = 0): number | undefined {
  const { log = [], logBase = 0 } = node;
  const { log: otherLog = [], logBase: otherBase = 0 } = otherNode;
  for (
    let position = Math.max(from, logBase, otherBase);
    position < logBase + log.length;
    position++
  ) {
    const box = log[position - logBase]!;
    const otherBox = otherLog[position - otherBase];
    if (box !== otherBox && (box.text !== otherBox?.text || box.term !== otherBox.term))
      return position;
  }
  return undefined;
}

/** Returns whether two slots hold the same entry. A compacted slot matches any slot. */
export function isSameLogSlot(slot: LogSlot, otherSlot: LogSlot): boolean {
  if (slot === 'compacted' || otherSlot === 'compacted') return true;
  return slot?.text === otherSlot?.text && slot?.term === otherSlot?.term;
}
