import { splitStateName } from '../../../node/statechart/paths.ts';
import { InvalidExportError } from '../../../node/wire/usage-error.ts';
import type { Renamed } from '../../api/machine-module.ts';
import type { Charts } from '../../store/charts.ts';
import type { MachineOutline, StateOutline } from '../outline/machine-outline.ts';
import {
  applyRenames,
  filterEntries,
  hasNamedElement,
  hasStableName,
  invertRenames,
  subtract,
} from '../outline/names.ts';
import { findEntryScope, type ParsedVersion } from './entry-scopes.ts';
import { findMergeEntries, findState } from './merged-states.ts';
import { findFreedNames, RETAKEN, UNCONFIRMED } from './reused-names.ts';
import { resolveZeroIndexKeys } from './zero-index-keys.ts';
import { getOwn } from '../../../node/wire/get-own.ts';

/*
 * An idle actor can skip deployments, so its names are translated one version at a time. For
 * example, version 2 is rolled back, and versions 3 and 4 follow:
 *
 *   1 ─┬─ 2 { packing: 'picking' }
 *      └─ 3 { packing: 'boxing' } ── 4 { packing: 'boxing', boxing: 'wrapping' }
 *
 * The chain from version 2 to version 4 has three steps, so `follow('picking')` is `wrapping`:
 *
 *   2 to 1   { picking: 'packing' }   Going up the tree inverts a version's entries.
 *   1 to 3   { packing: 'boxing' }
 *   3 to 4   { boxing: 'wrapping' }   A step has only the entries that are new in its version.
 *
 * An entry for a timer or invocation can also be late, which means that it describes a version
 * before the previous one. See `entry-scopes.ts`.
 */

/** The renames between two adjacent machine versions, in either direction. */
interface RenameStep {
  names: Renamed;
  /** The inverted entries that `names` omits. See `merged-states.ts`. */
  merges?: Renamed;
  /** The machine version that the renames lead to. */
  to: MachineOutline;
  from?: ParsedVersion | undefined;
  /** See `findEntryScope`. */
  scopes?: ReadonlyMap<string, ParsedVersion[] | undefined>;
}

/** A sequence of rename maps that translates names from one machine version to another. */
export class RenameChain {
  readonly steps: readonly RenameStep[];

  constructor(steps: readonly RenameStep[]) {
    this.steps = steps;
  }

  /**
   * Builds the chain between two registered versions. Versions form a tree because of rollbacks, so
   * the chain undoes renames up to the common ancestor and then applies renames down to `to`.
   * Version 0 is the root and stands for actors stored before versions were registered.
   */
  static between({ all }: Charts, from: number, to: number): RenameChain {
    const versions = parseVersions(all);
    const getLineage = (version?: ParsedVersion): ParsedVersion[] =>
      version ? [version, ...getLineage(version.previous)] : [];
    const [start = [], end = []] = [from, to].map((number) => getLineage(versions.get(number)));
    const up = start.filter((version) => !end.includes(version));
    const down = end.filter((version) => !start.includes(version)).toReversed();
    for (const version of [...up, ...down]) {
      const endpoint = (up.includes(version) ? end : start).slice(0, 1);
      const olds = [...endpoint, ...getLineage(version.previous)].map(({ outline }) => outline);
      version.added = resolveZeroIndexKeys(version, olds);
    }
    const getScope = (name: string, version: ParsedVersion) =>
      findEntryScope(name, version, [...versions.values()]);
    const route = [...up.map(({ previous }) => previous), ...down];
    const steps: RenameStep[] = up.map((version) => {
      return { names: {}, from: version, to: version.previous?.outline ?? { id: '', root: {} } };
    });
    for (const version of down) {
      const { added, previous, outline } = version;
      const scopes = new Map(Object.keys(added).map((name) => [name, getScope(name, version)]));
      steps.push({ names: { ...added }, from: previous, to: outline, scopes });
    }
    for (const [index, version] of up.entries()) {
      for (const [name, old] of Object.entries(invertRenames(version.added))) {
        // Undo a late entry in the step that returns to a version that it describes.
        const scope: unknown[] = getScope(old as string, version) ?? route;
        const step = steps.find((_, at) => at >= index && scope.includes(route[at]));
        if (step) step.names[name] = getOwn(step.names, name) ?? old;
      }
    }
    separateMerges(steps.slice(0, up.length));
    for (const [index, { pending }] of [...[...up, ...down].entries()].toReversed())
      addPendingEntries(index < up.length ? invertPending(pending) : pending, steps.slice(index));
    return new RenameChain(separateRetakenNames(steps, up, down));
  }

