import { hasLowerNumber } from '../../migration/versions/version-number.ts';
import type { Definition } from '../../store/deliveries.ts';

/*
 * During a rolling deployment with shards, two definitions of a machine run concurrently. A definition
 * can be written to understand the events of earlier ones, but not of later ones. Each delivery
 * therefore names the definition that sent it, and waits while its receiver runs an earlier one.
 */

/** The definitions of a machine, as the host of one shard sees them. */
export interface Definitions {
  /** The definition that this process runs. */
  readonly own: Definition;
  /** Resolves to `true` only if no process has recently run this definition or a later one. */
  isRolledBack(definition: Definition): Promise<boolean>;
}

/** Version numbers decide if they differ, because a rollback can deploy code that was edited or rebuilt. */
export function isLater(a: Definition, b: Definition): boolean {
  if (hasLowerNumber(a.version, b.version)) return false;
  return hasLowerNumber(b.version, a.version) || a.deployedAt > b.deployedAt;
}
