import type { NodeProgram } from '../../../node/api/define-node.ts';

/**
 * Gives a new instance of a module the protocol of the original, whose validators are already
 * compiled. A schema that contains a function isn't shared, because it can use the module's
 * variables and classes.
 */
export function shareProtocol(instance: NodeProgram, { protocol }: NodeProgram): NodeProgram {
  return containsFunction(protocol.specs) ? instance : { ...instance, protocol };
}

/** Includes hidden properties, where TypeBox stores refinements. */
function containsFunction(value: unknown, seen = new Set<unknown>()): boolean {
  if (typeof value !== 'object' || value === null || seen.has(value))
    return typeof value === 'function';
  if (Reflect.get(value, 'check')?.isStateless) return false; // The refinement of `Json`.
  seen.add(value);
  return (
    '~standard' in value ||
    Reflect.ownKeys(value).some((key) => containsFunction(Reflect.get(value, key), seen))
  );
}
