import type { AnyStateMachine } from 'xstate';
import { isStateMachine } from '../../node/xstate/internals.ts';
import { memoize } from '../../node/wire/memoize.ts';

/**
 * Maps each function and object in a machine's config and implementations to its path, such as
 * `machine.states.paid.entry`. Persisted actors refer to functions by these paths.
 */
export const indexConfigPaths = memoize((machine: AnyStateMachine): ReadonlyMap<unknown, string> =>
  collect(machine, 'machine', new Map()),
);

/** Returns the function or object at a config path, even if that isn't its first use. */
export function resolveConfigPath(machine: AnyStateMachine, path: string): unknown {
  const find = (value: unknown, rest: string): unknown => {
    if (!isPart(value)) return undefined;
    if (rest === '') return value;
    // A name can contain dots, so several names can match.
    return listProperties(value)
      .filter(([name]) => rest.startsWith(`${name}.`))
      .map(([name, child]) => find(child, rest.slice(name.length + 1)))
      .find(isPart);
  };
  return find({ machine }, `${path}.`);
}

/** Returns whether a value is a function other than a built-in action, such as `assign`. */
export const isCustomAction = (value: unknown): boolean =>
  typeof value === 'function' && !('resolve' in value);

const isPart = (value: unknown): value is object => Object(value) === value;

const listProperties = (value: object) =>
  Object.entries(isStateMachine(value) ? { ...value.config, ...value.implementations } : value);

function collect(value: unknown, path: string, paths: Map<unknown, string>): typeof paths {
  if (!isPart(value) || paths.has(value)) return paths;
  paths.set(value, path);
  for (const [name, child] of listProperties(value)) collect(child, `${path}.${name}`, paths);
  return paths;
}
