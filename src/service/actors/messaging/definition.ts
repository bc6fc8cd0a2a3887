import { hash } from 'node:crypto';
import type { AnyStateMachine } from 'xstate';
import { getBehaviorDigest } from '../history/behavior-digest.ts';
import { hasLowerNumber } from '../migration/lineage.ts';
import { collectSourceCode, getMachineOutline } from '../migration/machine-outline.ts';
import type { Definition } from '../store/deliveries.ts';

/*
 * During a rolling deployment with shards, two definitions of a machine run at once. A definition
 * can be written to understand the events of earlier ones, but not of later ones. Each delivery
 * therefore names the definition that sent it, and waits while its receiver runs an earlier one.
 */

/** What the host of a shard knows about the definitions of its machine. */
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

/**
 * Returns a digest of the code that can determine the events that actors exchange. It omits `migrate`
 * and `renamed`, so that adding them for a rollback does not make an old definition look new.
 *
 * @param machines the root machine and all child machines
 */
export function getDefinitionDigest(machines: Iterable<AnyStateMachine>): string {
  const parts = Array.from(machines, (machine) => [
    machine.version,
    getMachineOutline(machine),
    getBehaviorDigest(machine),
    collectSourceCode(machine.implementations.actors),
  ]);
  return hash('sha256', JSON.stringify(parts), 'base64url');
}
