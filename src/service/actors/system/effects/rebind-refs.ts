import { isObject, isPlainObject } from '../../values/properties.ts';
import { inheritOrigin } from './data-isolation.ts';
import { isActor } from '../../values/is-actor.ts';

/** How deep in an event's plain objects and arrays an actor ref is found. */
const MAX_DEPTH = 8;

/**
 * Replaces the actor refs in a side effect's event with the refs of the system that receives it.
 * The side effect's own refs may belong to a system that was discarded since it started.
 *
 * Returns the event itself if no ref needs replacing.
 */
export function rebindActorRefs<T extends object>(
  event: T,
  findActor: (sessionId: string) => object | undefined,
): T {
  const results = new Map<object, unknown>();
  const rebind = (value: unknown, depth: number): unknown => {
    if (!isObject(value) || depth > MAX_DEPTH) return value;
    if (isActor(value)) return findActor(value.sessionId) ?? value;
    if (!Array.isArray(value) && !isPlainObject(value)) return value;
    if (results.has(value)) return results.get(value);
    results.set(value, value);
    let copy: object | undefined;
    for (const key of Object.keys(value)) {
      const member: unknown = Object.getOwnPropertyDescriptor(value, key)?.value;
      const rebound = isObject(member) ? rebind(member, depth + 1) : undefined;
      if (rebound === undefined || rebound === member) continue;
      copy ??= Array.isArray(value) ? value.slice() : { ...value };
      Reflect.set(copy, key, rebound);
    }
    if (!copy) return value;
    results.set(value, copy);
    inheritOrigin(value, copy);
    return copy;
  };
  try {
    return rebind(event, 0) as T;
  } catch {
    return event; // A proxy threw. Serialization reports its path.
  }
}
