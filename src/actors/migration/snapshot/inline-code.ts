import type { AnyStateMachine } from 'xstate';
import { isStateMachine } from '../../../node/xstate/internals.ts';
import { indexConfigPaths, isCustomAction, resolveConfigPath } from '../../state/config-paths.ts';
import type { InlineCode } from '../../state/persisted-actor.ts';
import {
  collectSourceCode,
  describeCode,
  getMachineOutline,
  PORTABLE_CODE,
  unindent,
} from '../outline/machine-outline.ts';
import { pairElements, suggestPair } from '../outline/pair-elements.ts';
import { isFound, MigrationMismatchError, type Outcome } from '../versions/machine-change.ts';
import type { RenameChain } from '../versions/renames.ts';
import { describePlace, findTwins } from './twins.ts';
import { memoize } from '../../../node/wire/memoize.ts';

/*
 * A stored actor refers to an unfinished action or to spawned logic by its config path, such as
 * `machine.states.paid.entry.0`. An edit can put other inline code there, so the actor also stores
 * digests. In the outline, they would turn an unchanged machine into a new version after an upgrade.
 *
 * For example, an actor stops while it runs `ship` in `entry: [bill, ship]`. It stores the path
 * `machine.states.paid.entry.1` and the digests of both functions. The result depends on the next
 * version's list:
 *
 *   [log, bill, ship]         The digest identifies `ship`, so the path becomes `entry.2`.
 *   [bill, editedShip]        The rest of the list is unchanged, so `entry.1` matches by position.
 *   [log, bill, editedShip]   Either new function could be `ship`, so the actor is blocked until
 *                             `renamed` maps the old path.
 */

const INLINE_PATH = /\.(?:entry|exit|actions)(?:\.\d+)?$|\.src$/;

/**
 * Splits a config path. The paths that differ only in indexes and delays form a `list`. The `name`
 * has the delay or index of the transition, so that matching by position stays within a transition.
 *
 * For `machine.states.paid.after.500.actions.1`, `state` is `machine.states.paid`, `name` is `500`,
 * and `list` is `machine.states.paid.after.actions`.
 */
function parsePath(path: string) {
  const state = /^.*\.(?:src|(?:states|actors)\.[^.]+)(?=\.)/.exec(path)?.[0] ?? 'machine';
  const local = path.slice(state.length);
  const name = local.replace(/(\.\d+)?(\.src)?$/, '').replaceAll(/\D/g, '');
  return { path, state, name, does: [], list: state + local.replaceAll(/\.\d+\b/g, '') };
}

/** A place that holds an action or actor logic. Lookalikes have the same `shape`. */
type Site = ReturnType<typeof parsePath> & { value: unknown; code?: string; shape: string };
type StoredSite = ReturnType<typeof parseStoredSite>;

function parseStoredSite([path, code, shape, branch]: InlineCode[number]) {
  return { ...parsePath(path), code, shape, branch };
}

function readSite(path: string, value: unknown): Site {
  const child = isStateMachine(value) ? getMachineOutline(value) : undefined;
  const source = describeCode(child ? JSON.stringify(child) : unindent(collectSourceCode(value)));
  const shape = describeCode(child?.id ?? source[PORTABLE_CODE] ?? `${source.code}`).code as string;
  return { ...parsePath(path), ...source, value, shape };
}

/** Lists each use of a custom action or of actor logic. `indexConfigPaths` has only the first use. */
export const listSites = memoize((machine: AnyStateMachine): Site[] =>
  [...indexConfigPaths(machine)].flatMap(([parent, parentPath]) => {
    const fields: Record<string, any> = isStateMachine(parent) ? parent.config : Object(parent);
    return Object.entries(fields).flatMap(([key, value]) => {
      const path = `${parentPath}.${key}`;
      const isCode = typeof (value?.transition ?? value) === 'function' && !('resolve' in value);
      const isSite = INLINE_PATH.test(path) || /\.(actions|actors)$/.test(parentPath);
      return isCode && isSite ? readSite(path, value) : [];
    });
  }),
);

