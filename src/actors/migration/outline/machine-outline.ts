import { hash } from 'node:crypto';
import { isDeepStrictEqual } from 'node:util';
import type { AnyStateMachine, AnyStateNode, AnyTransitionDefinition } from 'xstate';
import { formatActionLabel, formatTargetLabel, readStoredLabels } from './stored-labels.ts';
import { getActionLabel } from '../../../node/statechart/names.ts';
import { isStateMachine } from '../../../node/xstate/internals.ts';
import { memoize } from '../../../node/wire/memoize.ts';

/*
 * A machine outline is the stored description of one machine version (the `chart` field in the
 * store). It has enough detail to match an actor's states, invocations, timers, and history values
 * to the next version.
 *
 * Stored format: every later release must be able to read it. Outlines are also compared as JSON text, so
 * changing a key or a generated string makes an unchanged machine look like a new version.
 */

export interface MachineOutline {
  /** The machine's ID, which is the prefix of its default state IDs. */
  id: string;
  root: StateOutline;
  /**
   * The actors in `setup({ actors })`, by name. The value is `null` for logic that is not a
   * machine, and for a recursive reference.
   */
  actors?: Record<string, MachineOutline | null>;
  /** The event types and wildcards that have a transition. A stored outline can omit them. */
  events?: string[] | undefined;
  /** For each recursive reference in `actors`, how many levels up its machine is. It isn't stored. */
  [RECURSIVE]?: ReadonlyMap<unknown, number>;
}

/** The stored description of a state node. */
export interface StateOutline {
  /** Present only if the config sets a custom ID. */
  id?: string;
  /** Absent for atomic and compound states. `shallow` and `deep` are history states. */
  type?: 'parallel' | 'final' | 'shallow' | 'deep';
  /** The key of a compound state's initial child. */
  initial?: string;
  states?: Record<string, StateOutline>;
  invoke?: StateElement[];
  after?: StateElement[];
  always?: StateElement;
  onDone?: StateElement;
}

export const INLINE_ACTIONS = Symbol('inlineActions');
export const PORTABLE_CODE = Symbol('portableCode');
export const HAS_INPUT = Symbol('hasInput');
export const ONLY_REPEATS = Symbol('onlyRepeats');
export const RECURSIVE = Symbol('recursive');
const PARTS = Symbol('parts');
export const REINDENTED = Symbol('reindented');

/** The stored description of an `invoke`, `after`, `always`, or `onDone` element of a state. */
export interface StateElement {
  /** The delay of a timer, or the custom ID of an invocation. */
  name?: string;
  /** The name of the invoked logic in `setup({ actors })`, if it has one. */
  src?: string;
  /** The outline of a machine that is invoked inline. */
  machine?: MachineOutline;
  /** The sorted labels of the targets and actions. See `stored-labels.ts`. The key is stored. */
  does: string[];
  /** A digest of the element's guards, parameters, and inline functions. */
  code?: string;
  /**
   * The entries of `does` that describe inline actions. They are derived from function names and
   * source code, which bundlers rewrite. The key is a symbol so that it isn't stored.
   */
  [INLINE_ACTIONS]?: string[];
  /** If the element has inline functions, its code without generated names. It isn't stored either. */
  [PORTABLE_CODE]?: string;
  /** The values of `code` at other depths. A bundler indents a list further once it has more items. */
  [REINDENTED]?: string[];
  /** Whether an invocation has an `input`. It isn't stored. */
  [HAS_INPUT]?: true;
  /** Whether a timer can only reenter its own state, which restarts nothing but timers. It isn't stored. */
  [ONLY_REPEATS]?: true;
  /** The functions and values that `code` is the digest of. */
  [PARTS]?: unknown[];
}

export const getMachineOutline = memoize((machine: AnyStateMachine) => readMachine(machine, []));

/** @param ancestors the configs of the enclosing machines, because a machine can contain itself */
function readMachine(machine: AnyStateMachine, ancestors: readonly unknown[]): MachineOutline {
  const lineage = [...ancestors, machine.config];
  const recursive = new Map<string, number>();
  const actors = Object.entries(machine.implementations.actors).map(([name, logic]) => {
    if (!isStateMachine(logic)) return [name, null] as const;
    if (lineage.includes(logic.config))
      recursive.set(name, ancestors.length - lineage.indexOf(logic.config));
    return [name, recursive.has(name) ? null : readMachine(logic, lineage)] as const;
  });
  return {
    id: machine.id,
    root: readState(machine.root as AnyStateNode, lineage),
    ...(actors.length > 0 && { actors: toSortedRecord(actors) }),
    ...(recursive.size > 0 && { [RECURSIVE]: recursive }),
    events: machine.events.filter((type) => !type.startsWith('xstate.')).toSorted(),
  };
}

