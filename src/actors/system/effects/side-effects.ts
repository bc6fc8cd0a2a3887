import {
  type AnyActorLogic,
  type AnyEventObject,
  type AnyStateMachine,
  fromCallback,
} from 'xstate';
import type { Log } from '../../../node/api/log.ts';
import { runWithErrorBoundary } from '../../../node/runtime/error-boundary.ts';
import { getActorScope, getCurrentSnapshot } from '../../../node/xstate/actor-internals.ts';
import { assertNoReturnedAction } from '../../../node/xstate/ignored-actions.ts';
import { isCallbackLogic } from '../../../node/xstate/internals.ts';
import {
  getErrorMessage,
  getMessageAndStack,
  getStackFrames,
} from '../../masking/describe-error.ts';
import { type Copies, copyData } from '../../values/copies/copy-data.ts';
import { guardLostInstance } from '../../values/lost-instances.ts';
import { defineOwnProperty } from '../../values/properties.ts';
import { lend, reclaim } from '../../values/copies/working-copy.ts';
import type { ContextRunner } from './async-context.ts';
import { CommittedStateRegistry } from '../../state/committed-state.ts';
import { indexConfigPaths } from '../../state/config-paths.ts';
import type { EffectQueue } from './effect-queue.ts';
import type { DataIsolation } from './data-isolation.ts';
import type { ActionTask } from '../../state/persisted-actor.ts';
import { isQueued, isSuspended, type SystemActor } from '../../state/system-actor.ts';

/** A promise, callback, observable or action to run. */
export interface SideEffect {
  /** The child's `sessionId` or the action's task ID. It is stable across restarts. */
  key: string;
  /** The ID of the durable actor that owns the side effect. */
  actor: string;
  /** The name of the side effect in the machine, such as its `src`. */
  name: string;
  /** The time at which the side effect was first due, in milliseconds since the Unix epoch. */
  dueAt: number;
  run(): unknown;
  fail(error: unknown): void;
  /** Receives the errors that the side effect doesn't catch. Defaults to `fail`. */
  onUncaught?(error: unknown): void;
}

/** An event that a promise, callback, observable, or action sends to an actor of its system. */
export interface EffectEvent {
  /** The receiver's `sessionId`. */
  to: string;
  /** The sender's `sessionId`, if the event must be dropped once the sender has stopped. */
  from?: string | undefined;
  /** Whether the receiver is a machine that must fail with `event.error`. */
  isFailure?: true;
  /** Whether the event has already failed its actor. If it would do that again, it is rejected. */
  isRepeated?: true;
  event: AnyEventObject;
}

/** Passes an event to a running side effect. */
interface Invocation {
  (event: AnyEventObject): void;
  /** For a promise, callback, or observable, the ID of its durable actor. */
  actor?: string;
  /** Set for a callback that returned no cleanup function. */
  lacksCleanup?: true;
  /** Set for such a callback while its actor is failed: the events that wait for the retry. */
  held?: EffectEvent[] | undefined;
}

/** What an `ActorSystem` needs from its host. */
export interface ActorSystemHost {
  id: string;
  /** The name that references use for this machine. */
  name: string;
  machine: AnyStateMachine;
  /**
   * The event receivers of running actions, promises, callbacks, and observables, by
   * `SideEffect.key`. These side effects keep running while the actor system is evicted from
   * memory.
   */
  invocations: Map<string, Invocation>;
  /** Runs side effects. Promises are subject to their configured limits. */
  effectRunner: {
    begin(call: SideEffect): void;
    run(call: SideEffect): Promise<void>;
    end(key: string): void;
    hasConcurrencyLimit(name: string): boolean;
    isAbandoned(key: string): boolean;
  };
  committedStates: CommittedStateRegistry;
  runInContext: ContextRunner;
  /** Returns the latest cluster time that it can be now. Without it, delays count from the start of their step. */
  getDelayStart?: (() => number) | undefined;
  send(event: EffectEvent): void;
  /** Reports that an action has finished. */
  completeTask(id: string, hasFailed: boolean): void;
  /**
   * Reports an error that must fail an action's machine. Returns `true` if the host does that,
   * which also completes the task.
   */
  escalateError?(task: ActionTask, error: unknown): boolean;
  /** Logs an error that a side effect didn't catch, even after the host has stopped. */
  logEffectError(text: string, rateLimitKey?: string): void;
  log: Log;
  /** The properties that the `log` action hides. */
  redactedNames?: readonly string[] | undefined;
}

