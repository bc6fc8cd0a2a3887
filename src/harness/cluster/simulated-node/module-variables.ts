import type { NodeProgram } from '../../../node/api/define-node.ts';
import { isStateMachine } from '../../../node/xstate/internals.ts';
import { ReachableState } from './reachable-state.ts';

/**
 * Watches the variables that the functions of a machine can reach outside its context. Call this
 * before the machine runs.
 *
 * @returns A function that returns the name of a variable that has changed since.
 */
export function watchModuleVariables({ machine, getCode }: NodeProgram): () => string | undefined {
  const code = getCode?.();
  // Otherwise, the user's functions can't be told from a library's, which have caches.
  if (!code || code.isMinified) return () => undefined;
  const root = { root: 'machine', variable: 'machine', value: machine };
  const state = new ReachableState([root], code, listUserContents);
  return () => state.findChange()?.variable;
}

/** Omits the state of libraries, but not the user's functions that they hold. */
function listUserContents(value: object, isUsers: (target: Function) => boolean) {
  if (isStateMachine(value)) return listFunctions(value, isUsers);
  if (typeof value === 'function') return isUsers(value) ? undefined : [];
  const { constructor } = Object(Object.getPrototypeOf(value));
  const isData = ['Object', 'Array', 'Map', 'Set', 'Date'].includes(constructor?.name ?? 'Object');
  // The exports of a library are getters, some of which load code.
  const hasGetters = Object.keys(value).some(
    (key) => Object.getOwnPropertyDescriptor(value, key)!.get,
  );
  return (isData && !hasGetters) || (!isData && isUsers(constructor)) ? undefined : [];
}

const functionsByMachine = new WeakMap<object, Function[]>();

/** Finds the user's functions in a machine and its children, also within built-in actions. */
function listFunctions(machine: NodeProgram['machine'], isUsers: (target: Function) => boolean) {
  const known = functionsByMachine.get(machine);
  if (known) return known;
  const parts = new Set<object>([machine]);
  for (const part of parts) {
    if ('~standard' in part) continue;
    const contents = isStateMachine(part)
      ? [part.config, part.implementations]
      : Object.values(Object.getOwnPropertyDescriptors(part)).map(({ value }) => value);
    for (const content of contents) if (Object(content) === content) parts.add(content);
  }
  const functions = [...parts].filter(
    (part): part is Function => typeof part === 'function' && isUsers(part),
  );
  functionsByMachine.set(machine, functions);
  return functions;
}
