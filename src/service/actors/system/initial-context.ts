import { type AnyStateMachine, isMachineSnapshot } from 'xstate';
import type { ContextCopier } from '../../../node/xstate/intercept-actors.ts';
import { getBuiltInTag, isIndexed, isObject, isPlainObject } from '../values/properties.ts';

/** A copy of each literal `context`, taken before any actor could change the original. */
const pristineLiterals = new WeakMap<object, unknown>();

/**
 * Returns a function that gives a new actor its own copy of the machine's initial context.
 *
 * In XState, all actors share a literal `context`, and any constants that a context factory
 * returns. A change in place would then be stored with every later actor.
 */
export function createContextCopier({
  config: { context: literal },
}: AnyStateMachine): ContextCopier {
  if (isObject(literal)) {
    if (!pristineLiterals.has(literal)) pristineLiterals.set(literal, copy(literal, new Map()));
    return () => copy(pristineLiterals.get(literal), new Map());
  }
  // The parts of the input keep their identity, because a parent may compare them with its own.
  return (context, input) => copy(context, mapPartsToThemselves(input));
}

function mapPartsToThemselves(input: unknown): Map<unknown, unknown> {
  const parts = new Map<unknown, unknown>([[input, input]]);
  // Map iteration also visits the entries that are added during the loop.
  for (const part of parts.keys())
    for (const member of listMembers(part)) if (isObject(member)) parts.set(member, member);
  return parts;
}

function listMembers(value: unknown): unknown[] {
  if (!isObject(value)) return [];
  if (['Map', 'Set'].includes(getBuiltInTag(value)))
    return [...(value as Map<unknown, unknown>).entries()].flat();
  if (!Array.isArray(value) && !isPlainObject(value)) return [];
  return Object.values(Object.getOwnPropertyDescriptors(value)).map((property) => property.value);
}

/** @param copies the copies made so far, which preserve cycles and shared references */
function copy(value: unknown, copies: Map<unknown, unknown>): unknown {
  if (!isObject(value)) return value;
  if (copies.has(value)) return copies.get(value);
  const result = createShell(value);
  if (!result) return value;
  copies.set(value, result);
  if (result instanceof Set)
    for (const member of value as Set<unknown>) result.add(copy(member, copies));
  if (result instanceof Map)
    for (const [key, member] of value as Map<unknown, unknown>)
      result.set(copy(key, copies), copy(member, copies));
  for (const key of isIndexed(value) ? [] : Reflect.ownKeys(value)) {
    const property = Object.getOwnPropertyDescriptor(value, key) as PropertyDescriptor;
    if ('value' in property) property.value = copy(property.value, copies);
    Object.defineProperty(result, key, property);
  }
  return Object.setPrototypeOf(result, Object.getPrototypeOf(value));
}

/** Returns an object of the same kind without members, or `undefined` if the value can't be copied. */
function createShell(value: object): object | undefined {
  if (Array.isArray(value)) return [];
  if (isPlainObject(value)) {
    // Actor logic is stored as its path in the machine, which is found by identity.
    const isLogic = typeof value['transition'] === 'function';
    return isLogic || isMachineSnapshot(value) ? undefined : {};
  }
  const tag = getBuiltInTag(value);
  if (tag === 'Map') return new Map();
  if (tag === 'Set') return new Set();
  if (tag === 'URL') return new URL((value as URL).href);
  const isBinary = tag === 'ArrayBuffer' || ArrayBuffer.isView(value);
  return tag === 'Date' || isBinary ? structuredClone(value) : undefined;
}
