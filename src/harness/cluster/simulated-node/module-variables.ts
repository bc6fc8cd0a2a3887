import type { NodeProgram } from '../../../node/api/define-node.ts';
import { isStateMachine } from '../../../node/xstate/internals.ts';
import { getOrAdd } from '../../utils/get-or-add.ts';
import { type Part, ReachableState } from './reachable-state.ts';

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

/** Reading a closure is slow, so only the first copy of a module shows which ones lead to an object. */
const usefulRootsByProgram = new WeakMap<NodeProgram, Set<string>>();

/** Lists the objects that a copy of a module has before its node runs, in the same order for each copy. */
export function listModuleObjects(program: NodeProgram, { machine, view }: NodeProgram): object[] {
  const code = program.getCode?.();
  const definition = isStateMachine(machine) ? listDefinitionParts(machine).slice(1) : [];
  const roots = [...definition, view?.node].map((value, index) => ({
    root: String(index),
    variable: '',
    value,
  }));
  const findObjects = (from: Part[]) =>
    new ReachableState(from, code, listUserContents).parts.filter(
      ({ value }) => typeof value === 'object' && value !== null,
    );
  // Without the code, the user's functions can't be told from a library's.
  const functions = code ? roots.filter(({ value }) => typeof value === 'function') : [];
  const useful = getOrAdd(
    usefulRootsByProgram,
    program,
    () => new Set(findObjects(functions).map(({ root }) => root)),
  );
  const reached = findObjects(functions.filter(({ root }) => useful.has(root)));
  return [
    ...definition.filter((part) => typeof part === 'object'),
    ...reached.map(({ value }) => value as object),
  ];
}

/** Omits the state of libraries, but not the user's functions that they hold. */
function listUserContents(value: object, isUsers: (target: Function) => boolean) {
  if (isStateMachine(value)) return listFunctions(value, isUsers);
  if (typeof value === 'function') return isUsers(value) ? undefined : [];
  if (ArrayBuffer.isView(value))
    return [Buffer.from(value.buffer, value.byteOffset, value.byteLength).toString('latin1')];
  const { constructor } = Object(Object.getPrototypeOf(value));
  const isData = ['Object', 'Array', 'Map', 'Set', 'Date'].includes(constructor?.name ?? 'Object');
  if (!isData) return isUsers(constructor) ? undefined : [];
  // The exports of a library are getters, some of which load code.
  const properties = Object.keys(value).map(
    (key) => [key, Object.getOwnPropertyDescriptor(value, key)!] as const,
  );
  if (!properties.some(([, { get }]) => get)) return undefined;
  return [properties.length, ...properties.flatMap(([key, property]) => [key, property.value])];
}

const functionsByMachine = new WeakMap<object, Function[]>();

/** Finds the user's functions in a machine and its children, also within built-in actions. */
function listFunctions(machine: NodeProgram['machine'], isUsers: (target: Function) => boolean) {
  const known = functionsByMachine.get(machine);
  if (known) return known;
  const functions = listDefinitionParts(machine).filter(
    (part): part is Function => typeof part === 'function' && isUsers(part),
  );
  functionsByMachine.set(machine, functions);
  return functions;
}

function listDefinitionParts(machine: NodeProgram['machine']): object[] {
  const parts = new Set<object>([machine]);
  for (const part of parts) {
    if ('~standard' in part) continue;
    const contents = isStateMachine(part)
      ? [part.config, part.implementations]
      : Object.values(Object.getOwnPropertyDescriptors(part)).map(({ value }) => value);
    for (const content of contents) if (Object(content) === content) parts.add(content);
  }
  return [...parts];
}