  /** Whether the chain passes through a marker. See `marker-version.ts`. */
  get hasMarker(): boolean {
    return this.steps.some(({ from }) => from?.isMarker);
  }

  /** Returns a new chain with one more step at the end. */
  with(names: Renamed): RenameChain {
    const { to } = this.steps.at(-1) as RenameStep;
    return new RenameChain([...this.steps, { names, to }]);
  }

  /** Returns a new chain that also undoes merges, so that it leads to the states that they removed. */
  withMerges(): RenameChain {
    return new RenameChain(
      this.steps.map((step) => ({ ...step, names: { ...step.names, ...step.merges } })),
    );
  }

  /**
   * Returns a new chain without the entries for names that a machine has under one of the prefixes.
   *
   * @param formerLeaves an actor's stored leaf states that the machine no longer has as leaves. An
   *   entry such as `busy: 'busy.packing'` stays if it maps one of them to a state of the machine.
   */
  without(
    machine: MachineOutline,
    prefixes: readonly string[],
    formerLeaves: readonly string[],
  ): RenameChain {
    const hasName = (name: string) =>
      prefixes.some(
        (prefix) => name.startsWith(prefix) && hasNamedElement(machine, name.slice(prefix.length)),
      );
    let leaves: (string | null)[] = formerLeaves.filter((leaf) => hasName(this.follow(leaf) ?? ''));
    const nestsLeaf = (name: string, to: string | null) =>
      to?.startsWith(`${name}.`) && leaves.some((leaf) => `${leaf}.`.startsWith(`${name}.`));
    const steps = this.steps.map((step) => {
      const names = filterEntries(step.names, (name, to) => !hasName(name) || nestsLeaf(name, to));
      leaves = leaves.map((leaf) => followStep(step, leaf));
      return { ...step, names };
    });
    return new RenameChain(steps);
  }

  /** Returns whether any step has an entry for a name, even if it maps the name to itself. */
  mentions(name: string): boolean {
    return this.steps.some(({ names }) => getOwn(names, name) !== undefined);
  }

  /** Returns the new name of an element, or `null` if `renamed` removes it. */
  follow(name: string): string | null {
    return this.steps.reduce<string | null>((current, step) => followStep(step, current), name);
  }

  /**
   * Finds the first entry for a timer or invocation. Its result is a name in `outline`, and `rest`
   * leads on from there. If `isLate`, the entry describes other versions than those in this chain.
   *
   * @param state the dotted name of the element's state
   * @param keys the element's names within that state, such as `after.1000`
   */
  findEntry(state: string, keys: readonly string[]) {
    const { steps } = this;
    const entries = steps.flatMap((step, index) => {
      const getNames = (path: string | null) => keys.map((key) => (path ? `${path}.${key}` : key));
      const current = new RenameChain(steps.slice(0, index)).follow(state);
      // A key can also use the state's next name, unless that makes it the name of a new element.
      const next = getNames(followStep(step, current)).filter(
        (key) => !hasNamedElement(step.to, key),
      );
      const key = [...getNames(current), ...getNames(state), ...next].find((name) =>
        Object.hasOwn(step.names, name),
      );
      if (key === undefined) return [];
      const isDescribed = ({ from }: RenameStep) =>
        step.scopes?.get(key)?.some((version) => version === from) ?? true;
      return { step, index, key, start: steps.slice(0, index + 1).findLastIndex(isDescribed) };
    });
    const first = entries.find(({ start }) => start !== -1);
    // A later entry that describes the same version is a correction.
    const entry = entries.findLast(({ start }) => !first || (start >= 0 && start <= first.index));
    if (!entry) return undefined;
    let { index } = entry;
    let name = followStep(entry.step, entry.key);
    // A later step can confirm the name.
    for (const step of steps.slice(index + 1))
      if (name?.includes(UNCONFIRMED)) [name, index] = [followStep(step, name), index + 1];
    const rest = new RenameChain(steps.slice(index + 1));
    return { name, outline: (steps[index] as RenameStep).to, rest, isLate: !first };
  }
}

