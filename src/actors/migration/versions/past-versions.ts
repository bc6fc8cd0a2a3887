import { hash } from 'node:crypto';
import type { Renamed } from '../../api/machine-module.ts';
import type { Version } from '../../store/charts.ts';
import type { MachineOutline, StateElement } from '../outline/machine-outline.ts';
import { applyRenames, filterEntries, hasNamedElement } from '../outline/names.ts';
import { isTargetLabel } from '../outline/stored-labels.ts';
import { findFreedNames } from './reused-names.ts';

/*
 * The store discards the outlines of unused versions, but retains a record of what their names
 * meant. The origin of an element is its first name. After `{ packing: 'picking', picking: 'boxing' }`,
 * the origin of `picking` is `packing`, even in later versions without these entries. A name means the
 * same in two versions only if it has the same origin in both.
 */

/** Stored format: `Charts.past` is a JSON list of these, in the order of their last deployment. */
export interface PastVersion {
  /** A digest of the outline and the entries. */
  id: string;
  /** A digest of the outline without its inline code. */
  structure: string;
  renamed: Renamed;
  origins: Renamed;
}

const MAX_PAST_VERSIONS = 50;

const digest = (text: string) => hash('sha256', text, 'base64url').slice(0, 12);

export function describeVersion({ chart, renamed }: Version): PastVersion {
  // The labels of inline actions also come from the code.
  const omitCode = (_: string, value: StateElement | null) =>
    typeof value?.code === 'string'
      ? { ...value, code: undefined, does: value.does.filter(isTargetLabel) }
      : value;
  const structure = digest(JSON.stringify(JSON.parse(chart), omitCode));
  return {
    id: digest(chart + renamed),
    structure,
    renamed: JSON.parse(renamed || '{}'),
    origins: {},
  };
}

export const addPastVersion = (past: readonly PastVersion[], version: PastVersion) =>
  JSON.stringify(
    [...past.filter(({ id }) => id !== version.id), version].slice(-MAX_PAST_VERSIONS),
  );

export const getOrigin = ({ origins }: PastVersion, name: string) =>
  applyRenames(origins, name) as string;

/** Returns the name that an origin has in a version, if the version's outline has it. */
export const findName = (version: PastVersion, outline: MachineOutline, origin: string) =>
  [origin, ...Object.keys(version.origins)].find(
    (name) => getOrigin(version, name) === origin && hasNamedElement(outline, name),
  );

/** Returns the origins of the names that the new entries of a deployment lead to. */
export function moveOrigins(from: PastVersion, outline: MachineOutline, added: Renamed): Renamed {
  const moved: Renamed = {};
  for (const name of Object.keys({ ...from.origins, ...added })) {
    const to = applyRenames(added, name);
    if (to === null || (to === name && !Object.hasOwn(added, name))) continue;
    const isMerge = to !== name && hasNamedElement(outline, to) && applyRenames(added, to) === to;
    if (!isMerge) moved[to] = getOrigin(from, name);
  }
  return moved;
}

/**
 * Returns the origins of the names that don't move. A freed name gets an origin that no earlier
 * version has, and so does an `unconfirmed` one.
 */
export function retainOrigins(from: PastVersion, added: Renamed, unconfirmed: Renamed, id: string) {
  const names = [...findFreedNames(added).keys(), ...Object.keys(unconfirmed)];
  return {
    ...filterEntries(from.origins, (name) => applyRenames(added, name) === name),
    ...Object.fromEntries(names.map((name) => [name, `${name}#${id}`])),
  };
}

/** Returns whether an origin came from `retainOrigins`. */
export const isFreedOrigin = (origin: string) => origin.includes('#');
