import { getOwn } from '../../../node/wire/get-own.ts';
import { splitStateName } from '../../../node/statechart/paths.ts';
import { MigrationBlockedError } from '../../system/restore.ts';
import type { MachineOutline } from '../outline/machine-outline.ts';
import { getStateOutline, isHistoryState } from '../outline/names.ts';
import { RenameChain } from './renames.ts';

/** The keys that lead from the root of a machine to a state. */
export type StateKeyPath = readonly string[];

/** Two versions of one machine, and the renames between them. */
export interface MachineChange {
  old: MachineOutline;
  next: MachineOutline;
  /** The prefix of this machine's names in `renamed`, such as `actors.parcel.`. Empty for the root. */
  oldPrefix: string;
  /** The same prefix in the next version. */
  nextPrefix: string;
  renames: RenameChain;
  /** For recursive children, the changes of this machine and of its ancestors, innermost first. */
  ancestry?: readonly MachineChange[];
}

/** Reports a state, child, timer, action, or pending event that has no match in the next version. */
export class MigrationMismatchError extends MigrationBlockedError {
  /** The keys that can map the element in `renamed`. */
  readonly names: readonly string[];
  /** The possible values of that entry, likeliest first. */
  readonly candidates: (string | null)[];
  /** Whether the element is an active state of the root actor. */
  isState = false;
  /** Whether only source code could identify the element. */
  isUnnamed = false;
  /** The actor's other elements that have no match. */
  others: readonly MigrationMismatchError[] = [];

  /** @param requirement completes the sentence "Waiting for a machine version that ..." */
  constructor(names: string | string[], requirement: string, candidates: (string | null)[] = []) {
    super(`Waiting for a machine version that ${requirement}`);
    this.names = [names].flat();
    this.candidates = candidates;
  }
}

/** The result of looking for something in the next version. `null` means that `renamed` removes it. */
export type Outcome<T> = T | MigrationMismatchError | null;

export const isFound = <T>(outcome: Outcome<T> | undefined): outcome is T =>
  !!outcome && !(outcome instanceof MigrationMismatchError);

/** Returns the change from a machine version to itself. */
export function createIdentityChange(outline: MachineOutline): MachineChange {
  const renames = new RenameChain([{ names: {}, to: outline }]);
  return { old: outline, next: outline, oldPrefix: '', nextPrefix: '', renames };
}

/**
 * Returns the path of an old state in the next version. Returns `null` if `renamed` removes the
 * state, and `undefined` if it has no match.
 */
export function migrateStatePath(
  path: StateKeyPath,
  change: MachineChange,
): StateKeyPath | null | undefined {
  const newPath = migrateTargetPath(path, change);
  return newPath && isHistoryState(getStateOutline(change.next, newPath)) ? undefined : newPath;
}

/** Like `migrateStatePath`, but the result can be a history state. */
export function migrateTargetPath(
  path: StateKeyPath,
  { next, oldPrefix, nextPrefix, renames }: MachineChange,
): StateKeyPath | null | undefined {
  if (path.length === 0) return path;
  const name = oldPrefix + path.join('.');
  const newName = renames.follow(name);
  if (newName === null) return null;
  const local = newName.startsWith(nextPrefix) ? newName.slice(nextPrefix.length) : '';
  const newPath = local === path.join('.') ? path : splitStateName(next.root, local);
  return local !== '' && getStateOutline(next, newPath) ? newPath : undefined;
}

/** Returns the new name of an entry in `setup({ actors })`, or `null` if `renamed` removes it. */
export function migrateActorName(src: string, { oldPrefix, nextPrefix, renames }: MachineChange) {
  const [name, prefix] = [renames.follow(`${oldPrefix}actors.${src}`), `${nextPrefix}actors.`];
  return name && (name.startsWith(prefix) ? name.slice(prefix.length) : src);
}

/** Returns the change of an entry in `setup({ actors })`, if it is a machine in both versions. */
export function getChildChange(src: string, change: MachineChange): MachineChange | undefined {
  const name = migrateActorName(src, change);
  const old = getOwn(change.old.actors ?? {}, src);
  const next = name && getOwn(change.next.actors ?? {}, name);
  if (!old || !next) return undefined;
  const oldPrefix = `${change.oldPrefix}actors.${src}.`;
  return { ...change, old, next, oldPrefix, nextPrefix: `${change.nextPrefix}actors.${name}.` };
}

/** Returns the change of the machine at an old config path, unless it is an inline machine. */
export function getChangeAtPath(path: string, root: MachineChange): MachineChange | undefined {
  const [head, ...names] = path.split('.actors.');
  let change = head === 'machine' ? root : undefined;
  for (const name of names) change &&= getChildChange(name, change);
  return change;
}
