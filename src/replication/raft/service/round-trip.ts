import type { ReplicatedService } from '../service.ts';
import { estimateJsonLength } from '../state/estimate-json-length.ts';
import { getStateShape } from './state-serialization.ts';
import { getNonJsonKind, hasToJson } from './value-types.ts';

/** A longer state isn't checked, because copying it could outlast an election timeout. */
const MAX_CHECKED_LENGTH = 1_000_000;

/** Returns whether a custom `save` or `restore` throws, or fails to reproduce a small state. */
export function failsRoundTrip(service: ReplicatedService, state: unknown): boolean {
  if (!service.hasCustomSave && !service.hasCustomRestore) return false;
  try {
    const saved = service.save(state);
    if (estimateJsonLength(saved) > MAX_CHECKED_LENGTH) return false;
    const json = JSON.parse(JSON.stringify(saved));
    return !isRestored(state, service.restore(json, getStateShape(service.initial)));
  } catch {
    return true;
  }
}

/** Compares classes and contents at every depth. `restored` may have additional properties. */
function isRestored(original: unknown, restored: unknown): boolean {
  if (original === restored) return true;
  if (!isObject(original) || !isObject(restored)) return false;
  if (getNonJsonKind(original) !== getNonJsonKind(restored)) return false;
  const contents = getContents(restored);
  return Object.entries(getContents(original)).every(([key, value]) =>
    isRestored(value, Reflect.get(contents, key)),
  );
}

const isObject = (value: unknown): value is object => typeof value === 'object' && value !== null;

/** Exposes the contents of values such as maps and dates as properties. */
function getContents(value: object): object {
  if (Symbol.iterator in value) return [...(value as Iterable<unknown>)];
  return hasToJson(value) ? [value.toJSON()] : value;
}
