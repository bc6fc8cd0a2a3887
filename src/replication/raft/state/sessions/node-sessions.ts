import type { CommandEntry } from '../log.ts';

/**
 * Tracks the sequence numbers of the applied commands from one node, so that a command that appears
 * in the log twice is applied only once.
 */
export interface NodeSession {
  incarnation: number;
  /** Commands with a lower sequence number have completed or timed out, and are skipped. */
  floor: number;
  /** Sequence numbers of the applied commands at or above `floor`, in ascending order. */
  done: readonly number[];
}

/**
 * Returns a node's session after one of its commands. Returns `undefined` if the command must be
 * skipped, because it was already applied or comes from an earlier incarnation.
 */
export function admitCommand(
  previous: NodeSession | undefined,
  entry: CommandEntry,
): NodeSession | undefined {
  const session = resolveNodeSession(previous, entry);
  if (!session || isApplied(session, entry.seq)) return undefined;
  return markApplied(session, entry.seq);
}

/**
 * Returns the session of the entry's node, with its floor raised to the entry's floor. Returns
 * `undefined` if the entry comes from an earlier incarnation.
 */
function resolveNodeSession(
  session: NodeSession | undefined,
  { incarnation, floor }: CommandEntry,
): NodeSession | undefined {
  if (!session || incarnation > session.incarnation) return { incarnation, floor, done: [] };
  if (incarnation < session.incarnation) return undefined;
  if (floor <= session.floor) return session;
  return advanceFloor({ incarnation, floor, done: session.done.filter((seq) => seq >= floor) });
}

function isApplied({ floor, done }: NodeSession, seq: number): boolean {
  return seq < floor || done.includes(seq);
}

function markApplied(session: NodeSession, seq: number): NodeSession {
  if (seq === session.floor) return advanceFloor({ ...session, floor: seq + 1 });
  const done = [...session.done, seq].toSorted((a, b) => a - b);
  return { ...session, done };
}

/** Advances the floor past all consecutive applied sequence numbers. */
function advanceFloor({ incarnation, floor, done }: NodeSession): NodeSession {
  let count = 0;
  while (done[count] === floor + count) count++;
  return { incarnation, floor: floor + count, done: count > 0 ? done.slice(count) : done };
}