type Invocation = { id?: string; src: unknown; input?: unknown };

function readState(node: AnyStateNode, ancestors: readonly unknown[]): StateOutline {
  const { config, type, history, always = [], transitions } = node;
  const states = Object.entries(node.states as Record<string, AnyStateNode>);
  const invoke = [config.invoke ?? []].flat().map(({ id, src, input }: Invocation, index) => {
    const invokeId = node.invoke[index]?.id ?? '';
    const eventTypes = ['done.actor', 'error.actor', 'snapshot'].map(
      (kind) => `xstate.${kind}.${invokeId}`,
    );
    return {
      ...(id !== undefined && { name: id }),
      ...(typeof src === 'string' && { src }),
      ...(input !== undefined && { [HAS_INPUT]: true as const }),
      ...(isStateMachine(src) && { machine: readMachine(src, ancestors) }),
      ...readElement(
        eventTypes.flatMap((event) => transitions.get(event) ?? []),
        [typeof src === 'string' ? undefined : src, input],
      ),
    };
  });
  const isPassive = [states, invoke, config.entry ?? [], config.exit ?? []].flat().length === 0;
  const after = [...new Set(node.after.map(({ delay }) => delay))].map((delay) => {
    const branches = node.after.filter((transition) => transition.delay === delay);
    const stays = branches.flatMap(({ target = [] }) => target).every((to) => to === node);
    return {
      name: String(delay),
      ...(isPassive && stays && { [ONLY_REPEATS]: true as const }),
      ...readElement(branches),
    };
  });
  const onDone = transitions.get(`xstate.done.state.${node.id}`);
  return {
    ...(config.id !== undefined && node.parent && { id: config.id }),
    ...(type === 'history' && { type: history === 'deep' ? 'deep' : 'shallow' }),
    ...((type === 'parallel' || type === 'final') && { type }),
    ...(type === 'compound' && { initial: node.initial.target[0]?.key }),
    ...(invoke.length > 0 && { invoke: unmarkReusedCode(invoke) }),
    ...(after.length > 0 && { after: unmarkReusedCode(after) }),
    ...(always.length > 0 && { always: readElement(always) }),
    ...(onDone && { onDone: readElement(onDone) }),
    ...(states.length > 0 && {
      states: toSortedRecord(states.map(([name, state]) => [name, readState(state, ancestors)])),
    }),
  };
}

/**
 * @param extraCode other values that distinguish this element from elements with the same targets
 *   and actions
 */
function readElement(
  transitions: readonly AnyTransitionDefinition[],
  extraCode: unknown[] = [],
): StateElement {
  const labels = transitions.map(readStoredLabels);
  const triggers = labels.map(({ trigger }) => /^on\w+/.exec(trigger)?.[0] ?? '');
  const targetsAndActions = labels.flatMap(({ targets, actions }, index) => [
    ...targets.map((path) => formatTargetLabel(triggers[index] as string, path)),
    ...actions.map((name) => formatActionLabel(triggers[index] as string, name)),
  ]);
  const inlineActions = transitions.flatMap(({ actions }, index) =>
    actions
      .filter((action) => typeof action === 'function')
      .map((action) => formatActionLabel(triggers[index] as string, getActionLabel(action))),
  );
  const conditions = labels.map(({ guard }) => guard);
  const details = transitions.map(({ guard, actions }) =>
    [guard, actions].flat().map(getCodeOrParams),
  );
  const parts = collectCode([extraCode, conditions, details]);
  return {
    does: [...new Set(targetsAndActions)].toSorted(),
    ...describeCode(parts.join('')),
    [PARTS]: parts,
    ...(inlineActions.length > 0 && { [INLINE_ACTIONS]: inlineActions }),
  };
}

/** Elements that hold the very same functions are interchangeable, so they aren't lookalikes. */
const unmarkReusedCode = (elements: StateElement[]) =>
  elements.map((element) => {
    const alike = elements.filter((other) => other[PORTABLE_CODE] === element[PORTABLE_CODE]);
    const isReused = alike.every((other) => isDeepStrictEqual(other[PARTS], element[PARTS]));
    return alike.length > 1 && isReused ? { ...element, [PORTABLE_CODE]: '' } : element;
  });

