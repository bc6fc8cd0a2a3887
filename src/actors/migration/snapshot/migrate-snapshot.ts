import { getOwn } from '../../../node/wire/get-own.ts';
import { splitStateName } from '../../../node/statechart/paths.ts';
import { getLeafStatePaths, listKeyPaths } from '../../../node/statechart/state-value.ts';
import { isStateMachine } from '../../../node/xstate/internals.ts';
import type { StoredSystem, Timer } from '../../state/persisted-actor.ts';
import type { PendingStateEntry } from '../../system/enter-states.ts';
import type { PersistedActorSnapshot } from '../../state/system-actor.ts';
import {
  getChildChange,
  isFound,
  type MachineChange,
  migrateActorName,
  MigrationMismatchError,
  type Outcome,
} from '../versions/machine-change.ts';
import { getMachineOutline, RECURSIVE } from '../outline/machine-outline.ts';
import { getLogicName } from '../steps/running-work.ts';
import { migrateHistoryValue } from './migrate-history-value.ts';
import {
  getOutlineStateId,
  getStateOutline,
  listDescendantPaths,
  resolveName,
} from '../outline/names.ts';
import { type ElementMatch, matchStateElements } from './match-elements.ts';
import { migrateDelayedEvents } from './pending-events.ts';
import { renamePastState, resolveActiveStates } from './resolve-states.ts';

/** The result of migrating an actor and its children to the next machine version. */
export interface MigratedSystem {
  /** The migrated snapshot, with the timers and interrupted actions of all its actors. */
  all: StoredSystem;
  /** The states that each actor must still enter, by `sessionId`. */
  entering: Map<string, PendingStateEntry>;
  /** The names of the new states that the actor enters. */
  enters: string[];
  /**
   * The names of new invocations and timers that won't start, because the actor has already entered
   * their state.
   */
  skips: string[];
  /** The matches of the actor's running timers and children. */
  matches: ElementMatch[];
  /** The names of the running invocations whose `input` function may have been edited, by `sessionId`. */
  editedInputs: Map<string, string>;
  /** A delayed event that the next version would no longer handle. */
  unhandled?: MigrationMismatchError | undefined;
}

export function createUnchangedSystem(all: StoredSystem): MigratedSystem {
  return { all, entering: new Map(), enters: [], skips: [], matches: [], editedInputs: new Map() };
}

type Child = NonNullable<PersistedActorSnapshot['children']>[string];

/**
 * The outcomes for the timers and invocations of an actor's active states, by their old XState IDs.
 * An outcome is a match, `null` if the element is removed, or an error that blocks the actor. An ID
 * is absent if no active state defines it, as with a spawned child.
 */
type ElementOutcomes = ReadonlyMap<string, Outcome<ElementMatch>>;

/**
 * Maps the states, history values, timers, and children of an actor to the next machine version,
 * recursively.
 *
 * @param machineName the name that references use for this machine
 * @param skipAncestorEntry whether new ancestors of the active states count as already entered
 * @throws MigrationMismatchError if part of the actor has no match in the next version
 */
export function migrateSnapshot(
  before: StoredSystem,
  root: MachineChange,
  machineName: string,
  skipAncestorEntry = false,
): MigratedSystem {
  return new SnapshotMigrator(before, skipAncestorEntry).migrate(root, machineName);
}

/** Walks one tree of actors, once, and collects the fields of its `MigratedSystem`. */
class SnapshotMigrator {
  /** Its `all` is the stored system. */
  readonly #result: MigratedSystem;
  readonly #skipAncestorEntry: boolean;
  /** The change of each active machine actor, by `sessionId`. */
  readonly #changes = new Map<string, MachineChange>();
  /** The matches and mismatches so far. Mismatches are collected so that one error reports them all. */
  readonly #outcomes: Outcome<ElementMatch>[];
  /** The timers of all actors. The timers of the visited actors have their new IDs. */
  #timers: readonly Timer[];

