import { Type } from 'maelstate/raft';

/**
 * A diff between two versions of an actor's serialized snapshot. It keeps writes small for large
 * actors.
 */
export const TextChanges = Type.Object({
  /** The actor version that the diff applies to. */
  of: Type.Integer(),
  /** The edits, in ascending order of offset. */
  changes: Type.Array(Type.Tuple([Type.Integer(), Type.Integer(), Type.String()])),
});

export type TextChanges = Type.Static<typeof TextChanges>;

/** One edit: the start offset, the number of characters to remove, and the text to insert. */
export type TextChange = TextChanges['changes'][number];

interface DiffBase {
  version?: number;
  text?: string;
}

/** Returns whether a diff was computed against the stored version of the actor. */
export const isDiffApplicable = ({ of }: TextChanges, before: DiffBase = {}): boolean =>
  before.version === of && before.text !== undefined;

/** Applies a diff to a stored snapshot and returns the new text. */
export function applyTextDiff({ text = '' }: DiffBase, { changes }: TextChanges): string {
  const parts: string[] = [];
  let end = 0;
  for (const [from, deleteCount, added] of changes) {
    parts.push(text.slice(end, from), added);
    end = from + deleteCount;
  }
  // `join` copies the parts. With `+`, V8 would build a rope that retains every earlier version of
  // the text.
  return [...parts, text.slice(end)].join('');
}
