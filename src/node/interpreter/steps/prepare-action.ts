import type { AnyEventObject, AnyStateMachine } from 'xstate';
import { resolveDynamicParams } from './guards.ts';
import type { PreparedAction, StepContext } from './step.ts';
import {
  ASSIGN,
  type Action,
  type ActionFunction,
  type BuiltinAction,
  ENQUEUE_ACTIONS,
  getImplementations,
  getRetryResolve,
} from '../../xstate/interpreter-internals.ts';

/** Resolves an action from a machine config or from `enqueue` to its executable form. */
export function prepareAction(action: Action, machine: AnyStateMachine): PreparedAction {
  if (action === undefined || action === null) return new MissingActionStep(action);
  const implementation =
    typeof action === 'function' ? action : getImplementations(machine).actions[getName(action)];
  const paramsSource = typeof action === 'object' && 'params' in action ? action : undefined;
  if (!implementation) return new CustomStep(undefined, paramsSource, getName(action as string));
  if (!('resolve' in implementation)) return new CustomStep(implementation, paramsSource);
  const builtin = implementation as ActionFunction & BuiltinAction;
  if (builtin.type === ASSIGN) return new AssignStep(builtin as never, paramsSource);
  if (builtin.type === ENQUEUE_ACTIONS) return new EnqueueStep(builtin as never, paramsSource);
  return new BuiltinStep(builtin, builtin, paramsSource);
}

const getName = (action: string | { type: string }) =>
  typeof action === 'string' ? action : action.type;

/** The action object that supplies `params`, if the action was referenced with parameters. */
type ParamsSource = { params?: unknown } | undefined;

function resolveParams(paramsSource: ParamsSource, { snapshot, event }: StepContext): unknown {
  return paramsSource && resolveDynamicParams(paramsSource, { context: snapshot.context, event });
}

/** An action that is `undefined` or `null`. As in XState, it throws only when it is executed. */
class MissingActionStep implements PreparedAction {
  readonly #action: unknown;

  constructor(action: unknown) {
    this.#action = action;
  }

  run(): void {
    void (this.#action as { type: unknown }).type;
  }
}

/**
 * A user-defined action. The function is `undefined` if the machine has no implementation for the
 * action's name.
 */
class CustomStep implements PreparedAction {
  readonly #execute: ActionFunction | undefined;
  readonly #paramsSource: ParamsSource;
  readonly #missingName: string | undefined;

  constructor(
    execute: ActionFunction | undefined,
    paramsSource: ParamsSource,
    missingName?: string,
  ) {
    this.#execute = execute;
    this.#missingName = missingName;
    this.#paramsSource = paramsSource;
  }

  run(stepContext: StepContext): void {
    const info = stepContext.args();
    stepContext.scope.actionExecutor({
      type: this.#missingName,
      info,
      params: resolveParams(this.#paramsSource, stepContext),
      exec: this.#execute,
    });
  }
}

/**
 * A built-in action such as `emit`, executed through XState's own `resolve` and `execute`
 * functions.
 */
export class BuiltinStep implements PreparedAction {
  readonly #builtin: Omit<BuiltinAction, 'type'>;
  readonly #definition: unknown;
  readonly #paramsSource: ParamsSource;

  /** @param definition The action creator's arguments, in the form in which XState stores them. */
  constructor(kind: Omit<BuiltinAction, 'type'>, definition: unknown, paramsSource?: ParamsSource) {
    this.#builtin = kind;
    this.#definition = definition;
    this.#paramsSource = paramsSource;
  }

  run(stepContext: StepContext): void {
    const { scope, extra, retries } = stepContext;
    const args = stepContext.args();
    const params = resolveParams(this.#paramsSource, stepContext);
    const [next, resolved, actions] = this.#builtin.resolve(
      scope,
      stepContext.snapshot,
      args,
      params,
      this.#definition,
      extra,
    );
    stepContext.replaceSnapshot(next);
    if (retries && getRetryResolve(this.#builtin)) retries.push({ kind: this.#builtin, resolved });
    this.#builtin.execute?.(scope, resolved);
    for (const action of actions ?? []) stepContext.prepareAction(action).run(stepContext);
  }
}

/** Implements `enqueue.emit` for an event object, which has nothing to resolve. */
export class EmitStep implements PreparedAction {
  readonly #event: AnyEventObject;

  constructor(event: AnyEventObject) {
    this.#event = event;
  }

  run({ scope }: StepContext): void {
    scope.defer(() => scope.emit(this.#event));
  }
}

type Assigner = (args: object, params: unknown) => object;

/**
 * Implements `assign`. It mutates the snapshot under construction, whereas XState copies the
 * snapshot for each assignment.
 */
export class AssignStep implements PreparedAction {
  readonly #assignment: Assigner | Record<string, unknown>;
  readonly #paramsSource: ParamsSource;

  constructor(
    { assignment }: { assignment: Assigner | Record<string, unknown> },
    paramsSource?: ParamsSource,
  ) {
    this.#assignment = assignment;
    this.#paramsSource = paramsSource;
  }

  run(stepContext: StepContext): void {
    const { context } = stepContext.snapshot;
    const params = resolveParams(this.#paramsSource, stepContext);
    if (!context) {
      throw new Error(
        'Cannot assign to undefined `context`. Ensure that `context` is defined in the machine config.',
      );
    }
    const args = stepContext.assignArgs();
    const update =
      typeof this.#assignment === 'function'
        ? this.#assignment(args, params)
        : resolvePropertyAssignments(this.#assignment, args, params);
    stepContext.assign(update);
  }
}

function resolvePropertyAssignments(
  assignment: Record<string, unknown>,
  args: object,
  params: unknown,
): Record<string, unknown> {
  const update: Record<string, unknown> = {};
  for (const key of Object.keys(assignment)) {
    const value = assignment[key];
    update[key] = typeof value === 'function' ? value(args, params) : value;
  }
  return update;
}

type Collector = (args: object, params: unknown) => void;

/** Implements `enqueueActions`. The enqueued actions run after the callback returns. */
class EnqueueStep implements PreparedAction {
  readonly #collect: Collector;
  readonly #paramsSource: ParamsSource;

  constructor({ collect }: { collect: Collector }, paramsSource: ParamsSource) {
    this.#collect = collect;
    this.#paramsSource = paramsSource;
  }

  run(stepContext: StepContext): void {
    const params = resolveParams(this.#paramsSource, stepContext);
    const steps = stepContext.collect(this.#collect, params);
    for (let index = 0; index < steps.length; index++) steps[index]!.run(stepContext);
  }
}
