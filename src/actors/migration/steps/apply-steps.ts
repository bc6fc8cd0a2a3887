import type { AnyStateMachine, StateValue } from 'xstate';
import { isInState } from '../../../node/statechart/paths.ts';
import { getErrorMessage } from '../../masking/describe-error.ts';
import type { Migrate } from '../../api/machine-module.ts';
import { MigrationBlockedError } from '../../system/restore.ts';
import { parseStatePath } from '../../state/states.ts';
import { copyData } from '../../values/copies/copy-data.ts';
import { isEqualData } from '../../values/copies/is-equal-data.ts';
import { isPlainObject } from '../../values/properties.ts';
import { renameStates } from './derive-renames.ts';
import type { ActorData } from './running-work.ts';
import type { PendingStep } from './step-table.ts';

type StepResult = NonNullable<ReturnType<Migrate>>;
type Move = Pick<StepResult, 'value' | 'renamed'>;

/** The combined result of an actor's steps. */
export interface Conversion extends Move {
  data: ActorData;
  /** For each list, the error that blocks the actor if that work continues with its old data. */
  unconverted: Partial<Record<keyof typeof LISTS, MigrationBlockedError>>;
}

/** The field that identifies an item in each list, and the fields that a step can replace. */
const LISTS = {
  children: { key: 'sessionId', fields: ['input', 'context'] },
  actions: { key: 'id', fields: ['context', 'event', 'params'] },
  events: { key: 'id', fields: ['event'] },
};

/** The fields that a step can return. It can spread its argument, which has a `version`. */
const RESULT_FIELDS = new Set(['context', 'value', 'renamed', 'version', ...Object.keys(LISTS)]);

/** Runs steps in order, each with the result of the previous one. */
export function applySteps(
  machine: AnyStateMachine,
  steps: readonly PendingStep[],
  value: StateValue,
  data: ActorData,
): Conversion {
  const unconverted: Conversion['unconverted'] = {};
  let move: Move | undefined;
  // Returning the current state reenters it only if the actor is blocked and no step moves it.
  let reentry: Move['value'];
  for (const step of steps) {
    const result = runStep(step, value, data);
    const { context } = result;
    const children = mergeItems(step, 'children', data.children, result.children);
    const actions = mergeItems(step, 'actions', data.actions, result.actions);
    const events = mergeItems(step, 'events', data.events, result.events);
    const convertsRoot = changesProperty(data.context, context);
    const convertsChild = data.children.some((child, index) =>
      changesProperty(child.context, children[index]?.context),
    );
    if (convertsRoot && !result.children && children.some(hasData))
      unconverted.children ??= createUnconvertedError(step, 'children');
    data = { context, children, actions, events };
    for (const list of ['actions', 'events'] as const) {
      if ((convertsRoot || convertsChild) && !result[list] && data[list].length > 0)
        unconverted[list] ??= createUnconvertedError(step, list);
    }

    if (result.value !== undefined && !isInState(value, result.value)) {
      if (result.renamed !== undefined) {
        throw new Error(
          `${step.name} returned both "value" and "renamed". Return "value" to enter a state, or "renamed" to rename the current state.`,
        );
      }
      value = parseStatePath(machine, result.value);
      move = { value };
    } else if (result.renamed !== undefined) {
      value = renameStates(value, parseStatePath(machine, result.renamed));
      move = move?.value ? { value } : { renamed: move ? value : result.renamed };
    } else {
      reentry = result.value ?? reentry;
    }
  }
  return { data, unconverted, ...(move ?? { value: reentry }) };
}

/**
 * Runs a step on separate copies of the context and of each item, so that a change in place to one
 * doesn't reach the others. In the result, unchanged objects have their identity back.
 *
 * @throws Error if the step throws, or if part of its result would be ignored
 */
function runStep({ name, run, from }: PendingStep, value: StateValue, data: ActorData): StepResult {
  const originals = new Map<object, object>();
  const lend = <T>(part: T): T => {
    const copies = new Map<object, object>();
    const result = copyData(part, copies);
    for (const [original, copy] of copies) originals.set(copy, original);
    return result;
  };
  const context = lend(data.context);
  // A step that spreads its argument must not thereby accept the lists, so they aren't enumerable.
  const argument = { value, context, version: from };
  for (const list of Object.keys(LISTS) as (keyof typeof LISTS)[])
    Object.defineProperty(argument, list, { value: data[list].map(lend), writable: true });
  let result: StepResult;
  try {
    result = run(argument) ?? {};
  } catch (cause) {
    throw new Error(`${name} threw: ${getErrorMessage(cause)}`, { cause });
  }
  if (typeof Object(result).then === 'function') {
    Promise.resolve(result).catch(() => {}); // A rejection must not end the process.
    throw new Error(`${name} returned a promise. Make it synchronous.`);
  }
  const unknown = Object.keys(result).find((field) => !RESULT_FIELDS.has(field));
  if (unknown !== undefined)
    throw new Error(`${name} returned the unknown field "${unknown}". Return { context: { … } }.`);
  return copyData({ ...result, context: result.context ?? context }, new Map(), (part) => {
    const original = originals.get(part);
    return original && isEqualData(original, part) ? original : undefined;
  });
}

/** Returns a list with the data of the items that a step returned. */
function mergeItems<Item extends Record<string, unknown>>(
  { name }: PendingStep,
  list: keyof typeof LISTS,
  stored: Item[],
  returned: Record<string, unknown>[] = [],
): Item[] {
  const { key, fields } = LISTS[list];
  const advice = `Return items of "${list}" with a new ${fields.join(' or ')}.`;
  if (!Array.isArray(returned)) throw new Error(`${name} returned invalid ${list}. ${advice}`);
  const items = new Map(stored.map((item) => [item[key], item]));
  for (const [index, item] of returned.entries()) {
    const before = items.get(item?.[key]);
    if (!before)
      throw new Error(`${name} returned ${list}[${index}] without a known ${key}. ${advice}`);
    // An input can be removed. As for the root, a missing context means no change.
    const next = { ...before, ...item, context: item['context'] ?? before['context'] } as Item;
    if (list === 'events' && Object(next['event']).type !== Object(before['event']).type)
      throw new Error(`${name} changed the type of events[${index}]. Map it in renamed instead.`);
    const changed = fields.filter((field) => !Object.is(next[field], before[field]));
    const missing = changed.find((field) => !(field in before));
    if (missing) {
      throw new Error(
        `${name} returned "${missing}" for child "${before['id']}", which stores none. Return "context" for a child machine, and "input" for a promise, callback, or observable.`,
      );
    }
    const changes = Object.fromEntries(changed.map((field) => [field, next[field]]));
    if (changed.length > 0) items.set(item[key], { ...before, ...changes });
  }
  return [...items.values()];
}

/** A step that only adds properties converts nothing, so older data stays valid. */
const changesProperty = (before: unknown, after: unknown) =>
  isPlainObject(before)
    ? Object.keys(before).some((key) => !isEqualData(before[key], Object(after)[key]))
    : !isEqualData(before, after);

const hasData = ({ input, context }: ActorData['children'][number]) =>
  input !== undefined || (context !== undefined && !isEqualData(context, {}));

const createUnconvertedError = ({ name }: PendingStep, list: keyof typeof LISTS) =>
  new MigrationBlockedError(
    `Waiting for a machine version in which ${name} also returns "${list}". The step converts a context, but the unfinished ${list} would continue with their old data. Return them converted, or return an empty list to accept them unchanged.`,
  );
