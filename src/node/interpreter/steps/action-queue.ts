import {
  type AnyEventObject,
  cancel,
  emit,
  raise,
  sendTo,
  SpecialTargets,
  spawnChild,
  stopChild,
} from 'xstate';
import { evaluateGuard } from './guards.ts';
import type { PreparedAction, StepContext } from './step.ts';
import { AssignStep, BuiltinStep, EmitStep } from './prepare-action.ts';
import {
  type Action,
  type BuiltinAction,
  asBuiltinAction,
  type Guard,
  IS_CHECKED,
  throwLateEnqueue,
} from '../../xstate/interpreter-internals.ts';

const event = { type: '' };
/**
 * Sample built-in actions. Only their `resolve`, `retryResolve`, and `execute` functions are used.
 */
const builtins = {
  cancel: asBuiltinAction(cancel('')),
  emit: asBuiltinAction(emit(event)),
  raise: asBuiltinAction(raise(event)),
  sendTo: asBuiltinAction(sendTo('', event)),
};

interface DelayOptions {
  id?: unknown;
  delay?: unknown;
}

/**
 * Implements the `enqueue` argument of `enqueueActions`. XState creates a new `enqueue` for each
 * call. This one is reused for the actor's lifetime, so it is only valid until the callback
 * returns.
 */
export class ActionQueue {
  readonly #step: StepContext;
  readonly #enqueue: object;
  readonly #check: (guard: Guard) => boolean;
  /** Set only while a callback runs. */
  #steps: PreparedAction[] | undefined;

  constructor(stepContext: StepContext) {
    this.#step = stepContext;
    this.#check = (guard) => evaluateGuard(guard, stepContext.event, stepContext.snapshot);
    this.#enqueue = this.#createEnqueue();
  }

  /** Calls an `enqueueActions` callback and returns the actions that it enqueued. */
  collect(
    collect: (args: object, params: unknown) => void,
    params: unknown,
  ): readonly PreparedAction[] {
    const { snapshot, event: current, scope } = this.#step;
    const steps: PreparedAction[] = [];
    this.#steps = steps;
    const args = {
      context: snapshot.context,
      event: current,
      enqueue: this.#enqueue,
      check: this.#check,
      self: scope.self,
      system: scope.system,
    };
    try {
      collect(args, params);
    } finally {
      this.#steps = undefined;
    }
    return steps;
  }

  #createEnqueue(): object {
    const add = (step: PreparedAction) => {
      if (this.#steps) this.#steps.push(step);
      else if (IS_CHECKED in this.#step.scope) throwLateEnqueue();
    };
    const addAction = (action: unknown) => add(this.#step.prepareAction(action as Action));
    const addBuiltin = (kind: BuiltinAction, definition: object) =>
      add(new BuiltinStep(kind, definition));
    const addSend = (to: unknown, sentEvent: unknown, options?: DelayOptions) =>
      addBuiltin(builtins.sendTo, { to, event: sentEvent, id: options?.id, delay: options?.delay });
    return Object.assign((action: unknown) => addAction(action), {
      assign: (assignment: never) => add(new AssignStep({ assignment })),
      cancel: (sendId: unknown) => addBuiltin(builtins.cancel, { sendId }),
      emit: (emittedEvent: unknown) =>
        typeof emittedEvent === 'function'
          ? addBuiltin(builtins.emit, { event: emittedEvent })
          : add(new EmitStep(emittedEvent as AnyEventObject)),
      raise: (raisedEvent: unknown, options?: DelayOptions) =>
        addBuiltin(builtins.raise, { event: raisedEvent, id: options?.id, delay: options?.delay }),
      sendTo: addSend,
      sendParent: (sentEvent: unknown, options?: DelayOptions) =>
        addSend(SpecialTargets.Parent, sentEvent, options),
      spawnChild: (...args: [never]) => addAction(spawnChild(...args)),
      stopChild: (actor: never) => addAction(stopChild(actor)),
    });
  }
}
