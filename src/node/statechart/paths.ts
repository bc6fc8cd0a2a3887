import type { StateValue } from 'xstate';

/*
 * A state's name is its path of keys, joined by dots: `paying.card`. A key can contain dots too, so
 * only the keys tell where to split a name. In a name, `\.` is a dot that can only belong to a key.
 * The browser client loads this module, so it imports only types from XState.
 */

/** An XState state node, or its stored outline. */
interface StateTree {
  states?: Record<string, StateTree>;
}

/** Returns the name of a path with the dots in its keys escaped. No other path has that name. */
export const toEscapedName = (path: readonly string[]): string =>
  path.map((key) => key.replaceAll(/[.\\]/g, '\\$&')).join('.');

/** Returns the rest of a name that starts with a key, or `undefined` if the name doesn't. */
function removeKey(name: string, key: string): string | undefined {
  for (const spelling of name.includes('\\') ? [key, toEscapedName([key])] : [key]) {
    if (name === spelling) return '';
    if (name.startsWith(`${spelling}.`)) return name.slice(spelling.length + 1) || undefined;
  }
  return undefined;
}

/**
 * Splits a name into the keys of a tree's states. The part of the name that matches no state is
 * split at every dot. If the name fits several states, the most deeply nested state wins.
 */
export function splitStateName(tree: StateTree, name: string): string[] {
  const [best] = listSplits(tree, name).toSorted(
    (a, b) => a.rest.length - b.rest.length || b.keys.length - a.keys.length,
  );
  const { keys, rest } = best as Split;
  return rest === '' && keys.length > 0 ? keys : [...keys, ...rest.split('.')];
}

interface Split {
  keys: string[];
  rest: string;
}

function listSplits({ states = {} }: StateTree, name: string): Split[] {
  const splits = Object.entries(states).flatMap(([key, child]) => {
    const innerName = removeKey(name, key);
    const inner = innerName === undefined ? [] : listSplits(child, innerName);
    return inner.map(({ keys, rest }) => ({ keys: [key, ...keys], rest }));
  });
  return [{ keys: [], rest: name }, ...splits];
}

/**
 * Returns whether a state is active in a state value.
 *
 * @param state a name, or an object that maps keys to names
 */
export function isInState(value: StateValue | undefined, state: unknown): boolean {
  const active = typeof value === 'string' ? { [value]: {} } : (value ?? {});
  if (typeof state !== 'string') {
    if (typeof state !== 'object' || state === null) return false;
    return Object.entries(state).every(
      ([key, children = {}]) => Object.hasOwn(active, key) && isInState(active[key], children),
    );
  }
  return Object.entries(active).some(([key, children]) => {
    const rest = removeKey(state, key);
    return rest === '' || isInState(children, rest);
  });
}

/** Like `isInState`, but as in XState's `matches()`, `error` also matches the leaf `error.network`. */
export const matchesStateOrPrefix = (value: StateValue, state: unknown): boolean =>
  isInState(value, state) || isInState(splitLeaves(value), state);

const splitLeaves = (value: StateValue = {}): StateValue =>
  typeof value === 'string'
    ? value.split('.').reduceRight<StateValue>((inner, key) => ({ [key]: inner }), {})
    : Object.fromEntries(Object.entries(value).map(([key, inner]) => [key, splitLeaves(inner)]));

/** Returns a state value in which every descendant of a state is active. */
export const getAllStates = ({ states = {} }: StateTree): StateValue =>
  Object.fromEntries(Object.entries(states).map(([key, child]) => [key, getAllStates(child)]));

export const definesState = (tree: StateTree, state: unknown): boolean =>
  isInState(getAllStates(tree), state);
