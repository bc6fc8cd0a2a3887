import type { AnyStateMachine, AnyStateNode } from 'xstate';
import { memoize } from '../wire/memoize.ts';
import { quote } from '../wire/quote.ts';
import type { BuiltinActionFields } from '../xstate/internals.ts';
import { listUnknownKeys } from './unknown-keys.ts';
import {
  type ImplementationKind,
  listActions,
  listMachines,
  listParts,
  listStates,
  type MachinePart,
} from './walk.ts';

/** What XState does with a name that has no implementation. */
const MISSING: Record<ImplementationKind, { noun: string; consequence: string }> = {
  actions: { noun: 'Action', consequence: 'XState ignores it' },
  guards: { noun: 'Guard', consequence: 'evaluating it throws an error' },
  delays: { noun: 'Delay', consequence: 'its event is sent immediately' },
  actors: { noun: 'Actor', consequence: 'it cannot start' },
};

type Contents = { states: AnyStateNode[]; parts: MachinePart[] };

/** The mistakes that XState accepts when it creates a machine. */
interface MachineMistakes {
  /** Code that doesn't run, or whose result is lost. Neither a node nor an actor service starts with any. */
  errors: readonly string[];
  /** Code that runs, but probably not as intended. */
  warnings: readonly string[];
}

const ERROR_CHECKS = [findMissingNames, findUndefinedActions, findUnknownKeys, findAsyncCallbacks];

/** Describes the mistakes in a machine and its child machines. */
export const findMachineMistakes = memoize((root: AnyStateMachine): MachineMistakes => {
  const all = listMachines(root, (machine) => analyze(machine).parts).map(analyze);
  const collect = (kind: keyof MachineMistakes) => [...new Set(all.flatMap((one) => one[kind]))];
  return { errors: collect('errors'), warnings: collect('warnings') };
});

/** The roots of simulated nodes are separate machines, but they can have the same children. */
const analyze = memoize((machine: AnyStateMachine) => {
  const contents = { states: listStates(machine.root), parts: listParts(machine) };
  const errors = ERROR_CHECKS.flatMap((check) => check(contents));
  return { parts: contents.parts, errors, warnings: findOneShotTimers(contents) };
});

/** Returns one message for each name, with the first state that uses the name. */
function findMissingNames({ parts }: Contents): string[] {
  const warnings = new Map<string, string>();
  for (const { kind, name, implementation, state } of parts) {
    if (implementation !== undefined || warnings.has(`${kind} ${name}`)) continue;
    const { noun, consequence } = MISSING[kind];
    warnings.set(
      `${kind} ${name}`,
      `${noun} ${quote(name)} is not implemented, so ${consequence}. It is used in ${describeLocation(state)}. Correct the name, or define it in setup({ ${kind} }).`,
    );
  }
  return [...warnings.values()];
}

function findUndefinedActions({ states }: Contents): string[] {
  return states
    .filter((state) => listActions(state).some((action) => !action))
    .map(
      (state) =>
        `A list of actions in ${describeLocation(state)} contains undefined or false, so running it throws an error. Check the spelling and the import of each action.`,
    );
}

function findUnknownKeys({ states }: Contents): string[] {
  const places = { state: '', transition: 'a transition of ', invocation: 'an invocation of ' };
  return states.flatMap((state) =>
    listUnknownKeys(state).map(({ owner, key, replacement }) => {
      const advice = replacement
        ? `Rename "${key}" to "${replacement}"`
        : 'Correct, move, or remove it. Put your own data in "meta"';
      return `XState 5 ignores the key ${quote(key)} in ${places[owner]}${describeLocation(state)}. ${advice}.`;
    }),
  );
}

/**
 * Finds `after` transitions that seem to repeat, but don't restart their timer. That takes both a
 * target and `reenter`. XState 4 needed only the target.
 */
function findOneShotTimers({ states }: Contents): string[] {
  const hasOneShotTimer = (state: AnyStateNode) =>
    state.after.some(({ target, reenter, delay }) => {
      const configs: unknown[] = [state.config.after?.[String(delay)]].flat();
      if (configs.some((config) => Object(config).reenter === false)) return false; // Intended.
      return reenter ? !target : target?.includes(state);
    });
  return states
    .filter(hasOneShotTimer)
    .map(
      (state) =>
        `An "after" transition in ${describeLocation(state)} fires only once, because it doesn't reenter its state. To repeat it, target the state and set reenter: true. To fire it once, omit both.`,
    );
}

function findAsyncCallbacks({ states, parts }: Contents): string[] {
  const state = states[0] as AnyStateNode;
  // An `enqueueActions` action can be named only inside another, where `parts` doesn't look.
  const nested = Object.entries(state.machine.implementations.actions)
    .filter(
      ([, code]) => Object(code).collect && parts.every((part) => part.implementation !== code),
    )
    .map(([name, implementation]): MachinePart => ({
      kind: 'actions',
      state,
      name,
      implementation,
    }));
  return [...parts, ...nested].flatMap((part) =>
    Object.entries(getSynchronousCallbacks(part))
      .filter(([, callbacks]) => callbacks.some(isAsyncFunction))
      .map(
        ([place]) =>
          `An async function is used ${place} in ${describeLocation(part.state)}, so the machine gets a promise instead of the result. Remove "async", and move any asynchronous work to a fromPromise actor.`,
      ),
  );
}

/** Returns the callbacks whose results a part uses at once, keyed by how they are used. */
function getSynchronousCallbacks({ kind, implementation }: MachinePart): Record<string, unknown[]> {
  if (kind === 'guards') return { 'as a guard': [implementation] };
  const { assignment, collect, payload, event }: Partial<BuiltinActionFields> =
    Object(implementation);
  // Unlike `Object.values`, this doesn't run getters.
  const properties = Object.values(Object.getOwnPropertyDescriptors(assignment ?? {}));
  return {
    'in assign()': [assignment, ...properties.map(({ value }) => value)],
    'in enqueueActions()': [collect],
    'in a reply': [payload],
    'to create an event': [event],
  };
}

const isAsyncFunction = (value: unknown) => Object(value)[Symbol.toStringTag] === 'AsyncFunction';

function describeLocation({ path, machine }: AnyStateNode): string {
  return `${path.length > 0 ? `state ${quote(path.join('.'))} of ` : ''}machine ${quote(machine.id)}`;
}
