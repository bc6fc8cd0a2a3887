import { List } from '../../collections/list.ts';
import { VersionedMap } from '../../collections/versioned-map.ts';
import type { ReplicatedService } from '../service.ts';
import { getRestoredCollections } from './state-serialization.ts';
import { getNonJsonKind, hasToJson, TypeSearch } from './value-types.ts';

/*
 * A value is lossy if a snapshot doesn't restore it as it was. Such values cause warnings instead
 * of errors, because the handlers may cope with the restored form. The values in `ValueTypes` count
 * as lossy too, because a peer that ignores `types` loses them.
 */

/** The kinds whose contents JSON can't hold, so that even a custom `restore` can't rebuild them. */
const UNSAVED_KINDS = new Set(['Map', 'Set', 'Promise', 'bigint']);

/**
 * Returns a function that returns the kind of a value, such as `Map`, if the value is lossy. Pass
 * it the values in `state`, or in the output of `save` if the service defines it.
 */
export function createLossCheck(
  { initial, hasCustomSave, hasCustomRestore }: ReplicatedService,
  state: unknown,
): (value: unknown) => string | undefined {
  let restored: Set<unknown> | undefined;
  return (value) => {
    const kind = getNonJsonKind(value);
    if (kind === undefined) return undefined;
    if (hasCustomSave || hasCustomRestore) return UNSAVED_KINDS.has(kind) ? kind : undefined;
    return (restored ??= getRestoredCollections(state, initial)).has(value) ? undefined : kind;
  };
}

/** Visits the whole state, and returns the path of the first lossy value of each kind. */
export function findLossyValues(service: ReplicatedService, state: unknown): Map<string, string> {
  const getLossyKind = createLossCheck(service, state);
  const pathsByKind = new Map<string, string>();
  const path: (string | number)[] = [];
  const visit = (value: unknown, key: string | number): void => {
    path.push(key);
    const kind = getLossyKind(value);
    if (kind !== undefined && !pathsByKind.has(kind)) pathsByKind.set(kind, path.join('.'));
    if (value instanceof VersionedMap || Array.isArray(value)) value.forEach(visit);
    else if (value instanceof List) value.toJSON().forEach(visit);
    else if (hasToJson(value)) visit(value.toJSON(), 'toJSON()');
    else if (typeof value === 'object' && value !== null) {
      for (const name of Object.keys(value)) visit(value[name as never], name);
    }
    path.pop();
  };
  visit(...getSavedForm(service, state));
  return pathsByKind;
}

/**
 * Describes the first lossy value that `ValueTypes` doesn't restore either, as in `Date at state.at`.
 *
 * @param checked An earlier state without such a value. The entries that it shares with `state` are
 *   skipped, so that a large `VersionedMap` or `List` doesn't block the event loop.
 */
export function findLostValue(
  service: ReplicatedService,
  state: unknown,
  checked?: unknown,
): string | undefined {
  const { hasCustomSave, hasCustomRestore } = service;
  const getLossyKind = createLossCheck(service, state);
  const hasTypes = !hasCustomSave && !hasCustomRestore;
  const isRestored = (value: unknown) =>
    hasTypes
      ? Array.isArray(new TypeSearch().describe(value))
      : hasCustomRestore && hasToJson(value);
  const path: (string | number)[] = [];
  let kind: string | undefined;
  const isLost: ChildTest = (key, before, value) => {
    kind = getLossyKind(value);
    const isFound = kind ? !isRestored(value) : hasChild(value, before, isLost);
    if (isFound) path.unshift(key);
    return isFound;
  };
  const [root, name] = getSavedForm(service, state);
  return isLost(name, hasCustomSave ? undefined : checked, root)
    ? `${kind} at ${path.join('.')}`
    : undefined;
}

type ChildTest = (key: string | number, before: unknown, value: unknown) => boolean;

/** Tests the values that are serialized inside a value, except a collection's unchanged entries. */
function hasChild(value: unknown, before: unknown, test: ChildTest): boolean {
  if (typeof value !== 'object' || value === null) return false;
  if (value instanceof VersionedMap) {
    for (const change of value.differences(
      before instanceof VersionedMap ? before : VersionedMap.of(),
    ))
      if (test(...change)) return true;
    return false;
  }
  if (value instanceof List) {
    const start = before instanceof List ? value.sharedWith(before) : 0;
    return value.slice(start).some((item, index) => test(start + index, undefined, item));
  }
  if (Array.isArray(value)) return value.some((item, index) => test(index, undefined, item));
  if (hasToJson(value)) return test('toJSON()', undefined, value.toJSON());
  return Object.keys(value).some((key) => test(key, before?.[key as never], value[key as never]));
}

function getSavedForm(service: ReplicatedService, state: unknown): [value: unknown, name: string] {
  // A promise comes from an async `migrate` or alarm, and `save` would hide it.
  if (!service.hasCustomSave || state instanceof Promise) return [state, 'state'];
  return [trySave(service, state), 'save(state)'];
}

/** A warning must not stop the node. `save` may reject a state that is never stored, such as `initial`. */
function trySave(service: ReplicatedService, state: unknown): unknown {
  try {
    return service.save(state);
  } catch {
    return undefined;
  }
}

/** Returns the kind of the first nested value that isn't JSON, such as `Date`. */
export function findNonJsonKind(value: unknown): string | undefined {
  const kind = getNonJsonKind(value);
  if (kind !== undefined) return kind;
  if (typeof value !== 'object' || value === null) return undefined;
  for (const child of Object.values(value)) {
    const childKind = findNonJsonKind(child);
    if (childKind) return childKind;
  }
  return undefined;
}
