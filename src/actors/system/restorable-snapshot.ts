import { type AnyStateMachine, pathToStateValue } from 'xstate';
import { isInState } from '../../node/statechart/paths.ts';
import { listStates } from '../../node/statechart/walk.ts';
import { isStateMachine } from '../../node/xstate/internals.ts';
import { getStateTags } from '../state/states.ts';
import type { PersistedActorSnapshot, PersistedChild } from '../state/system-actor.ts';
import { memoize } from '../../node/wire/memoize.ts';

/**
 * Returns the copy of a snapshot that XState restores with the current machine version.
 * `restoreActorRefs` then puts back the contexts, history values, and states that the copy omits.
 */
export function toRestorableSnapshot(
  root: PersistedActorSnapshot,
  machine: AnyStateMachine,
): PersistedActorSnapshot {
  const wantedSystemIds = new Map<PersistedChild, string>();

  const copyActor = (
    snapshot: PersistedActorSnapshot,
    logic: unknown,
    isRunning: boolean,
  ): PersistedActorSnapshot => {
    if (snapshot.value === undefined && (isRunning || !isStateMachine(logic))) return snapshot;
    const children = Object.entries(snapshot.children ?? {}).flatMap(([id, child]) => {
      const childLogic = findChildLogic(logic, child.src);
      if (!isRunning && !childLogic) return [];
      const isActive = child.snapshot.status === 'active';
      // A running actor may have taken the `systemId` of an ended child or of its descendant.
      const isRegistered = isActive && (isRunning || snapshot === root);
      const invocation = isRegistered ? findInvocation(logic, snapshot, id, child) : undefined;
      const copy = {
        ...child,
        systemId: isRegistered ? child.systemId : undefined,
        ...(invocation?.onSnapshot && { syncSnapshot: true }),
        snapshot: copyActor(child.snapshot, childLogic, isRunning && isActive),
      };
      const systemId = invocation?.systemId ?? copy.systemId;
      if (systemId) wantedSystemIds.set(copy, systemId);
      return [[id, copy] as const];
    });
    const hasLostState =
      !isRunning && isStateMachine(logic) && !getStateTags(logic, snapshot.value);
    return {
      ...snapshot,
      value: hasLostState ? {} : snapshot.value,
      context: {}, // XState would search it for actor refs.
      historyValue: {},
      children: Object.fromEntries(children),
    };
  };

  const restorable = copyActor(root, machine, root.status === 'active');
  assignSystemIds(wantedSystemIds);
  return restorable;
}

/** Gives children the `systemId` of the current version. In a conflict, the stored holder keeps it. */
function assignSystemIds(wanted: ReadonlyMap<PersistedChild, string>): void {
  const hasConflict = new Set(wanted.values()).size < wanted.size;
  const taken = new Set(hasConflict ? Array.from(wanted.keys(), ({ systemId }) => systemId) : []);
  for (const [child, systemId] of wanted) {
    if (!taken.has(systemId)) child.systemId = systemId;
    taken.add(systemId);
  }
}

function findChildLogic(parent: unknown, src: unknown): unknown {
  if (typeof src !== 'string') return src;
  if (!isStateMachine(parent)) return undefined;
  const logic = listInvocations(parent).find((invocation) => invocation.src === src)?.logic ?? src;
  return typeof logic === 'string' ? parent.implementations.actors[logic] : logic;
}

/** Returns the invocation of an active state that runs a child, or `undefined` for a spawned child. */
function findInvocation(
  parent: unknown,
  { value }: PersistedActorSnapshot,
  id: string,
  { src }: PersistedChild,
) {
  if (!isStateMachine(parent)) return undefined;
  return listInvocations(parent).find(
    (invocation) =>
      invocation.id === id && invocation.src === src && isInState(value, invocation.state),
  );
}

const listInvocations = memoize((machine: AnyStateMachine) =>
  listStates(machine.root).flatMap(({ invoke, config, path }) =>
    invoke.map((invocation, index) => ({
      ...invocation,
      state: pathToStateValue(path),
      // XState replaces an inline `src` with a generated name.
      logic: [config.invoke].flat()[index]?.src as unknown,
    })),
  ),
);
