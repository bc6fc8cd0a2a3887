import type { AnyStateMachine, AnyStateNode, StateValue } from 'xstate';

/*
 * Matches the state names in requests. A name is a path such as `paying.card`, but a state's own key can contain dots
 * too, so only the keys tell where to split it. Browsers load this module, so it imports only types from XState.
 */

/**
 * Returns whether a state is active in a state value.
 *
 * @param state a name, or an object that maps keys to names. In a name, `\.` is a dot that can only belong to a key.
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
    const matches = (spelling: string) =>
      state === spelling ||
      (state.startsWith(`${spelling}.`) && isInState(children, state.slice(spelling.length + 1)));
    if (matches(key)) return true;
    const escaped = state.includes('\\') ? key.replaceAll(/[.\\]/g, '\\$&') : key;
    return escaped !== key && matches(escaped);
  });
}

/** Returns a state value in which every descendant of a state is active. */
export const getAllStates = ({ states }: AnyStateNode): StateValue =>
  Object.fromEntries(Object.entries(states).map(([key, child]) => [key, getAllStates(child)]));

export const definesState = (machine: AnyStateMachine, state: unknown): boolean =>
  isInState(getAllStates(machine.root), state);
