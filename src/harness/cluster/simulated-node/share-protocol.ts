import type { NodeProgram } from '../../../node/api/define-node.ts';
import type { MessageSpecs } from '../../../node/api/protocol.ts';
import { serializeState } from './serialize-state.ts';

/**
 * Gives a new instance of a module the protocol of the original, whose validators are already
 * compiled. A schema that contains a function isn't shared, because it can use the module's
 * variables and classes.
 */
export function shareProtocol(instance: NodeProgram, { protocol }: NodeProgram): NodeProgram {
  const [original, own] = [protocol.specs, instance.protocol.specs];
  // The messages of a shared engine are the same objects in every instance.
  const omitShared = (specs: MessageSpecs) =>
    Object.entries(specs).map(([type, spec]) => [type, original[type] !== own[type] && spec]);
  const canShare =
    !containsFunction(omitShared(original)) &&
    serializeState(omitShared(original)) === serializeState(omitShared(own));
  return canShare ? { ...instance, protocol } : instance;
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