/** Returns the fields of an element that describe its source code. */
export function describeCode(code: string): Omit<StateElement, 'does'> {
  const indents = [1, 2, 3, 4, 5, 6].map((depth) => `\n${'\t'.repeat(depth)}`);
  const shifted = indents.flatMap((tabs) => [
    code.replaceAll('\n', tabs),
    code.replaceAll(tabs, '\n'),
  ]);
  return {
    ...(code !== '' && { code: digest(code) }),
    ...(code.includes('\n') && { [REINDENTED]: shifted.map(digest) }),
    ...(/=>|\)\s*\{/.test(code) && { [PORTABLE_CODE]: removeGeneratedNames(unindent(code)) }),
  };
}

/** `isRenumbered` tries this many numbers for each of this many names in an element's code. */
const [MAX_NAME_NUMBER, MAX_RENUMBERED_NAMES] = [16, 3];

/** Matches the names that a bundler has numbered, and the names of called functions. */
const BUNDLED_NAME = /(?<![\w$.])[a-z_]\w*(?:\$\d+\b|(?=\())/gi;

/** Returns the digests of an element's code with each numbering of its names. */
const listRenumberings = memoize((parts: unknown[]) => {
  const code = parts.join('');
  let variants = [new Map<string, string>()];
  for (const name of [...new Set(code.match(BUNDLED_NAME))].slice(0, MAX_RENUMBERED_NAMES)) {
    const base = name.replace(/\$\d+$/, '');
    const spellings = Array.from({ length: MAX_NAME_NUMBER }, (_, n) =>
      n ? `${base}$${n}` : base,
    );
    variants = variants.flatMap((names) => spellings.map((to) => new Map(names).set(name, to)));
  }
  const texts = variants.map((names) =>
    code.replaceAll(BUNDLED_NAME, (name) => names.get(name) ?? name),
  );
  return new Set(texts.map(digest));
});

/**
 * Returns whether a stored element has the code of `next` with other numbers, as in `now$1`. They
 * change with the rest of the bundle, which includes maelstate in a built file.
 */
export function isRenumbered(old: StateElement, { [PARTS]: parts }: StateElement): boolean {
  return parts !== undefined && listRenumberings(parts).has(old.code ?? '');
}

const digest = (code: string) => hash('sha256', code, 'base64url').slice(0, 8);
export const unindent = (code: string) => code.replaceAll(/\n\s*/g, '\n');

/**
 * Removes the names that a bundler can reassign after an unrelated edit: the number in `save$1` and
 * `{ save: save$1 }`, and variable names of up to three characters in code without optional spaces.
 */
const removeGeneratedNames = (code: string) =>
  (/\)\{|\S=>\S/.test(code) ? code.replaceAll(SHORT_VARIABLE, '_') : code)
    .replaceAll(/(?<=[\p{ID_Continue}$])\$\d+\b/gu, '')
    .replaceAll(/(?<![\p{ID_Continue}$])([\p{ID_Continue}$]+): \1(?![\p{ID_Continue}$])/gu, '$1');

const SHORT_VARIABLE = /(?<![\w$'"`]|[^.]\.)[a-z_$][\w$]{0,2}(?![\w$])/gi;

/** Returns an inline action or guard itself, or the `params` of a named one. */
const getCodeOrParams = (value: unknown) =>
  typeof value === 'function' ? value : (value as { params?: unknown } | undefined)?.params;

export const collectSourceCode = (value: unknown): string => collectCode(value).join('');

/** Returns the user-defined functions and the primitive values in part of a machine config. */
export function collectCode(value: unknown, ancestors: readonly unknown[] = []): unknown[] {
  if (typeof value === 'function' && !('resolve' in value)) return [value];
  if (value === undefined || value === null || isStateMachine(value)) return [];
  if (typeof value !== 'function' && typeof value !== 'object') return [`${String(value)} `];
  if (ancestors.includes(value)) return [];
  if ('transition' in value && 'config' in value) return collectCode(value.config);
  return Object.entries(value)
    .filter(([name]) => !/^(resolve|execute|retryResolve)$/.test(name))
    .flatMap(([, child]) => collectCode(child, [...ancestors, value]));
}

const toSortedRecord = <T>(entries: (readonly [string, T])[]): Record<string, T> =>
  Object.fromEntries(entries.toSorted(([a], [b]) => (a < b ? -1 : 1)));
