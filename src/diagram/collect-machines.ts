import type { AnyStateMachine } from 'xstate';
import { listMachines } from '../node/statechart/walk.ts';

/**
 * Returns the given machines and all of their descendant machines, keyed by ID. Duplicate IDs get a
 * numeric suffix: `link`, `link-2`.
 */
export function collectMachines(...roots: AnyStateMachine[]): Map<string, AnyStateMachine> {
  const found = new Set(roots.flatMap((root) => listMachines(root)));
  const machinesByName = new Map<string, AnyStateMachine>();
  for (const machine of found)
    machinesByName.set(createUniqueName(machinesByName, machine.id), machine);
  return machinesByName;
}

/** Returns `id`, with a numeric suffix if that name exists. */
export function createUniqueName(existing: ReadonlyMap<string, unknown>, id: string): string {
  let name = id;
  for (let suffix = 2; existing.has(name); suffix++) name = `${id}-${suffix}`;
  return name;
}
