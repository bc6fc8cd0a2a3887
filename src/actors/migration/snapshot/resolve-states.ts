import type { StateValue } from 'xstate';
import { listKeyPaths } from '../../../node/statechart/state-value.ts';
import { toEscapedName } from '../../../node/statechart/paths.ts';
import type { StateOutline } from '../outline/machine-outline.ts';
import {
  type MachineChange,
  MigrationMismatchError,
  type StateKeyPath,
  migrateStatePath,
} from '../versions/machine-change.ts';
import { getStateOutline, isHistoryState, listDescendantPaths } from '../outline/names.ts';

/** An actor's active states, mapped to the next machine version. */
export interface ResolvedActiveStates {
  /** The paths of the active states in the old version. */
  before: readonly StateKeyPath[];
  value: StateValue;
  /** The new path of each active state, by old path. Omits states that `renamed` removes. */
  newPaths: ReadonlyMap<StateKeyPath, StateKeyPath>;
  /** The escaped new names of the states that the actor has already entered. */
  enteredStates: ReadonlySet<string>;
  /** The paths of the states that the actor must enter. */
  enters: string[];
  /** The completed states whose done event has not been raised yet. */
  done: string[];
}

/**
 * Maps an actor's active states to the next version, and adds any new ancestors, regions, and
 * initial states.
 *
 * @param skipAncestorEntry whether new ancestors of the active states count as already entered
 * @throws MigrationMismatchError if an active state has no match
 */
export function resolveActiveStates(
  value: StateValue,
  change: MachineChange,
  skipAncestorEntry = false,
): ResolvedActiveStates {
  const newPaths = new Map<StateKeyPath, StateKeyPath>();
  const paths: StateKeyPath[] = [[], ...listKeyPaths(value)];
  for (const from of paths) {
    const to = migrateStatePath(from, change);
    if (to === undefined) throw createMissingStateError(from, change);
    if (to) newPaths.set(from, to);
  }
  // The states that the actor keeps, and their ancestors in the next version.
  const retained = new Map(
    [...newPaths.values()]
      .flatMap((path) => [...path.map((_, end) => path.slice(0, end)), path])
      .map((path) => [toEscapedName(path), path]),
  );
  const oldPaths = new Map(Array.from(newPaths, ([from, to]) => [toEscapedName(to), from]));
  const enteredStates = new Set((skipAncestorEntry ? retained : oldPaths).keys());
  const enters: string[] = [];

  /** Returns the children of a state that are active after the migration. */
  const getActiveChildren = (state: StateOutline, path: StateKeyPath): [string, StateOutline][] => {
    const inner = getChildStates(state);
    if (state.type === 'parallel') return inner;
    const active = inner.filter(([key]) => retained.has(toEscapedName([...path, key])));
    if (active.length > 1) {
      const names = active.map(([key]) => key).join(' and ');
      throw new MigrationMismatchError(
        change.oldPrefix + path.join('.'),
        `allows states ${names} to be active at the same time`,
      );
    }
    if (active.length === 1 || inner.length === 0) return active;
    const [from] = [...newPaths].find(([, to]) => toEscapedName(to) === toEscapedName(path)) ?? [];
    const unmatchedPath = from && paths.find((oldPath) => isDescendant(oldPath, from));
    if (unmatchedPath) throw createMissingStateError(unmatchedPath, change);
    // This can be a history state, which XState resolves when the actor enters it.
    return Object.entries(state.states ?? {}).filter(([key]) => key === state.initial);
  };

  const buildStateValue = (state: StateOutline, path: StateKeyPath): StateValue => {
    if (!enteredStates.has(toEscapedName(path))) enters.push(path.join('.'));
    const entries = getActiveChildren(state, path).map(([key, inner]): [string, StateValue] => {
      return [key, buildStateValue(inner, [...path, key])];
    });
    const [[key, inner] = ['', {}]] = entries;
    const isLeaf = typeof inner === 'object' && Object.keys(inner).length === 0;
    return state.type !== 'parallel' && entries.length === 1 && isLeaf
      ? key
      : Object.fromEntries(entries);
  };
  const next = buildStateValue(change.next.root, []);
  const done = findUnhandledCompletions(retained, oldPaths, paths, change);
  return { before: paths, value: next, newPaths, enteredStates, enters, done };
}