/** Blocks the unconfirmed names of the first step, unless both of their meanings lead to one element. */
function addPendingEntries(pending: Renamed, steps: readonly RenameStep[]): void {
  const { names } = steps[0] as RenameStep;
  const [chain, rest] = [new RenameChain(steps), new RenameChain(steps.slice(1))];
  const isOpen = (name: string, to: string | null) =>
    !Object.hasOwn(names, name) && chain.follow(name) !== rest.follow(`${to}`.slice(0, -1));
  Object.assign(names, filterEntries(pending, isOpen));
}

function invertPending(pending: Renamed): Renamed {
  const entries = Object.entries(pending) as [string, string][];
  return Object.fromEntries([
    ...entries.map(([name]) => [name, name + RETAKEN]),
    ...entries.map(([name, to]) => [to.slice(0, -1), name + UNCONFIRMED]),
  ]);
}

/** Moves the entries that would undo a merge from `names` to `merges`, in the steps of a rollback. */
function separateMerges([step, ...rest]: readonly RenameStep[]): void {
  if (!step?.from) return;
  separateMerges(rest);
  const { to: destination } = rest.at(-1) ?? step;
  step.merges = findMergeEntries(step.names, step.from, (state) =>
    hasNamedElement(destination, new RenameChain(rest).follow(state) ?? ''),
  );
  for (const name of Object.keys(step.merges)) delete step.names[name];
}

/**
 * After `{ picking: 'boxing' }`, a new state named `picking` is not the `picking` of the version
 * before. A step ahead of the entry's rollback gives it a name that no version has. It gets its name
 * back in a version that repeats the entry, or maps the name to itself.
 */
function separateRetakenNames(steps: RenameStep[], up: ParsedVersion[], down: ParsedVersion[]) {
  const undone = steps.slice(0, up.length);
  return steps.flatMap((step, index) => {
    const version = up[index];
    if (!version) return step;
    const rollback = new RenameChain(undone.slice(index));
    const names: Renamed = {};
    for (const [name, next] of findFreedNames(version.added)) {
      // A late entry frees no name in its own version.
      const scope = findEntryScope(name, version, [version.previous ?? version]);
      const has = scope?.length ? hasStableName : findState;
      const isUsed = up.slice(0, index + 1).some(({ outline }) => has(outline, name));
      const collides = hasStableName((undone.at(-1) as RenameStep).to, rollback.follow(name) ?? '');
      if (!isUsed || !collides || Object.hasOwn(step.names, name)) continue;
      names[name] = name + RETAKEN;
      for (const [at, later] of down.entries()) {
        if (later.added[name] === name || findFreedNames(later.added).get(name) === next)
          (steps[up.length + at] as RenameStep).names[name + RETAKEN] = name;
      }
    }
    return Object.keys(names).length > 0 ? [{ names, to: version.outline }, step] : step;
  });
}

