import {
  type MachineChange,
  MigrationMismatchError,
  migrateStatePath,
  migrateTargetPath,
  type StateKeyPath,
} from '../versions/machine-change.ts';
import type { MachineOutline, StateOutline } from '../outline/machine-outline.ts';
import {
  getOutlineStateId,
  getStateOutline,
  isHistoryState,
  listDescendantPaths,
} from '../outline/names.ts';
import { createMissingStateError } from './resolve-states.ts';

/** XState's persisted `historyValue`: the recorded states, by the ID of their history state. */
type HistoryValue = Record<string, { id: string }[]>;

/** A history state of the old version, and the states that it recorded. */
interface RecordedHistory {
  path: StateKeyPath;
  isDeep: boolean;
  states: { id: string; path: StateKeyPath | undefined }[];
}

/**
 * Maps the states recorded by each history state to the next machine version.
 *
 * @throws MigrationMismatchError if a recorded state has no match, or if a shallow history became
 *   deep and needs more detail
 */
export function migrateHistoryValue(before: object, change: MachineChange): HistoryValue {
  const { old, next } = change;
  if (!hasHistory(next.root)) return {};
  const paths = new Map(
    listDescendantPaths(old.root).map((path) => [getOutlineStateId(old, path), path]),
  );
  const migratedValue: HistoryValue = {};
  for (const [id, states] of Object.entries(before as HistoryValue)) {
    const path = paths.get(id);
    if (!path) continue;
    const history = {
      path,
      isDeep: getStateOutline(old, path)?.type === 'deep',
      states: states.map((state) => ({ id: state.id, path: paths.get(state.id) })),
    };
    for (const target of listTargets(history, change)) {
      const targetId = getOutlineStateId(next, target.path);
      if (Object.hasOwn(migratedValue, targetId) && !target.takesPrecedence) continue;
      const ids = mapRecordedStates(history, target.path, change);
      if (ids.length > 0) migratedValue[targetId] = ids.map((stateId) => ({ id: stateId }));
    }
  }
  return migratedValue;
}

/**
 * Lists the history states of the next version that get a history's states. A history state of the
 * same parent and depth takes precedence over states that another history has provided.
 */
function listTargets({ path, isDeep, states }: RecordedHistory, change: MachineChange) {
  const parent = path.slice(0, -1);
  const newParent = migrateStatePath(parent, change);
  if (newParent === undefined)
    throw createMissingStateError(parent, change, ', for which the actor has recorded history');
  const targets = (newParent ? listHistoryStates(change.next, newParent) : []).map((target) => ({
    path: target,
    takesPrecedence: (getStateOutline(change.next, target)?.type === 'deep') === isDeep,
  }));
  const moved = findMovedHistory(path, states[0]?.path ?? [], change);
  return moved ? [...targets, { path: moved, takesPrecedence: false }] : targets;
}

/** Returns the IDs that the history state `target` records in place of a history's states. */
function mapRecordedStates(
  history: RecordedHistory,
  target: StateKeyPath,
  change: MachineChange,
): string[] {
  const { next, oldPrefix } = change;
  const type = getStateOutline(next, target)?.type;
  const ids = history.states.flatMap(({ id, path }) => {
    const newPath = path && migrateStatePath(path, change);
    if (newPath === null) return [];
    if (!newPath) {
      const reason = ', which the actor can return to through a history state';
      throw createMissingStateError(path ?? [id], change, reason);
    }
    if (type === 'deep' && !history.isDeep && getStateOutline(next, newPath)?.states) {
      const name = history.path.join('.');
      throw new MigrationMismatchError(
        oldPrefix + name,
        `doesn't need deep history for ${name}, which recorded ${newPath.join('.')} but not its child states`,
      );
    }
    return getOutlineStateId(next, type === 'shallow' ? newPath.slice(0, target.length) : newPath);
  });
  return [...new Set(ids)];
}

/** Finds a history state by `renamed`, or else as a new state next to the state that it recorded. */
function findMovedHistory(
  history: StateKeyPath,
  recorded: StateKeyPath,
  change: MachineChange,
): StateKeyPath | undefined {
  let path = migrateTargetPath(history, change);
  if (path === undefined) {
    const sibling = migrateStatePath(recorded.slice(0, history.length), change);
    if (!sibling?.length) return undefined;
    path = [...sibling.slice(0, -1), ...history.slice(-1)];
    if (getStateOutline(change.old, path)) return undefined;
  }
  return path && isHistoryState(getStateOutline(change.next, path)) ? path : undefined;
}

const listHistoryStates = (machine: MachineOutline, parent: StateKeyPath): StateKeyPath[] =>
  Object.entries(getStateOutline(machine, parent)?.states ?? {})
    .filter(([, state]) => isHistoryState(state))
    .map(([key]) => [...parent, key]);

const hasHistory = (state: StateOutline): boolean =>
  isHistoryState(state) || Object.values(state.states ?? {}).some(hasHistory);