/** Applies `renamed` to a state that no actor runs in. Without a match, the state keeps its name. */
export function renamePastState(value: StateValue, change: MachineChange): StateValue {
  const keepsName = (path: StateKeyPath) =>
    migrateStatePath(path, change)?.join('.') === path.join('.');
  if (listKeyPaths(value).every(keepsName)) return value;
  try {
    return resolveActiveStates(value, change).value;
  } catch (error) {
    if (error instanceof MigrationMismatchError) return value;
    throw error;
  }
}

/** Returns the possible new names of a missing state: new siblings, or its own key inside one. */
function suggestStates(path: StateKeyPath, change: MachineChange): (string | null)[] {
  const to = migrateStatePath(path.slice(0, -1), change);
  const { states = {} } = getStateOutline(change.old, path.slice(0, -1)) ?? {};
  const parent = (to && getStateOutline(change.next, to)) || {};
  const added = listDescendantPaths(parent).filter(([key = '']) => !Object.hasOwn(states, key));
  const moved = added.filter((keys) => keys.at(-1) === path.at(-1));
  const { type } = getStateOutline(change.old, path) ?? {};
  const rank = ([key = '']: string[]) => Number(parent.states?.[key]?.type !== type);
  const siblings = added.filter((keys) => keys.length === 1).toSorted((a, b) => rank(a) - rank(b));
  const names = [...moved, ...siblings].map(
    (keys) => change.nextPrefix + [...(to ?? []), ...keys].join('.'),
  );
  return parent.type === 'parallel' ? [...names, null] : names;
}

export function createMissingStateError(path: StateKeyPath, change: MachineChange, reason = '') {
  const [{ oldPrefix }, name] = [change, path.join('.')];
  const child = oldPrefix.replace(/^(.*\.)?actors\./, '').slice(0, -1);
  const requirement = child ? `can resume actor "${child}" in state ${name}` : `has state ${name}`;
  const candidates = suggestStates(path, change);
  const error = new MigrationMismatchError(oldPrefix + name, requirement + reason, candidates);
  return Object.assign(error, { isState: !child });
}

/**
 * Returns the states that are complete in the next version but whose completion the old version
 * never handled.
 */
function findUnhandledCompletions(
  retained: ReadonlyMap<string, StateKeyPath>,
  oldPaths: ReadonlyMap<string, StateKeyPath>,
  before: readonly StateKeyPath[],
  { old, next }: MachineChange,
) {
  const [wasActive, isActive] = [new Set(before.map(toEscapedName)), new Set(retained.keys())];
  const hasRunOnDone = (path: StateKeyPath) => {
    const state = getStateOutline(old, path);
    return state?.onDone !== undefined && isComplete(state, path, wasActive);
  };
  return [...retained].flatMap(([name, to]) => {
    const state = getStateOutline(next, to);
    if (!state || !isComplete(state, to, isActive)) return [];
    const from = oldPaths.get(name);
    // A new ancestor can have inherited the `onDone` of any old state, which must not run twice.
    const wasHandled = from ? hasRunOnDone(from) : before.some(hasRunOnDone);
    return to.length === 0 || (state.onDone && !wasHandled) ? [name] : [];
  });
}

/** A state without an active child doesn't count, because XState completes it while entering its children. */
function isComplete(state: StateOutline, path: StateKeyPath, active: ReadonlySet<string>): boolean {
  const children = getChildStates(state);
  const [, activeChild] = children.find(([key]) => active.has(toEscapedName([...path, key]))) ?? [];
  if (!activeChild || state.type !== 'parallel') return activeChild?.type === 'final';
  return children.every(
    ([key, region]) => region.type === 'final' || isComplete(region, [...path, key], active),
  );
}

const getChildStates = ({ states = {} }: StateOutline): [string, StateOutline][] =>
  Object.entries(states).filter(([, state]) => !isHistoryState(state));

const isDescendant = (path: StateKeyPath, other: StateKeyPath) =>
  path.length > other.length && other.every((key, index) => path[index] === key);
