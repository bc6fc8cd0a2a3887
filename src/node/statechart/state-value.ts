// An XState state value: a state key, or an object that maps keys to nested state values.
type StateValue = string | { [key: string]: StateValue | undefined };

/** Returns the paths of all active states, including the root's empty path. */
export const getActivePaths = (value: unknown): Set<string> =>
  new Set(['', ...listStatePaths(value)]);

/** Returns the keys that lead to each state in a state value, with parents before their children. */
export function listKeyPaths(value: unknown, parent: readonly string[] = []): string[][] {
  const parts = typeof value === 'string' ? { [value]: undefined } : (value ?? {});
  return Object.entries(parts).flatMap(([key, inner]) => {
    const keys = [...parent, key];
    return [keys, ...listKeyPaths(inner, keys)];
  });
}

/** Returns the paths of all states in a state value, with parents before their children. */
export const listStatePaths = (value: unknown): string[] =>
  listKeyPaths(value).map((keys) => keys.join('.'));

const listLeaves = (value: unknown) =>
  listKeyPaths(value).filter((keys, index, all) => (all[index + 1]?.length ?? 0) <= keys.length);

/** Returns the paths of the active leaf states. */
export const getLeafStatePaths = (value: unknown): string[] =>
  listLeaves(value).map((keys) => keys.join('.'));

/**
 * Formats a state value on one line, such as `running.gossiping` or `active(sender.idle,
 * receiver.idle)`.
 */
export function formatStateValue(value: unknown): string {
  if (typeof value === 'string') return value;
  if (typeof value !== 'object' || value === null) return '';
  const parts = Object.entries(value).map(([key, inner]) => {
    const text = formatStateValue(inner);
    return text === '' ? key : text.startsWith('(') ? key + text : `${key}.${text}`;
  });
  if (parts.length === 0) return '';
  return parts.length === 1 ? (parts[0] as string) : `(${parts.join(', ')})`;
}

/** Returns the keys of the active leaf states. */
export function getLeafStateKeys(value: unknown): string[] {
  return listLeaves(value).flatMap((keys) => keys.slice(-1));
}

/** A change of the active state within one region. */
interface StateChange {
  /** The path of the parent state; empty for the root. */
  region: string;
  /** The previous state, or an empty string if there was none. */
  was: string;
  /** The new state. */
  is: string;
}

/** Compares two state values and returns the changes, one for each region that differs. */
export function diffStateValues(before: unknown, after: unknown, region = ''): StateChange[] {
  const [previous, current] = [before as StateValue | undefined, after as StateValue | undefined];
  const areBothNested = typeof previous === 'object' && typeof current === 'object';
  if (areBothNested && Object.keys(current).every((key) => Object.hasOwn(previous, key))) {
    return Object.keys(current).flatMap((key) =>
      diffStateValues(previous[key], current[key], region === '' ? key : `${region}.${key}`),
    );
  }
  const [was, is] = [formatStateValue(previous), formatStateValue(current)];
  return was === is ? [] : [{ region, was, is }];
}
