import {
  type AnyEventObject,
  type AnyTransitionDefinition,
  type Observer,
  getNextTransitions,
} from 'xstate';
import { isXStateEvent, isErrorEvent } from '../../node/statechart/events.ts';
import { omitPreempted } from '../../node/interpreter/fast.ts';
import { deliverEvent, getCurrentSnapshot } from '../../node/xstate/actor-internals.ts';
import type { ActorHooks, CustomAction } from '../../node/xstate/intercept-actors.ts';
import { getParentActor, isPromiseLogic, isStateMachine } from '../../node/xstate/internals.ts';
import { findSizeProblem, serializeOutgoingEvent } from '../state/delivery.ts';
import type { SentEvent } from '../store/deliveries.ts';
import { type Copies, copyData } from '../values/copies/copy-data.ts';
import { reclaim } from '../values/copies/working-copy.ts';
import { indexConfigPaths } from '../state/config-paths.ts';
import type { DataIsolation } from './effects/data-isolation.ts';
import {
  type DurableRoute,
  encodeDurableTarget,
  resolveDurableTarget,
} from './effects/durable-target.ts';
import type { AsyncContext } from './effects/async-context.ts';
import type { EffectQueue } from './effects/effect-queue.ts';
import type { ActionTask, PersistedSystem } from '../state/persisted-actor.ts';
import {
  type ActorSystemHost,
  detachActorLogic,
  getEffectName,
  runAction,
} from './effects/side-effects.ts';
import { isQueued, type StartRecord, type SystemActor } from '../state/system-actor.ts';
import type { ActorTimerScheduler } from './effects/timer-scheduler.ts';

/**
 * The maximum number of microsteps in one macrostep, and of events that actors exchange in response
 * to one input. Exceeding it is reported as an infinite loop.
 */
export const MAX_STEPS = 10_000;

/**
 * Takes over from XState everything that leaves a durable actor's system or must survive a restart:
 * actor IDs, timers, custom actions, invoked logic, and events to other durable actors.
 */
export class ActorInterceptor implements ActorHooks<SystemActor> {
  /** The events that the root emitted since the last write. */
  readonly emitted: AnyEventObject[] = [];
  /** The events sent to other durable actors since the last write. */
  readonly sent: { event: SentEvent; context: AsyncContext }[] = [];
  /** The transitions that the root took since the last write. */
  readonly transitions: AnyTransitionDefinition[] = [];
  /** Whether actors are being restored. XState then repeats events that were already processed. */
  isRestoring = true;
  /** Whether a restored promise, callback, or observable must be started again. */
  hasRestarts = false;
  /** The time of the input that is being processed. */
  now = 0;
  /** The due time of the timer whose event is being processed, if any. */
  dueAt: number | undefined;
  /** The type of the event that a timer or a request delivered, until it takes a transition. */
  inputType: string | undefined;
  /** The number of events that actors exchanged in response to the current input. */
  relayCount = 0;
  /** Whether an actor has received the error of a child in the current step. */
  hasRelayedError = false;
  /**
   * Ends the `sessionId` of each new child. The counter alone would repeat after the storage is
   * restored to an earlier point.
   */
  suffix = '';
  readonly #host: ActorSystemHost;
  readonly #persisted: PersistedSystem;
  readonly #rootSessionId: string;
  readonly #timers: ActorTimerScheduler;
  readonly #effects: EffectQueue;
  readonly #isolation: DataIsolation;
  /** The transitions of the root's current macrostep. They don't count if it throws. */
  readonly #pendingTransitions: AnyTransitionDefinition[] = [];

  constructor(
    host: ActorSystemHost,
    persisted: PersistedSystem,
    rootSessionId: string,
    timers: ActorTimerScheduler,
    effects: EffectQueue,
    isolation: DataIsolation,
  ) {
    this.#isolation = isolation;
    this.#host = host;
    this.#persisted = persisted;
    this.#rootSessionId = rootSessionId;
    this.#timers = timers;
    this.#effects = effects;
  }

  identify(actor: SystemActor): { id: string; sessionId: string } {
    const { snapshot, id } = actor.options;
    if (snapshot) {
      snapshot.children ??= {}; // XState requires this property.
      return { id: snapshot.id ?? (id as string), sessionId: snapshot.sessionId };
    }
    const number = this.#persisted.count++;
    const suffix = getParentActor(actor) ? `:${number}${this.suffix}` : '';
    return { id: id ?? `x:${number}`, sessionId: `${this.#rootSessionId}${suffix}` };
  }

