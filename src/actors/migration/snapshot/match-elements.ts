import {
  type StateElement,
  HAS_INPUT,
  type MachineOutline,
  REINDENTED,
} from '../outline/machine-outline.ts';
import {
  getElementAliases,
  getElements,
  getOutlineStateId,
  resolveName,
} from '../outline/names.ts';
import {
  type ElementKind,
  isCopy,
  isRepurposedTimer,
  pairElements,
  startsToRepeat,
  suggestPair,
} from '../outline/pair-elements.ts';
import { formatTargetLabel, parseTargetLabel } from '../outline/stored-labels.ts';
import {
  isFound,
  type MachineChange,
  MigrationMismatchError,
  migrateActorName,
  migrateStatePath,
  migrateTargetPath,
  type Outcome,
  type StateKeyPath,
} from '../versions/machine-change.ts';
import { UNCONFIRMED } from '../versions/reused-names.ts';

/** The identity that a child actor or a timer has in the next machine version. */
export interface ElementMatch {
  id: string;
  /** For a child actor, its XState `src`. */
  src?: unknown;
  /** For a child machine, its old and new versions. */
  change?: MachineChange | undefined;
  isMachine?: boolean;
  /** If its inline code was edited and only its position identifies it, its old and new names. */
  byPosition?: string | undefined;
  /** Whether `renamed` has an entry for its name that describes an earlier version. */
  hasLateEntry?: boolean;
  /** Whether an invocation takes an input and was edited. One digest covers all of its inline code. */
  mayHaveNewInput?: boolean;
}

/** An invocation or a timer. `keys` and `fullName` are for `renamed`, and `id` and `logic` are XState's. */
interface Element extends StateElement {
  keys: string[];
  fullName: string;
  description: string;
  id: string;
  logic: string;
  child: MachineOutline | null | undefined;
  childName: string;
}

type Successor = Element & Pick<ElementMatch, 'byPosition' | 'hasLateEntry'>;
/** The outcome for each old element of a list, and the new elements that continue none. */
type ListMatch = { outcomes: [Element, Outcome<Successor>][]; added: Element[] };

/**
 * Matches the invocations and timers of one state to the next machine version, by their old XState IDs.
 *
 * @param skips receives the names of new elements, which don't start for an actor in the state
 */
export function matchStateElements(from: StateKeyPath, change: MachineChange, skips: string[]) {
  const lists = [matchList('invoke', from, change), matchList('after', from, change)];
  skips.push(...lists.flatMap(({ added }) => added.map(({ fullName }) => fullName)));
  return lists
    .flatMap(({ outcomes }) => outcomes)
    .map(([old, next]): [string, Outcome<ElementMatch>] => {
      return [old.id, isFound(next) ? createMatch(old, next, change) : next];
    });
}

/** Matches the invocations or the timers of a state by `renamed`, and then by the two outlines. */
function matchList(
  kind: ElementKind,
  from: StateKeyPath,
  change: MachineChange,
  cache = new Map<string, ListMatch>(),
): ListMatch {
  const { oldPrefix, nextPrefix, renames } = change;
  const state = (oldPrefix + from.join('.')).replace(/\.$/, '');
  const cacheKey = `${renames.steps.length} ${state}`;
  if (cache.has(cacheKey)) return cache.get(cacheKey) as ListMatch;
  const to = migrateStatePath(from, change);
  const news = to ? listElements(kind, change.next, nextPrefix, to) : [];
  const olds = listElements(kind, change.old, oldPrefix, from).map((old) =>
    rename(old, news, change),
  );
  if (to === null) return { outcomes: olds.map((old) => [old, null]), added: [] };
  const found = new Map<Element, Outcome<Successor>>();
  const late = new Map<Element, Outcome<Successor>>();
  const unconfirmed = new Set<Element>();
  const isFree = ({ fullName }: Element) =>
    [...found.values()].every((next) => (next as Successor | null)?.fullName !== fullName);

  for (const old of olds) {
    const entry = renames.findEntry(state, old.keys);
    if (entry?.name === null) (entry.isLate ? late : found).set(old, null);
    if (entry?.name?.includes(UNCONFIRMED)) unconfirmed.add(old);
    const target = entry?.name && resolveName(entry.outline, entry.name);
    if (!target || !target.element) continue;
    // Later versions can have changed the element that the entry names.
    const later = { ...change, old: target.machine, oldPrefix: target.prefix, renames: entry.rest };
    const index = getElements(target.machine, target.path, kind).indexOf(target.element);
    const [, next] = matchList(kind, target.path, later, cache).outcomes[index] ?? [];
    if (next !== undefined) (entry.isLate ? late : found).set(old, next);
  }

  // Entries can single out an unchanged element, but they don't identify an edited one.
  const unmapped = olds.filter((old) => !found.has(old));
  const remaining = [...pairElements(kind, unmapped, news.filter(isFree))];
  const unchanged = remaining.filter(([old, { next }]) => isCopy(old, next));
  for (const [old, { next, isByPosition }] of [...unchanged, ...pairElements(kind, olds, news)]) {
    if (found.has(old) || unconfirmed.has(old) || !isFree(next)) continue;
    const repeats = startsToRepeat(old, next) && !late.has(old);
    if (kind === 'after' && renames.hasMarker && isRepurposedTimer(old, next) && !repeats) continue;
    const byPosition = isByPosition ? `'${old.fullName}': '${next.fullName}'` : undefined;
    found.set(old, { ...next, byPosition, hasLateEntry: late.has(old) });
  }
  for (const [old, next] of late) if (!found.has(old)) found.set(old, next);

  const [lost, added] = [olds.filter((old) => !found.has(old)), news.filter(isFree)];
  for (const old of lost) {
    const names = old.keys.map((key) => oldPrefix + [...from, key].join('.'));
    const ranked = suggestPair(old, lost, added);
    // Mapping a reminder to an expiry would make the actor expire early, so suggest removing it first.
    if (kind === 'after' && ranked[0] && isRepurposedTimer(old, ranked[0]))
      ranked.unshift(undefined);
    const candidates = ranked.map((next) => next?.fullName ?? null);
    const error = new MigrationMismatchError(names, `can resume ${old.description}`, candidates);
    found.set(old, Object.assign(error, { isUnnamed: !old.name && !old.src }));
  }
  const result: ListMatch = { outcomes: olds.map((old) => [old, found.get(old) ?? null]), added };
  cache.set(cacheKey, result);
  return result;
}