/** Lists the inline code as the candidates for `findTwins`. */
export const listInlineSites = (machine: AnyStateMachine) =>
  listSites(machine)
    .filter(({ path }) => INLINE_PATH.test(path))
    .map(({ path, list, code, value }) => ({ path, key: `${list} ${code}`, value }));

/** Returns the branches that tell twins apart, by path. */
const getTwinBranches = memoize((machine: AnyStateMachine) => {
  const twins = findTwins(machine, listInlineSites(machine)).filter(({ double }) => !double);
  return new Map(twins.map(({ path, branch }) => [path, branch]));
});

/** Returns the digests of the lists that hold the inline code at these paths, or its machine. */
export function describeInlineCode(machine: AnyStateMachine, paths: readonly string[]): InlineCode {
  if (paths.length === 0) return [];
  const sites = listSites(machine);
  const used = sites.filter(({ path }) => paths.some((to) => `${to}.`.startsWith(`${path}.`)));
  return sites.flatMap(({ path, list, state, code = '', shape, value }): InlineCode => {
    if (!used.some((site) => site.list === list) || !INLINE_PATH.test(path)) return [];
    // Actors refer only to the first use of a function, so it matters if this stops being the first.
    if (indexConfigPaths(machine).get(value) !== path) return [[path, code, 'reused']];
    const branch = getTwinBranches(machine).get(path);
    if (branch) return [[path, code, '', branch]];
    const lookalikes = sites.filter((other) => other.state === state && other.shape === shape);
    return [[path, code, lookalikes.length === 1 ? shape : '']];
  });
}

export function hasEditedCode(stored: InlineCode | undefined, machine: AnyStateMachine): boolean {
  const paths = stored?.map(([path]) => path) ?? [];
  return `${stored ?? []}` !== `${describeInlineCode(machine, paths)}`;
}

/** The inline code that an actor stored, and the machine that runs the actor next. */
export interface CodeChange {
  inline: InlineCode;
  machine: AnyStateMachine;
  renames: RenameChain;
  /** Receives the old and new paths of edited code that only its position identifies. */
  byPosition: string[];
}

/** Returns the config path that the code at an old path has in the next version. */
export function migrateConfigPath(path: string, change: CodeChange): Outcome<string> {
  const [head = '', inlineMachine] =
    /^(.*\.src)(?=\.)|^machine(?:\.(?:states|actors)\.[^.]+)*/.exec(path) ?? [];
  const newHead = inlineMachine
    ? migrateConfigPath(head, change)
    : renameHead(head, change.renames);
  const renamed = (typeof newHead === 'string' ? newHead : head) + path.slice(head.length);
  // Named code has no digest. A stored actor can also omit the digests of its inline code.
  const code = change.inline.find(([other]) => other === path)?.[1];
  if (code === undefined) {
    const isAction = path.includes('.actions.');
    if (!isAction || isCustomAction(resolveConfigPath(change.machine, renamed))) return renamed;
    // The name is gone from `setup({ actions })`. Its entry can use either name of its machine.
    return change.renames.follow(change.renames.mentions(path) ? path : renamed);
  }
  // A spawned child outlives its state. The path is the first use of a function, so an action may
  // belong to another state that has it.
  const mayOutliveState = () =>
    path.endsWith('.src') || listSites(change.machine).some((site) => site.code === code);
  const isLost = typeof newHead !== 'string' && (inlineMachine || !mayOutliveState());
  const site = isLost ? newHead : findSite(path, renamed, change);
  return isFound(site) ? (indexConfigPaths(change.machine).get(site.value) as string) : site;
}