  prepare(actor: SystemActor): Observer<unknown> {
    const effects = this.#effects;
    const parent = getParentActor(actor) as SystemActor | undefined;
    if (parent) (parent.startedChildren ??= new Set()).add(actor);
    else this.#prepareRoot(actor);
    effects.attachActor(actor);
    actor.microstepCount = 0;
    const { logic } = actor;
    if (!isStateMachine(logic) && logic.start) {
      actor.isPromise = isPromiseLogic(logic);
      actor.began = this.#recordStart(actor);
      detachActorLogic(actor, this.#host, effects, this.#isolation);
    }
    return {
      next: (value) => {
        actor.microstepCount = 0;
        if (!parent)
          for (const taken of this.#pendingTransitions.splice(0)) this.transitions.push(taken);
        if (!this.isRestoring)
          effects.notify(actor, { kind: 'next', getValue: this.#isolation.captureLater(value) });
      },
      error: (value) =>
        effects.notify(actor, { kind: 'error', getValue: this.#isolation.captureLater(value) }),
      complete: () => effects.notify(actor, { kind: 'complete' }),
    };
  }

  #prepareRoot(root: SystemActor): void {
    this.#effects.attachSystem(root.system);
    const { stop } = root;
    // A side effect must stop the actor in a step, or only the copy in memory would stop.
    root.stop = () => {
      if (this.#effects.isInStep) return stop.call(root);
      root.send({ type: 'xstate.stop' });
      return root;
    };
  }

  /** The context can hold constants, which all actors share. The objects in inputs keep their identity. */
  copyInitialContext(actor: SystemActor, context: unknown): unknown {
    const inputs = [actor, ...(actor.startedChildren ?? [])].map(({ options }) => options.input);
    const copies: Copies = new Map();
    copyData(inputs, copies);
    for (const part of copies.keys()) copies.set(part, part);
    return copyData(context, copies);
  }

  execute({ exec, params, info: { context, event, self } }: CustomAction): void {
    if (!indexConfigPaths(this.#host.machine).has(exec)) {
      throw new Error(
        'An inline function in enqueue() cannot restart after a crash. Name it in setup({ actions }), and pass its data in params.',
      );
    }
    const data = this.#isolation.capture({ args: { context, event, self }, params });
    const task = { id: crypto.randomUUID(), exec, ...data };
    this.#persisted.tasks = [...this.#persisted.tasks, task];
    this.queueAction(task, (self as SystemActor).system);
  }

  queueAction(task: ActionTask, system: SystemActor['system'], isRestarted = false): void {
    this.#effects.add(() => runAction(this.#host, task, system, isRestarted));
  }

  emit(actor: SystemActor, event: AnyEventObject): void {
    if (!this.#effects.isInStep) return this.#effects.emitNow(actor, event);
    const value = this.#isolation.capture(event);
    if (!getParentActor(actor)) this.emitted.push(value);
    this.#effects.notify(actor, { kind: 'emit', value });
  }

  onMicrostep(actor: SystemActor, transitions: readonly AnyTransitionDefinition[]): void {
    if (!getParentActor(actor)) {
      const historyValue = getCurrentSnapshot(actor)?.historyValue;
      this.#pendingTransitions.push(...omitPreempted(transitions, historyValue));
    }
    // If a delay isn't a number, XState raises its event without a timer.
    const [first] = transitions;
    if (first && 'delay' in first && first.eventType !== this.inputType)
      throw createDelayError(first.eventType, 'not a number');
    this.inputType = undefined;
    if (++actor.microstepCount <= MAX_STEPS) return;
    throw new Error(
      `Infinite loop detected: the machine has processed more than ${MAX_STEPS} microsteps without reaching a stable state. Check its eventless transitions and raised events for a cycle.`,
    );
  }

  readonly relay = (
    source: SystemActor | undefined,
    target: SystemActor,
    event: AnyEventObject,
  ): void => {
    if (this.isRestoring) return;
    if (!this.#effects.isInStep) {
      // As in XState, a callback can still send events from its cleanup function.
      const from = source?.isStopping ? undefined : source?.sessionId;
      return this.#host.send({ to: target.sessionId, from, event: reclaim(event) });
    }
    const to = resolveDurableTarget(source, target, event);
    if (to) return this.sendToDurableActor({ to, from: (source as SystemActor).sessionId }, event);
    if (++this.relayCount > MAX_STEPS) {
      throw new Error(
        `Possible infinite loop: actors exchanged ${MAX_STEPS} events without reaching a stable state`,
      );
    }
    this.hasRelayedError ||= isErrorEvent(String(event?.type));
    deliverEvent(target, event);
  };

  readonly scheduler: ActorHooks<SystemActor>['scheduler'] = {
    schedule: (source, target, event, delayMs, id) => {
      const to = resolveDurableTarget(source, target, event);
      const from = source.sessionId;
      const receiver = to ? encodeDurableTarget({ to, from }) : target.sessionId;
      if (Number.isNaN(delayMs) && !(source === target && ignoresTimer(source, event)))
        throw createDelayError(event.type, 'NaN');
      const at = this.#getDueTime(delayMs);
      this.#timers.schedule(
        { id, at, source: from, target: receiver, event },
        this.#effects.context,
      );
    },
    cancel: ({ sessionId }, id) => this.#timers.cancel(sessionId, id),
    cancelAll: ({ sessionId }) => this.#timers.cancelAll(sessionId),
  };

  /** An oversized event fails its step. The step of a delayed one is committed, so it becomes a dead letter. */
  sendToDurableActor(route: DurableRoute, event: AnyEventObject, { isDelayed = false } = {}): void {
    const { name: machine, id } = this.#host;
    const text = serializeOutgoingEvent(event, { machine, id });
    const problem = findSizeProblem(event.type, text);
    if (problem && !isDelayed) throw new Error(problem);
    this.sent.push({
      event: { ...route, type: event.type, event: text, ...(problem && { problem }) },
      context: this.#effects.context,
    });
  }

  /**
   * A delay counts from when it is scheduled, which can be long after its step began. With a journal,
   * `Date` is frozen at the start of the step, and a replay must get the same due time.
   */
  #getDueTime(delayMs: number): number {
    const { getDelayStart } = this.#host;
    if (getDelayStart && delayMs > 0 && !this.#persisted.journal) return getDelayStart() + delayMs;
    return this.now + (delayMs || 0); // Like `setTimeout`, treats NaN as 0.
  }

  /**
   * Returns the start time and the start count of a promise, callback, or observable. A promise with a
   * concurrency limit is recorded as queued until it reports its start.
   */
  #recordStart(actor: SystemActor): StartRecord {
    const { invocations, effectRunner } = this.#host;
    const stored = actor.options.snapshot;
    const isLimited = actor.isPromise && effectRunner.hasConcurrencyLimit(getEffectName(actor));
    if (!stored) {
      const { now: at, dueAt } = this;
      if (isLimited) return { at: undefined, times: 0, dueAt: dueAt ?? at };
      return { at, times: 1, ...(dueAt !== undefined && { dueAt }) };
    }
    const { at, times, dueAt } = stored.began ?? { at: undefined, times: 1 };
    const isRestart = stored.status === 'active' && !invocations.has(actor.sessionId);
    this.hasRestarts ||= isRestart;
    if (isRestart && (isLimited || isQueued(stored.began)))
      return { at: undefined, times, dueAt: dueAt ?? at ?? 0 };
    return { at, times: times + Number(isRestart), ...(dueAt !== undefined && { dueAt }) };
  }
}

const createDelayError = (eventType: string, value: string) =>
  new TypeError(
    `The delay of "${eventType}" is ${value}. If it reads a context property that is missing from existing actors, add that property in migrate.`,
  );

/** A correct machine can leave a timer's state immediately, or guard the timer of an optional deadline. */
function ignoresTimer(actor: SystemActor, event: AnyEventObject): boolean {
  const snapshot = getCurrentSnapshot(actor);
  if (snapshot.status !== 'active' || !snapshot.can(event)) return true;
  if (!isXStateEvent(event.type)) return false;
  // A wildcard also matches the event of an `after` that is canceled or whose guard fails.
  const transitions = getNextTransitions(snapshot);
  return (
    transitions.some(({ eventType }) => eventType === '*') &&
    transitions.every(({ eventType, guard }) => eventType !== event.type || guard)
  );
}