/** Creates a host for a system whose side effects never run. */
export function createInertHost(id: string, machine: AnyStateMachine): ActorSystemHost {
  const noop = () => {};
  return {
    id,
    name: machine.id,
    machine,
    invocations: new Map(),
    effectRunner: {
      begin: noop,
      run: async () => {},
      end: noop,
      hasConcurrencyLimit: () => false,
      isAbandoned: () => false,
    },
    committedStates: new CommittedStateRegistry(),
    runInContext: (_, run) => run(),
    send: noop,
    completeTask: noop,
    logEffectError: noop,
    log: noop,
  };
}

/** The type of the event that makes an actor fail as if its logic had thrown. */
export const ACTOR_FAILURE_EVENT = 'maelstate.failure';

/** The type of the event with which a queued promise reports that it has started. */
export const PROMISE_STARTED_EVENT = 'maelstate.started';

const STOP = 'xstate.stop';

/** Returns the name of a promise, callback, or observable in `limits`, metrics, and logs. */
export const getEffectName = ({ src, id }: SystemActor): string =>
  typeof src === 'string' ? src.replace(/^xstate\.invoke\.\d+\./, '') : id;

/** Runs a custom action on a copy of its arguments, unless it is already running. */
export function runAction(
  host: ActorSystemHost,
  task: ActionTask,
  system: unknown,
  isRestarted: boolean,
): void {
  const { id: actor, invocations, effectRunner, completeTask, escalateError } = host;
  const { id, exec, args, params } = task;
  if (invocations.has(id)) return;
  invocations.set(id, () => {});
  const copies: Copies = new Map();
  let misuse: Error | undefined;
  let hasLostInstance = false;
  const read = (value: unknown) => {
    const copy = lend(value, copies);
    for (const part of isRestarted ? copies.values() : [])
      hasLostInstance = guardLostInstance(part, (error) => (misuse ??= error)) || hasLostInstance;
    return copy;
  };
  // One step can have thousands of actions, so each copies only the arguments that it reads.
  const given: Record<string, unknown> = { self: args.self, system };
  for (const name of ['context', 'event'] as const) {
    const set = (value: unknown) => (defineOwnProperty(given, name, value), value);
    const get = () => set(read(args[name]));
    Object.defineProperty(given, name, { get, set, enumerable: true, configurable: true });
  }
  let result: unknown;
  const outcome = createActionOutcome(host.logEffectError);
  const checkResult = (value: unknown) => {
    try {
      assertNoReturnedAction(value, () => `Action ${indexConfigPaths(host.machine).get(exec)}`);
    } catch (error) {
      misuse ??= error as Error;
    }
    return value;
  };
  // The runner calls the action synchronously, so the lines below see its result or failure.
  const finished = effectRunner.run({
    key: id,
    actor,
    name: 'an action',
    dueAt: 0,
    run: () => {
      result = exec(given, read(params));
      return result instanceof Promise ? result.then(checkResult) : checkResult(result);
    },
    fail: outcome.fail,
  });
  const isAsync = typeof (result as Partial<PromiseLike<unknown>> | null)?.then === 'function';
  const finish = () => {
    const context = copies.get(args.context as object);
    // The guard of a lost instance would look like a change.
    if (context && !hasLostInstance && reclaim(context) !== args.context)
      misuse ??= new Error('An action changed the context in place. Use assign() instead.');
    if (misuse && misuse !== outcome.error) outcome.fail(misuse);
    if (!outcome.hasFailed || !escalateError?.(task, outcome.error))
      completeTask(id, outcome.hasFailed);
  };
  // A synchronous action completes in the same write as its last event, so a crash can't separate them.
  if (isAsync) void finished.then(finish);
  else finish();
}

/** Records and logs the error of an action. See `createErrorHandlers` for why this is a separate function. */
function createActionOutcome(logEffectError: ActorSystemHost['logEffectError']) {
  const outcome = {
    hasFailed: false,
    error: undefined as unknown,
    fail: (error: unknown) => {
      outcome.hasFailed = true;
      outcome.error = error;
      logEffectError(`Action failed: ${getErrorMessage(error)}${getStackFrames(error)}`);
    },
  };
  return outcome;
}

/**
 * Creates the error handlers of a promise, callback, or observable. Every timer and connection that
 * the invocation causes holds them in its async context, possibly for weeks. They must therefore not
 * share a scope with a closure that refers to the actor, its input, or its result.
 */
function createErrorHandlers({ send, logEffectError }: ActorSystemHost, to: string, name: string) {
  const fail = (error: unknown) =>
    send({ to, from: to, event: reclaim({ type: ACTOR_FAILURE_EVENT, error }) });
  // The invocation may have ended, or may only have opened the connection on which other code threw.
  const onUncaught = (error: unknown) => {
    const heading = `Uncaught error in "${name}", or in a timer or connection that it created`;
    logEffectError(`${heading}: ${getMessageAndStack(error)}`, heading);
    fail(error);
  };
  return { fail, onUncaught };
}

