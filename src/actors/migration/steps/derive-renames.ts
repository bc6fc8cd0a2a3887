import { type AnyStateMachine, type AnyStateNode, pathToStateValue, type StateValue } from 'xstate';
import { listKeyPaths } from '../../../node/statechart/state-value.ts';
import type { Renamed } from '../../api/machine-module.ts';
import { getStateTags, parseStatePath, stringifyStateValue } from '../../state/states.ts';
import { hasNamedElement, invertRenames, listDescendantPaths } from '../outline/names.ts';
import type { MachineChange } from '../versions/machine-change.ts';

/**
 * Converts the `renamed` state value that a step returned into entries for the `renamed`
 * map.
 *
 * @param next the new state value. States that it omits keep their names. Extra levels at the top
 *   are new ancestors, and extra regions are new regions.
 * @throws Error if the machine has no such state, or if the mapping from old to new states is
 *   ambiguous
 */
export function deriveStateRenames(
  machine: AnyStateMachine,
  before: StateValue,
  next: StateValue,
): Renamed {
  const names: Renamed = {};
  const value = align(before, next, '', '', names);
  if (!getStateTags(machine, value) || !reachesLeafStates(machine.root as AnyStateNode, value)) {
    const stateKeys = Object.keys(machine.root.states).join(', ');
    throw new Error(
      `Cannot rename the state to ${stringifyStateValue(value)} because that is not a full path to a leaf state of the machine. Top-level states: ${stateKeys}.`,
    );
  }
  return names;
}

/** Returns a state value with the names of `next`. The states that `next` omits keep theirs. */
export const renameStates = (before: StateValue, next: StateValue): StateValue =>
  align(before, next, '', '', {});

/**
 * Runs the steps to get a new name for each old state that is missing from the new machine. These
 * names matter even if the actor isn't in such a state, because one of its timers may target it.
 *
 * If several states get the same name, a step probably ignores its `value` argument, so those
 * renames are discarded.
 */
export function collectMissingStateRenames(
  machine: AnyStateMachine,
  { old, next, renames }: MachineChange,
  runSteps: (value: StateValue) => { renamed?: StateValue | undefined },
): Renamed {
  const names: Renamed = {};
  for (const path of listDescendantPaths(old.root)) {
    const newName = renames.follow(path.join('.'));
    if (newName === null || hasNamedElement(next, newName)) continue;
    try {
      const { renamed } = runSteps(pathToStateValue(path));
      if (renamed === undefined) continue;
      const [before, after] = [pathToStateValue(path), parseStatePath(machine, renamed)];
      Object.assign(names, deriveStateRenames(machine, before, after));
    } catch {} // A step may throw for a state that the actor isn't in.
  }
  return invertRenames(invertRenames(names));
}

/**
 * Returns whether a state value reaches a leaf in every compound state. Parallel regions may be
 * omitted.
 */
function reachesLeafStates({ type, states }: AnyStateNode, value: StateValue | undefined): boolean {
  const entries = value === undefined ? [] : getStateEntries(value);
  return (
    (type !== 'compound' || entries.length > 0) &&
    entries.every(([name, inner]) => reachesLeafStates(states[name] as AnyStateNode, inner))
  );
}

/**
 * Matches old states to new states, adds each pair to `renamed`, and returns the new state value.
 */
function align(
  before: StateValue,
  next: StateValue,
  oldPrefix: string,
  newPrefix: string,
  renamed: Renamed,
): StateValue {
  const [old, names] = [getStateEntries(before), getStateEntries(next)];
  const [[top, childValue] = ['', undefined]] = names;
  if (childValue !== undefined && names.length === 1 && getDepth(next) > getDepth(before)) {
    return { [top]: align(before, childValue, oldPrefix, `${newPrefix}${top}.`, renamed) };
  }
  const hasKey = (entries: typeof old, name: string) => entries.some(([key]) => key === name);
  const added = names.filter(([name]) => !hasKey(old, name));
  const missing = old.filter(([name]) => !hasKey(names, name));
  if (added.length > 0 && missing.length > 0 && added.length + missing.length > 2) {
    const text = `Cannot rename ${stringifyStateValue(before)} to ${stringifyStateValue(next)} because the mapping is ambiguous. List every parallel region, and rename only one at a time.`;
    throw new Error(text);
  }
  const pairs = old.map(([name, inner]) => {
    const isMissing = missing.some(([key]) => key === name);
    const [newName, newInner] =
      names.find(([key]) => key === name) ?? ((isMissing && added[0]) || [name]);
    renamed[`${oldPrefix}${name}`] = `${newPrefix}${newName}`;
    const value =
      inner && newInner
        ? align(inner, newInner, `${oldPrefix}${name}.`, `${newPrefix}${newName}.`, renamed)
        : inner;
    return [newName, value] as const;
  });
  const [[onlyKey, inner] = ['', undefined]] = pairs;
  return pairs.length === 1 && inner === undefined
    ? onlyKey
    : Object.fromEntries(pairs.map(([name, value]) => [name, value ?? {}]));
}

const getStateEntries = (value: StateValue): [string, StateValue | undefined][] =>
  typeof value === 'string'
    ? [[value, undefined]]
    : (Object.entries(value) as [string, StateValue][]);

const getDepth = (value: StateValue) =>
  Math.max(0, ...listKeyPaths(value).map((path) => path.length));