function parseVersions(all: Charts['all']): Map<number, ParsedVersion> {
  const versions = new Map<number, ParsedVersion>();
  // A version has a higher number than its predecessor, and numeric keys are in ascending order.
  for (const [key, { chart, renamed: text, after }] of Object.entries(all)) {
    const [number, previous, renamed] = [+key, versions.get(after), JSON.parse(text || '{}')];
    const pending = filterEntries(renamed, (_, to) => to?.endsWith(UNCONFIRMED));
    const added = subtract(subtract(renamed, pending), previous?.renamed ?? {});
    // A marker has already applied these entries. See `marker-version.ts`.
    for (const name of Object.keys(added)) {
      if (!previous?.isMarker || !Object.hasOwn(previous.renamed, name)) continue;
      delete added[name];
      if (previous.added[name] === name) delete previous.added[name];
    }
    const version = { number, previous, outline: JSON.parse(chart), renamed, added, pending };
    versions.set(number, { ...version, isMarker: isMarker(text) });
    // If only the entries are new, those for unconfirmed names must spare the actors that started since.
    for (let copy = previous; copy && all[copy.number]?.chart === chart; copy = copy.previous) {
      for (const [name, to] of Object.entries(added)) {
        if (!Object.hasOwn(copy.pending, name)) continue;
        copy.added[name] = to;
        delete added[name];
        (previous as ParsedVersion).skipsEntries = true;
      }
    }
  }
  return versions;
}

/** One map can hold the renames of several versions, so this follows it until the name exists. */
function followStep({ names, to }: RenameStep, name: string | null): string | null {
  const seen = new Set<string>();
  while (name !== null && !seen.has(name) && (seen.size === 0 || !hasNamedElement(to, name))) {
    seen.add(name);
    name = applyRenames(names, name);
    // An entry such as `busy: 'busy.packing'` applies to its own result, so a name may never repeat.
    if (seen.size > Object.keys(names).length) break;
  }
  return name;
}

/**
 * Validates a module's `renamed` export.
 *
 * @param sites the machine's actions and actor logic, which an entry can name by config path
 * @throws InvalidExportError if an entry is malformed or maps to a name that the machine doesn't have
 */
export function validateRenamed(
  machine: MachineOutline,
  renamed: Renamed,
  sites: { path: string }[],
): void {
  for (const [name, next] of Object.entries(renamed)) {
    if (next === null || sites.some(({ path }) => path === next)) continue;
    if (typeof next !== 'string' || next === '') {
      throw new InvalidExportError(
        `Invalid value "${String(next)}" for "${name}" in renamed. Use the new name, or null if it was removed.`,
      );
    }
    // The new name may have been renamed again in a later version.
    if (hasNamedElement(machine, next) || applyRenames(renamed, next) !== next) continue;
    if (next.startsWith('events.') || machine.events?.includes(next)) {
      const types = machine.events?.map((type) => `events.${type}`).join(', ');
      throw new InvalidExportError(
        `Unknown name "${next}" for "${name}" in renamed. Event types need the prefix "events." on both sides. Valid event names: ${types}.`,
      );
    }
    throw new InvalidExportError(
      `Unknown name "${next}" for "${name}" in renamed. Use the full path from the root of the machine, such as active.picking.`,
    );
  }
}

/**
 * Returns a copy of an outline in which the states have their names from before `renamed` was
 * applied.
 */
export function withPreviousNames(machine: MachineOutline, renamed: Renamed): MachineOutline {
  const names = invertRenames(renamed);
  const root: StateOutline = { ...machine.root, states: {} };
  const add = ({ states = {} }: StateOutline, prefix: string): void => {
    for (const [key, state] of Object.entries(states)) {
      const path = `${prefix}${key}`;
      const keys = splitStateName(machine.root, applyRenames(names, path) ?? path);
      let parent = root;
      for (const ancestorKey of keys.slice(0, -1)) {
        const siblings = (parent.states ??= {});
        parent = siblings[ancestorKey] = getOwn(siblings, ancestorKey) ?? {};
      }
      const name = keys.at(-1) as string;
      const { states: children, ...fields } = state;
      (parent.states ??= {})[name] = { ...fields, ...(children && { states: {} }) };
      add(state, `${path}.`);
    }
  };
  add(machine.root, '');
  return { ...machine, root };
}

/** Returns whether the `renamed` text belongs to a marker. See `marker-version.ts`. */
export const isMarker = (renamed: string) => renamed.endsWith(' ');