/** Returns the invocations or the timers of a state, with their names in `renamed` and in XState. */
export function listElements(
  kind: ElementKind,
  machine: MachineOutline,
  prefix: string,
  path: StateKeyPath,
): Element[] {
  const stateId = getOutlineStateId(machine, path);
  const inState = path.length === 0 ? '' : ` in state ${path.join('.')}`;
  return getElements(machine, path, kind).map((element, index, siblings) => {
    const { name, src, does } = element;
    const keys = getElementAliases(element, siblings).map((alias) => `${kind}.${alias}`);
    const fullName = prefix + [...path, keys[0]].join('.');
    const targets = does.flatMap((label) => parseTargetLabel(label).target ?? []).join(' and ');
    const timer = `the "after ${name}" timer${inState}${targets && `, which targets ${targets}`}`;
    return {
      ...element,
      keys,
      fullName,
      description: kind === 'after' ? timer : `actor "${src ?? name ?? index}"${inState}`,
      id: kind === 'after' ? `xstate.after.${name}.${stateId}` : (name ?? `${index}.${stateId}`),
      logic: src ?? `xstate.invoke.${index}.${stateId}`,
      child: src === undefined ? element.machine : machine.actors?.[src],
      childName: src === undefined ? fullName : `${prefix}actors.${src}`,
    };
  });
}

/** Returns a copy of an element with its source and targets renamed for the next version. */
function rename(old: Element, news: readonly Element[], change: MachineChange): Element {
  const labels = old.does.map((label) => {
    const { trigger, target } = parseTargetLabel(label);
    if (!target) return label;
    const getLabel = (renames: MachineChange['renames']) => {
      const newPath = migrateTargetPath(target.split('.'), { ...change, renames });
      return formatTargetLabel(trigger, newPath?.join('.') ?? target);
    };
    const newLabel = getLabel(change.renames);
    if (news.some(({ does }) => does.includes(newLabel))) return newLabel;
    // After the rollback of a merge, the target can be either of the two states.
    return getLabel(change.renames.withMerges());
  });
  const src = old.src && (migrateActorName(old.src, change) ?? old.src);
  return { ...old, ...(src && { src }), does: labels.toSorted() };
}

function createMatch(old: Element, next: Successor, { renames }: MachineChange): ElementMatch {
  const mayHaveNewInput =
    HAS_INPUT in next && ![next.code, ...(next[REINDENTED] ?? [])].includes(old.code);
  const match = { ...next, src: next.logic, isMachine: !!next.child, mayHaveNewInput };
  if (!old.child || !next.child) return match;
  // The names inside the machine move with it, even without an entry.
  const moved = renames.with({ [renames.follow(old.childName) ?? '']: next.childName });
  const prefixes = { oldPrefix: `${old.childName}.`, nextPrefix: `${next.childName}.` };
  return { ...match, change: { old: old.child, next: next.child, ...prefixes, renames: moved } };
}
