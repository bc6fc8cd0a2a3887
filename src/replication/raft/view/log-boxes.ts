import type { LogBox, NodeView } from 'maelstate';
import { rejectedEntries } from './rejected-entries.ts';
import type { CommandEntry, Entry, RaftLog } from '../state/log.ts';

/*
 * Converts log entries to the boxes that diagrams show and that the invariants compare. The harness
 * does this after every step, so unchanged entries keep their boxes.
 */

/**
 * Caches the display boxes of each log. Logs are immutable, and most events don't change the log.
 */
const boxesByLog = new WeakMap<RaftLog, { commitIndex: number; boxes: readonly LogBox[] }>();

/** The boxes of the most recent log that starts with an entry. Later logs reuse the committed ones. */
const boxesByFirstEntry = new WeakMap<
  Entry,
  { entries: readonly Entry[]; committed: number; boxes: readonly LogBox[] }
>();

/** The results of `getLogBoxes`. A custom view may update its own logs in place. */
const immutableLogs = new WeakSet<readonly LogBox[]>();

/** Returns a box for each entry that hasn't been compacted. */
export function getLogBoxes(log: RaftLog, commitIndex: number): readonly LogBox[] {
  const cached = boxesByLog.get(log);
  if (cached?.commitIndex === commitIndex) return cached.boxes;
  const entries = log.from(log.base + 1);
  const committed = Math.max(0, commitIndex - log.base);
  const last = entries[0] && boxesByFirstEntry.get(entries[0]);
  const reused = last
    ? Math.min(countSharedItems(last.entries, entries), last.committed, committed)
    : 0;
  const boxes = last?.boxes.slice(0, reused) ?? [];
  for (let index = reused; index < entries.length; index++)
    boxes.push(getEntryBox(entries[index]!, index < committed));
  if (entries[0]) boxesByFirstEntry.set(entries[0], { entries, committed, boxes });
  boxesByLog.set(log, { commitIndex, boxes });
  immutableLogs.add(boxes);
  return boxes;
}

/** Returns the first position at which two views of a node may hold different slots. */
export function findChange(before: NodeView, after: NodeView): number {
  const { log = [], logBase = 0 } = after;
  if (!before.log || !immutableLogs.has(before.log) || !immutableLogs.has(log)) return 0;
  if (logBase !== (before.logBase ?? 0)) return 0;
  return logBase + countSharedItems(before.log, log);
}

let lastCount: { items: unknown; otherItems: unknown; count: number } | undefined;

/** Returns the length of the common prefix. Consecutive calls often have the same arguments. */
function countSharedItems(items: readonly unknown[], otherItems: readonly unknown[]): number {
  if (items === otherItems) return items.length;
  if (lastCount?.items === items && lastCount.otherItems === otherItems) return lastCount.count;
  let count = 0;
  while (count < items.length && items[count] === otherItems[count]) count++;
  lastCount = { items, otherItems, count };
  return count;
}

const uncommittedBoxes = new WeakMap<Entry, LogBox>();
const committedBoxes = new WeakMap<Entry, LogBox>();

/** Returns an entry's box. It is frozen, so that the harness doesn't record it after every step. */
export function getEntryBox(entry: Entry, isCommitted = false): LogBox {
  const cache = isCommitted ? committedBoxes : uncommittedBoxes;
  let box = cache.get(entry);
  if (!box) {
    const rejection = isCommitted && rejectedEntries.has(entry) && { isRefused: true };
    // In Node.js 20, a leading spread would give every box its own hidden class.
    const { text, term } = describeEntry(entry);
    box = Object.freeze({ text, term, isCommitted, ...rejection });
    cache.set(entry, box);
  }
  return box;
}

/**
 * Returns the term and a compact label for an entry, such as `x=1` for a write or `x: 1→2` for a
 * compare-and-set.
 */
function describeEntry(entry: Entry): Pick<LogBox, 'text' | 'term'> {
  const { term } = entry;
  if ('rejoins' in entry) return { text: entry.rejoins, term };
  if ('joins' in entry) return { text: `+${entry.joins}`, term };
  if (entry.members && !('versions' in entry)) return { text: `=${entry.members.join()}`, term };
  if (!('command' in entry)) return { text: 'alarm' in entry ? 'alarm' : 'no-op', term };
  return { text: describeCommand(entry.command), term };
}

export function describeCommand({ type, ...fields }: CommandEntry['command']): string {
  const { key, from, to }: Record<string, unknown> = fields;
  if (type === 'cas' && to !== undefined)
    return `${formatField(key)}: ${formatField(from)}→${formatField(to)}`;
  const values = Object.values(fields).map(formatField);
  return values.join(values.length === 2 ? '=' : ' ') || type;
}

/**
 * Formats one field of a command. A transaction is formatted as its operations, such as `append 1
 * 5, r 1`.
 */
function formatField(field: unknown): string {
  if (typeof field === 'string') return field;
  if (!Array.isArray(field) || !field.every(Array.isArray)) return JSON.stringify(field);
  const operations = field.map((operation) =>
    operation.filter((operand) => operand !== null).map(formatField),
  );
  return operations.map((words) => words.join(' ')).join(', ');
}
