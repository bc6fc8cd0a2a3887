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

/**
 * Maps the states recorded by each history state to the next machine version.
 *
 * @throws MigrationMismatchError if a recorded state has no match, or if a shallow history became
 *   deep and needs more detail
 */
export function migrateHistoryValue(before: object, change: MachineChange): HistoryValue {
  const { old, next, oldPrefix } = change;
  const paths = new Map(
    listDescendantPaths(old.root).map((path) => [getOutlineStateId(old, path), path]),
  );
  const migratedValue: HistoryValue = {};
  for (const [id, states] of Object.entries(before as HistoryValue)) {
    const historyPath = paths.get(id);
    if (!historyPath || !hasHistory(next.root)) continue;
    const parent = historyPath.slice(0, -1);
    const newParentPath = migrateStatePath(parent, change);
    const name = oldPrefix + historyPath.join('.');
    if (newParentPath === undefined)
      throw createMissingStateError(parent, change, ', for which the actor has recorded history');
    const wasDeep = getStateOutline(old, historyPath)?.type === 'deep';
    const moved = findMovedHistory(historyPath, paths.get(states[0]?.id ?? '') ?? [], change);
    const targets = newParentPath ? listHistoryStates(next, newParentPath) : [];
    for (const targetPath of moved ? [...targets, moved] : targets) {
      const type = getStateOutline(next, targetPath)?.type;
      const target = getOutlineStateId(next, targetPath);
      const isRecorded = Object.hasOwn(migratedValue, target);
      if (isRecorded && targetPath === moved) continue;
      const isSameDepth = (type === 'deep') === wasDeep;
      if (isRecorded && !isSameDepth) continue; // A history state of the same depth takes precedence.
      const newPaths = states.flatMap((state) => {
        const path = paths.get(state.id);
        const newPath = path && migrateStatePath(path, change);
        if (newPath === null) return [];
        if (!newPath) {
          const reason = ', which the actor can return to through a history state';
          throw createMissingStateError(path ?? [state.id], change, reason);
        }
        if (type === 'deep' && !wasDeep && getStateOutline(next, newPath)?.states) {
          throw new MigrationMismatchError(
            name,
            `doesn't need deep history for ${historyPath.join('.')}, which recorded ${newPath.join('.')} but not its child states`,
          );
        }
        return [type === 'shallow' ? newPath.slice(0, targetPath.length) : newPath];
      });
      const ids = new Set(newPaths.map((path) => getOutlineStateId(next, path)));
      if (ids.size > 0) migratedValue[target] = Array.from(ids, (stateId) => ({ id: stateId }));
    }
  }
  return migratedValue;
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