/**
 * Runs the logic of a promise, callback, or observable outside the actor system, so that it
 * outlives the in-memory system. The actor in the system becomes a proxy that forwards events and
 * receives results.
 */
export function detachActorLogic(
  actor: SystemActor,
  host: ActorSystemHost,
  effects: EffectQueue,
  isolation: DataIsolation,
): void {
  const { invocations, effectRunner } = host;
  const { sessionId, options, isPromise } = actor;
  const isRestored = options.snapshot !== undefined;
  let isFinished = false;
  const logic = actor.logic as AnyActorLogic;
  const start = (initial: object) => {
    // Don't restart it if a timer that expired during downtime exited the invoking state.
    if (isFinished && isRestored) return;
    if (isSuspended(actor)) return;
    // The logic gets its own snapshot, because the system's snapshot is discarded if a write fails.
    const input = lend(getCurrentSnapshot(actor).input);
    const running = { ...copyData({ ...initial, input: undefined }), input };
    startDetachedLogic(actor, logic, host, running);
  };
  const queueStart = (initial: object) => {
    if (invocations.has(sessionId)) return; // It was started by a system that has been discarded.
    const restarts = isRestored ? (isPromise ? 'promise' : 'other') : undefined;
    effects.add(() => start(initial), restarts);
  };
  const stop = () => {
    if (invocations.get(sessionId)?.held) return;
    invocations.get(sessionId)?.({ type: STOP });
    invocations.delete(sessionId);
    effectRunner.end(sessionId);
  };
  const transition: AnyActorLogic['transition'] = (snapshot, event, scope) => {
    const isResult = /^xstate\.(promise|observable)\./.test(event.type);
    const next = isResult ? logic.transition(snapshot, event, scope) : snapshot;
    isFinished ||= [STOP, ACTOR_FAILURE_EVENT].includes(event.type) || next.status !== 'active';
    if (isFinished) effects.add(stop);
    else if (!isResult) {
      const sent = isolation.capture(event);
      effects.add(() => invocations.get(sessionId)?.(lend(sent)));
    }
    if (event.type === ACTOR_FAILURE_EVENT) throw event.error;
    return event.type === STOP ? { ...next, status: 'stopped' } : next;
  };
  actor.logic = Object.create(logic, {
    start: { value: queueStart },
    transition: { value: transition },
  });
}

/** Returns an equivalent of a callback's logic that records whether the callback can be stopped. */
function watchCleanup({ config }: AnyActorLogic, invocation: Invocation): AnyActorLogic {
  return fromCallback((args) => {
    const cleanup = (config as (args: object) => (() => void) | undefined)(args);
    if (typeof cleanup === 'function') return cleanup;
    invocation.lacksCleanup = true;
    return undefined;
  });
}

/** Starts an actor's original logic, and registers the invocation that passes events to it. */
function startDetachedLogic(
  actor: SystemActor,
  original: AnyActorLogic,
  host: ActorSystemHost,
  initial: object,
): void {
  const { id, invocations, effectRunner, send } = host;
  const { sessionId, isPromise } = actor;
  let running = initial;
  const self: SystemActor = Object.create(actor, { getSnapshot: { value: () => running } });
  const scope = { ...getActorScope(actor), self };
  const name = getEffectName(actor);
  const { fail, onUncaught } = createErrorHandlers(host, sessionId, name);
  const applyEvent = (event: AnyEventObject) => {
    self.isStopping = event.type === STOP;
    try {
      const next = logic.transition(running, event, scope);
      // XState reports that a promise has settled only while its snapshot is active.
      if (!effectRunner.isAbandoned(sessionId)) running = next;
    } finally {
      self.isStopping = false;
    }
  };
  const invocation: Invocation = (event) =>
    void runWithErrorBoundary({ take: onUncaught }, () => applyEvent(event));
  invocation.actor = id;
  const logic = isCallbackLogic(original) ? watchCleanup(original, invocation) : original;
  invocations.set(sessionId, invocation);
  const effect: SideEffect = {
    key: sessionId,
    actor: id,
    name,
    dueAt: actor.began?.dueAt ?? actor.began?.at ?? 0,
    run: () => {
      if (isQueued(actor.began))
        send({ to: sessionId, from: sessionId, event: { type: PROMISE_STARTED_EVENT } });
      try {
        return logic.start?.(running, scope);
      } catch (error) {
        // A promise creator that throws is an ordinary rejection.
        return isPromise ? fail(error) : onUncaught(error);
      }
    },
    fail,
    onUncaught,
  };
  if (isPromise) effectRunner.begin(effect);
  else void effectRunner.run(effect);
}