  constructor(before: StoredSystem, skipAncestorEntry: boolean) {
    this.#result = createUnchangedSystem(before);
    this.#skipAncestorEntry = skipAncestorEntry;
    this.#timers = before.timers;
    // Deserialization has already replaced each interrupted action with its outcome.
    this.#outcomes = before.tasks.flatMap(({ exec }) =>
      exec instanceof MigrationMismatchError ? exec : [],
    );
  }

  migrate(rootChange: MachineChange, name: string): MigratedSystem {
    const { all, skips } = this.#result;
    const snapshot = this.#migrateActor(all.snapshot, rootChange);
    throwIfUnmatched(this.#outcomes, skips);
    const root = snapshot.sessionId;
    const { timers, unhandled } = migrateDelayedEvents(this.#timers, root, name, this.#changes);
    // The outcome in `exec` is `null` if `renamed` removes the action.
    const tasks = all.tasks.filter(({ exec }) => exec !== null);
    const matches = this.#outcomes.filter(isFound);
    return { ...this.#result, all: { ...all, snapshot, tasks, timers }, matches, unhandled };
  }

  #migrateActor(snapshot: PersistedActorSnapshot, change: MachineChange): PersistedActorSnapshot {
    const { sessionId, status, historyValue, children } = snapshot;
    if (status !== 'active') return migrateEndedActor(snapshot, change);
    this.#changes.set(sessionId, change);
    const activeStates = resolveActiveStates(snapshot.value, change, this.#skipAncestorEntry);
    const { enters, enteredStates, done, value, newPaths } = activeStates;
    this.#result.enters.push(...enters.map((path) => change.nextPrefix + path));
    const hasNewAlways = [...newPaths].some(([from, to]) => {
      const old = getStateOutline(change.old, from)?.always;
      const next = getStateOutline(change.next, to)?.always;
      return next !== undefined && JSON.stringify(old) !== JSON.stringify(next);
    });
    if (enters.length > 0 || done.length > 0 || hasNewAlways)
      this.#result.entering.set(sessionId, { enteredStates, done });
    const outcomesById = new Map(
      activeStates.before.flatMap((from) => matchStateElements(from, change, this.#result.skips)),
    );
    this.#migrateTimers(sessionId, outcomesById, change);
    return {
      ...snapshot,
      value,
      ...(historyValue && { historyValue: migrateHistoryValue(historyValue, change) }),
      ...(children && { children: this.#migrateChildren(children, outcomesById, change) }),
    };
  }

  /** Gives the `after` timers of one actor their new IDs, and removes the timers without a match. */
  #migrateTimers(sessionId: string, outcomesById: ElementOutcomes, change: MachineChange): void {
    this.#timers = this.#timers.flatMap((timer) => {
      const { source = this.#result.all.snapshot.sessionId, id } = timer;
      if (source !== sessionId) return timer;
      const match = outcomesById.has(id) ? outcomesById.get(id) : migrateUnlistedTimer(id, change);
      if (match === undefined) return timer;
      this.#outcomes.push(match);
      return isFound(match) ? { ...timer, id: match.id } : [];
    });
  }

  #migrateChildren(
    children: Record<string, Child>,
    outcomesById: ElementOutcomes,
    change: MachineChange,
  ): Record<string, Child> {
    const migrated = new Map<string, Child>();
    for (const [id, child] of Object.entries(children)) {
      const { sessionId, status } = child.snapshot;
      const outcome = outcomesById.has(id)
        ? outcomesById.get(id)
        : matchSpawnedChild(id, child, change);
      if (status === 'active') this.#outcomes.push(outcome ?? null);
      if (!isFound(outcome)) continue;
      const match = linkToParent(child, outcome, change);
      if (match.mayHaveNewInput && status === 'active' && !match.isMachine)
        this.#result.editedInputs.set(sessionId, getLogicName(match.src) ?? match.id);
      const wasMachine = child.snapshot.value !== undefined;
      if (status === 'active' && wasMachine !== match.isMachine) {
        const name = typeof child.src === 'string' ? child.src : id;
        const requirement = `can resume actor "${name}", which changed between a machine and other actor logic`;
        throw new MigrationMismatchError(`${change.oldPrefix}actors.${name}`, requirement);
      }
      const snapshot = match.change
        ? this.#migrateActor(child.snapshot, match.change)
        : child.snapshot;
      const next = { ...child, src: match.src, snapshot };
      if (migrated.has(match.id)) {
        // A sibling has the same ID, so this child is stored under its session ID.
        migrated.set(sessionId, { ...next, snapshot: { ...snapshot, id: match.id } });
      } else {
        migrated.set(match.id, next);
      }
    }
    return Object.fromEntries(migrated);
  }
}

/** Links a child's change to its parent's. A recursive child has no outline, so it gets its ancestor's change. */
function linkToParent({ src }: Child, match: ElementMatch, parent: MachineChange): ElementMatch {
  const { ancestry = [parent] } = parent;
  const hadNoOutline = typeof src === 'string' && parent.old.actors?.[src] === null;
  const level = hadNoOutline ? parent.next[RECURSIVE]?.get(match.src) : undefined;
  const own = level === undefined ? match.change : ancestry[level];
  if (!own) return match;
  const chain = level === undefined ? [own, ...ancestry] : ancestry.slice(level);
  return { ...match, isMachine: true, change: { ...own, ancestry: chain } };
}

/**
 * Throws the first mismatch, with the other mismatches attached.
 *
 * @param addedNames the names of the new timers and invocations in all active states
 */
function throwIfUnmatched(
  outcomes: readonly Outcome<ElementMatch>[],
  addedNames: readonly string[],
): void {
  const problems = outcomes.filter((outcome) => outcome instanceof MigrationMismatchError);
  for (const { names, candidates } of problems) {
    const key = /(after|invoke)\.[^.]+$/.exec(names[0] ?? '')?.[0];
    const suggestsRemoval = candidates[0] === null;
    if (!key || !suggestsRemoval) continue;
    // If another active state has a new element with this key, the element probably moved there.
    const moved = addedNames.filter((name) => name.endsWith(key) && !candidates.includes(name));
    candidates.unshift(...moved);
  }
  const [first, ...others] = problems;
  if (first) throw Object.assign(first, { others });
}

/** Applies `renamed` to an ended actor, which never blocks. Omits its children that have no match. */
function migrateEndedActor(
  snapshot: PersistedActorSnapshot,
  change: MachineChange | undefined,
): PersistedActorSnapshot {
  const { value, children } = snapshot;
  if (!change || value === undefined) return snapshot;
  const states = [[], ...listKeyPaths(value)];
  const outcomesById = new Map(states.flatMap((from) => matchStateElements(from, change, [])));
  const found = Object.entries(children ?? {}).flatMap(([id, child]): [string, Child][] => {
    const match = [outcomesById.get(id), matchSpawnedChild(id, child, change)].find(isFound);
    if (!match) return [];
    const migrated = migrateEndedActor(child.snapshot, linkToParent(child, match, change).change);
    return [[id, { ...child, src: match.src, snapshot: migrated }]];
  });
  return {
    ...snapshot,
    value: renamePastState(value, change),
    ...(children && { children: Object.fromEntries(found) }),
  };
}

/**
 * Migrates an `after` timer that no active state lists. Either the actor was stored before outlines
 * existed, or XState entered a state twice through a history state, so that a timer outlived it.
 * Returns `null` if `renamed` removes the timer, and `undefined` if it isn't an `after` timer.
 */
function migrateUnlistedTimer(
  id: string,
  change: MachineChange,
): Outcome<ElementMatch> | undefined {
  const [, delay, state] = /^xstate\.after\.([^.]*)\.(.*)$/.exec(id) ?? [];
  if (delay === undefined || state === undefined) return undefined;
  const { old, next, oldPrefix, nextPrefix, renames } = change;
  const path = state.startsWith(`${old.id}.`) ? state.slice(old.id.length + 1) : state;
  const name = `${oldPrefix}${path}.after.${delay}`;
  const newName = renames.mentions(name) ? renames.follow(name) : undefined;
  if (newName === null) return null;
  const { element, path: newPath = [] } =
    resolveName(next, newName?.slice(nextPrefix.length) ?? '') ?? {};
  if (element) return { id: `xstate.after.${element.name}.${getOutlineStateId(next, newPath)}` };
  // Without an entry in `renamed`, look for the timer in every state of the old version.
  const outcomes = listDescendantPaths(old.root).flatMap((from) =>
    matchStateElements(from, change, []),
  );
  const match = new Map(outcomes).get(id);
  if (match === null || isFound(match)) return match;
  return new MigrationMismatchError(name, `can resume the "after ${delay}" timer in state ${path}`);
}

/**
 * Finds a spawned child in the next version. Its `src` is a registered name, or the outcome that
 * deserialization found for inline logic: the new logic, `null`, or an error.
 */
function matchSpawnedChild(
  id: string,
  { src, snapshot }: Child,
  change: MachineChange,
): Outcome<ElementMatch> {
  const { old, next, oldPrefix, nextPrefix } = change;
  if (src === null || src instanceof MigrationMismatchError) return src;
  if (isStateMachine(src)) {
    // The earlier version of a machine that was spawned inline isn't stored, so its events are unknown.
    const outline = getMachineOutline(src);
    // The child shares its parent's prefix in `renamed`. If the child still has an entry's old name,
    // the entry must be meant for the parent, unless the child's own state has gained the entry's target.
    const formerLeaves = getLeafStatePaths(snapshot.value)
      .filter((path) => {
        const state = getStateOutline(outline, splitStateName(outline.root, path));
        return !state || state.states;
      })
      .map((path) => oldPrefix + path);
    const renames = change.renames.without(outline, [oldPrefix, nextPrefix], formerLeaves);
    const child = { ...change, old: { ...outline, events: undefined }, next: outline, renames };
    return { id, src, isMachine: true, change: child };
  }
  if (src && typeof src !== 'string') return { id, src, isMachine: false };
  const name = typeof src === 'string' ? migrateActorName(src, change) : undefined;
  if (name === null) return null;
  const logic = name === undefined ? undefined : getOwn(next.actors ?? {}, name);
  const childChange = getChildChange(`${src}`, change);
  if (logic !== undefined) return { id, src: name, isMachine: logic !== null, change: childChange };
  const added = Object.keys(next.actors ?? {}).filter(
    (key) => !Object.hasOwn(old.actors ?? {}, key),
  );
  const candidates = [...added.map((key) => `${nextPrefix}actors.${key}`), ...(src ? [null] : [])];
  const requirement = `can resume actor "${src ?? id}"`;
  return new MigrationMismatchError(`${oldPrefix}actors.${src ?? id}`, requirement, candidates);
}
