import { splitStateName } from '../../../node/statechart/paths.ts';
import { matchesAnyDescriptor } from '../../../node/statechart/events.ts';
import type { Renamed } from '../../api/machine-module.ts';
import type { MachineOutline, StateElement, StateOutline } from './machine-outline.ts';
import type { ElementKind } from './pair-elements.ts';
import { getOwn } from '../../../node/wire/get-own.ts';

/*
 * The `renamed` map refers to the elements of a machine by dotted names:
 *
 * - `active.packing` is a state.
 * - `open.after.1000` is a delayed transition.
 * - `paying.invoke.charge` is an invocation, identified by its ID, source, or index.
 * - `actors.charge` is the entry `charge` in `setup({ actors })`.
 * - `actors.parcel.booked` is a state of the child machine `parcel`.
 * - `events.credit` is the event type `credit`.
 */

/** Returns the state at a path, or `undefined` if there is none. */
export function getStateOutline(
  { root }: MachineOutline,
  path: readonly string[],
): StateOutline | undefined {
  let state: StateOutline | undefined = root;
  for (const key of path) state = state?.states && getOwn(state.states, key);
  return state;
}

export const isHistoryState = ({ type }: StateOutline = {}): boolean =>
  type === 'shallow' || type === 'deep';

/** Returns the XState ID of the state at a path. */
export function getOutlineStateId(machine: MachineOutline, path: readonly string[]): string {
  return getStateOutline(machine, path)?.id ?? [machine.id, ...path].join('.');
}

/**
 * Returns the names that identify an invocation or timer within its state: its ID or delay, its
 * source if that is unique, and its index.
 */
export function getElementAliases(
  element: StateElement,
  siblings: readonly StateElement[],
): string[] {
  const { name, src } = element;
  const isUnique = src && siblings.filter((sibling) => sibling.src === src).length === 1;
  const others = [...(isUnique ? [src] : []), `${siblings.indexOf(element)}`];
  const isFree = (alias: string) => siblings.every((sibling) => sibling.name !== alias);
  return [...(name === undefined ? [] : [name]), ...others.filter(isFree)];
}

/** Returns whether any state of a machine version has a transition for an event type. */
export const handlesEvent = (
  { events = [] }: MachineOutline,
  type: string,
  options?: { ignoreCatchAll: boolean },
): boolean => matchesAnyDescriptor(events, type, options);

/** The machine and state that a dotted name leads to. */
export interface NamedLocation {
  machine: MachineOutline;
  /** The prefix of the machine's names, if it is a child machine. */
  prefix: string;
  path: string[];
  /** For the name of a timer or invocation, all elements of that kind in the state. */
  siblings?: StateElement[];
  element?: StateElement | undefined;
}

/** Looks up a dotted name. The result has `siblings` but no `element` if only the last part is unknown. */
export function resolveName(
  machine: MachineOutline,
  name: string,
  prefix = '',
): NamedLocation | undefined {
  const keys = splitStateName(machine.root, name);
  const depth = keys.findIndex((_, end) => !getStateOutline(machine, keys.slice(0, end + 1)));
  const isEvent = keys[0] === 'events' && handlesEvent(machine, keys.slice(1).join('.'));
  if (depth === -1 || isEvent) return { machine, prefix, path: keys };
  const [path, [kind, alias = '', ...rest]] = [keys.slice(0, depth), keys.slice(depth)];
  const resolveChild = (child: MachineOutline | null | undefined) =>
    child && resolveName(child, rest.join('.'), `${prefix}${keys.slice(0, depth + 2).join('.')}.`);
  if (kind === 'actors' && depth === 0 && Object.hasOwn(machine.actors ?? {}, alias))
    return rest.length === 0
      ? { machine, prefix, path }
      : (resolveChild(machine.actors?.[alias]) ?? undefined);
  if (kind !== 'after' && kind !== 'invoke') return undefined;
  const siblings = getElements(machine, path, kind);
  const find = (key: string) =>
    siblings.find((sibling) => getElementAliases(sibling, siblings).includes(key));
  const element = find([alias, ...rest].join('.'));
  return (
    (!element && resolveChild(find(alias)?.machine)) || { machine, prefix, path, siblings, element }
  );
}

/** Returns whether a dotted name refers to an element of the machine. */
export function hasNamedElement(machine: MachineOutline, name: string): boolean {
  const found = resolveName(machine, name);
  return found !== undefined && (!found.siblings || found.element !== undefined);
}

/** Like `hasNamedElement`, but not for an index, which passes to another element without an entry. */
export function hasStableName(machine: MachineOutline, name: string): boolean {
  const { siblings, element, path } = resolveName(machine, name) ?? {};
  return siblings ? [element?.name, element?.src].some((key) => name.endsWith(`.${key}`)) : !!path;
}

/** Applies the entry whose key is the longest dotted prefix of the name. */
export function applyRenames(names: Readonly<Renamed>, name: string): string | null {
  for (let end = name.length; end > 0; end = name.lastIndexOf('.', end - 1)) {
    const next = getOwn(names, name.slice(0, end));
    if (next !== undefined) return next === null ? null : next + name.slice(end);
  }
  return name;
}

export const filterEntries = (names: Renamed, test: (name: string, to: string | null) => unknown) =>
  Object.fromEntries(Object.entries(names).filter(([name, to]) => test(name, to)));

/** Returns the entries that `other` doesn't have. */
export const subtract = (names: Renamed, other: Renamed) =>
  filterEntries(names, (name, to) => other[name] !== to);

/** Inverts a rename map. Omits removals, and new names that several old names map to. */
export function invertRenames(renamed: Renamed): Renamed {
  const names = Object.entries(renamed);
  const isUnique = (next: string) => names.filter(([, target]) => target === next).length === 1;
  return Object.fromEntries(
    names.flatMap(([name, next]) => (next !== null && isUnique(next) ? [[next, name]] : [])),
  );
}

export const getElements = (machine: MachineOutline, path: readonly string[], kind: ElementKind) =>
  getStateOutline(machine, path)?.[kind] ?? [];

/** Returns the paths of all descendants of a state. */
export const listDescendantPaths = ({ states = {} }: StateOutline): string[][] =>
  Object.entries(states).flatMap(([key, child]) =>
    [[], ...listDescendantPaths(child)].map((path) => [key, ...path]),
  );