/** Finds inline code by `renamed`, then by its code within its state, and then within its list. */
function findSite(path: string, renamed: string, change: CodeChange): Outcome<{ value: unknown }> {
  const { machine, inline, renames } = change;
  const sites = listSites(machine);
  const [from, to] = [parsePath(path), parsePath(renamed)];
  const olds = inline.map(parseStoredSite).filter(({ list }) => list === from.list);
  const news = sites.filter(({ list }) => list === to.list);
  const old = olds.find((site) => site.path === path) as StoredSite;
  const isCopy = ({ code, branch }: StoredSite, next: Site | undefined) =>
    code === next?.code && (!branch || branch === describePlace(machine, next.path).branch);
  const isUnchanged =
    olds.length === news.length &&
    olds.every((site, index) => site.name === news[index]?.name && isCopy(site, news[index]));
  // If the list is unchanged, an entry was added late, for the actors of an earlier version.
  const step = renames.steps.findLast(({ names }) => !isUnchanged && path in names);
  if (step?.names[path] === null) return null;
  const lookalikes = sites.filter(({ shape }) => shape === old.shape);
  const [only, ...others] = lookalikes.filter(({ state }) => state === to.state);
  // A machine's shape is its ID. A function needs its exact code, because a lookalike can be new.
  const isOnly = others.every(({ value }) => value === only?.value);
  const isSame = isOnly && (only?.code === old.code || isStateMachine(only?.value));
  const rivals = olds.filter((other) => omitIndexes(other.path) === omitIndexes(path));
  const inSameList = news.filter((other) => omitIndexes(other.path) === omitIndexes(renamed));
  const inBranch = old.branch && inSameList.find((next) => isCopy(old, next));
  const site = sites.find((at) => at.path === step?.names[path]) ?? ((isSame && only) || inBranch);
  if (site) return site;

  const { next, isByPosition } = pairElements('config', olds, news).get(old) ?? {};
  // If another state still has the code, the actor may have run it there.
  const isElsewhere = sites.some(({ code, state }) => code === old.code && state !== to.state);
  const edited = rivals.filter((rival) => !news.some((other) => isCopy(rival, other)));
  const mayHaveMoved = !isUnchanged && isAmbiguous(old, rivals, edited);
  if (next && !mayHaveMoved && !(isByPosition && isElsewhere)) {
    if (isByPosition) change.byPosition.push(`'${path}': '${next.path}'`);
    return next;
  }
  const named = suggestNames(old, renamed, machine);
  const candidates = [...named, ...lookalikes, ...suggestPair(old, olds, news)];
  const subject = path.endsWith('.src') ? 'actor logic' : 'interrupted action';
  const paths = [...new Set(candidates.map((at) => at?.path ?? null))];
  const error = new MigrationMismatchError(path, `can resume the ${subject} at ${path}`, paths);
  return Object.assign(error, { isUnnamed: true });
}

/** Unlike `list`, this keeps a delay or an event type, which is a name. */
const omitIndexes = (path: string) => path.replaceAll(/(?<!\.after|\.on)\.\d+\b/g, '');

/** Returns whether code may have changed places with other edited code, or with a twin that has no branch. */
function isAmbiguous(old: StoredSite, rivals: StoredSite[], edited: StoredSite[]): boolean {
  if (edited.includes(old) && edited.length > 1) return true;
  const isTwin = (other: StoredSite) => other.code === old.code && other.shape !== 'reused';
  return !old.branch && rivals.filter(isTwin).length > 1;
}

/** Returns the entries of `setup()` that inline code may have become. A name in its place comes first. */
function suggestNames(old: StoredSite, path: string, machine: AnyStateMachine): Site[] {
  const [, owner = '', key = ''] = /^(.*)\.(.*)$/.exec(path) ?? [];
  const name: unknown = Object(resolveConfigPath(machine, owner))[key];
  const kind = key === 'src' ? 'actors' : 'actions';
  const named = listSites(machine).filter((site) => !INLINE_PATH.test(site.path));
  const suffix = `.${kind}.${Object(name).type ?? name}`;
  const inPlace = named.findLast(
    (site) => site.path.endsWith(suffix) && path.startsWith(site.path.slice(0, -suffix.length)),
  );
  const sameCode = named.filter(({ code }) => code === old.code);
  const fits = inPlace && (sameCode.length === 0 || sameCode.includes(inPlace));
  return fits ? [inPlace, ...sameCode] : sameCode;
}

/** Applies `renamed` to the config path of a state or of an entry in `setup({ actors })`. */
function renameHead(path: string, renames: RenameChain): string | null {
  const name = path.replaceAll('.states.', '.').slice('machine.'.length);
  const newName = renames.follow(name);
  if (newName === name || newName === null) return newName === null ? null : path;
  return `machine.${newName.replaceAll(/(actors\.)?[^.]+/g, (key, isActor) => (isActor ? key : `states.${key}`))}`;
}
