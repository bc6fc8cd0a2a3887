import type { AnyActorRef, AnyMachineSnapshot } from 'xstate';
import { describeError, getErrorMessage, getStackFrames } from '../../masking/describe-error.ts';
import { isRpcError } from '../../../node/api/rpc-error.ts';
import type { ActorCommand } from '../../requests/actor-requests.ts';
import { assertWithinStateLimit, createNotOwnerError } from '../../requests/errors.ts';
import type { Delivery } from '../../store/deliveries.ts';
import { MachineError } from '../commands/machine-error.ts';
import { DeliverySequencer } from '../../state/delivery.ts';
import type { RejectionCommand } from '../commands/receive.ts';
import { ActorSystem } from '../../system/actor-system.ts';
import { type ContextRunner, deliveryContexts } from '../../system/effects/async-context.ts';
import { CommittedStateRegistry } from '../../state/committed-state.ts';
import type { PersistedActor } from '../../state/persisted-actor.ts';
import {
  ACTOR_FAILURE_EVENT,
  type ActorSystemHost,
  type EffectEvent,
} from '../../system/effects/side-effects.ts';
import { stringifyStateValue } from '../../state/states.ts';
import { EffectRunner } from '../effects/effect-runner.ts';
import { logEffectError } from '../effects/log-effect-error.ts';
import type { HostEnvironment } from '../environment/host-environment.ts';
import type { DeliveryUpdates, PersistedChange } from '../../state/stored-state.ts';
import {
  type IdempotencyRecord,
  markAsIncidental,
  markAsUnhandled,
  mayArriveAgain,
} from '../../requests/idempotency.ts';
import type { Inbox, InboxRouter } from './inbox.ts';
import { buildPersistedChange, getDeletionTime } from './persisted-change.ts';
import { logRateLimited } from '../environment/rate-limited-log.ts';
import type { WakeupScheduler } from './wakeup-scheduler.ts';
import { getOwn } from '../../../node/wire/get-own.ts';
import { createSystem, restoreSystem } from './load-system.ts';
import type { ActorLocks } from './actor-locks.ts';

/** Maximum number of actor systems in memory. */
const MAX_CACHED_ACTORS = 4000;

/** Maximum number of one callback's events that wait for the retry of its actor. */
const MAX_HELD_EVENTS = 10_000;

/** Maps the event that settles a promise actor to the `result` label in metrics. */
const PROMISE_RESULTS: Record<string, 'done' | 'error' | undefined> = {
  'xstate.promise.resolve': 'done',
  'xstate.promise.reject': 'error',
  [ACTOR_FAILURE_EVENT]: 'error',
};

/** The events that report the failure of a promise, callback, or observable. */
const FAILURE_EVENTS = new Set([
  'xstate.promise.reject',
  'xstate.observable.error',
  ACTOR_FAILURE_EVENT,
]);

/** A command that the host executes in an actor's queue. */
export type HostCommand = ActorCommand | RejectionCommand;

/** Data that a step commits together with the actor. */
export interface StepOptions {
  /** The command being served, which may create the actor. If it makes the machine fail, nothing is written. */
  command?: HostCommand;
  /** The idempotency record. It and `deliveryUpdates` are written only if the update returns `true`. */
  receipt?: Partial<PersistedChange> | undefined;
  deliveryUpdates?: DeliveryUpdates | undefined;
}

/** The host's settings, and the objects that all turns of an actor share. */
export interface TurnEnvironment extends HostEnvironment {
  locks: ActorLocks;
  wakeups: WakeupScheduler;
  inboxes: InboxRouter;
  runInContext: ContextRunner;
}

/**
 * Holds the actor systems that are in memory, and their running side effects. A step takes a system
 * with `load` and returns it with `commit`, so a step that fails leaves no trace.
 */
export class SystemCache {
  /** The running actions, promises, callbacks, and observables of all actors. */
  readonly invocations: ActorSystemHost['invocations'] = new Map();
  hasStopped = false;
  readonly #environment: TurnEnvironment;
  readonly #effectRunner: EffectRunner;
  readonly #committedStates = new CommittedStateRegistry();
  readonly #sequencer: DeliverySequencer;
  /** By actor ID. The first entry is the least recently used. */
  readonly #cache = new Map<string, ActorSystem>();
  /** Set while `#interrupt` runs a side effect's cleanup. */
  #isInterrupting = false;

  constructor(environment: TurnEnvironment) {
    this.#environment = environment;
    this.#effectRunner = new EffectRunner(environment);
    this.#sequencer = new DeliverySequencer(environment.definitions?.own);
  }

  stop(): void {
    this.hasStopped = true;
    this.#effectRunner.stop();
    this.#environment.runInContext(undefined, () => {
      for (const invocation of this.invocations.values()) invocation({ type: 'xstate.stop' });
    });
  }

  evict(id: string): void {
    this.#cache.delete(id);
  }

  /** Takes the actor's system from the cache, restores it from the store, or creates it. */
  load(id: string, command?: HostCommand): ActorSystem {
    if (this.hasStopped) throw createNotOwnerError();
    const environment = this.#environment;
    const stored = environment.state().actors.get(id);
    const isRetried = command?.type === 'retry';
    const cached = stored && this.#cache.get(id);
    this.#cache.delete(id);
    if (cached && !isRetried) return cached;
    const host = this.#createSystemHost(id);
    if (!stored)
      return createSystem(host, environment, command?.type === 'start' ? command : undefined);
    if (isRetried) return restoreSystem(host, environment, stored, isRetried);
    // The effects that a restore starts don't belong to the request that happens to need the actor.
    return environment.runInContext(undefined, () =>
      restoreSystem(host, environment, stored, isRetried, environment.wakeups.getContexts(id)),
    );
  }

  /**
   * Connects an actor's system to this host. During a shutdown, the failures of side effects are
   * not reported, because the shutdown may be their cause. Those effects stay stored as running.
   */
  #createSystemHost(id: string): ActorSystemHost {
    const environment = this.#environment;
    const { name, machine, logActor, getDelayStart, isShuttingDown, inboxes } = environment;
    return {
      id,
      name,
      machine,
      invocations: this.invocations,
      effectRunner: this.#effectRunner,
      committedStates: this.#committedStates,
      runInContext: environment.runInContext,
      getDelayStart,
      send: (effectEvent) => {
        const { to, from = '', event } = effectEvent;
        if (this.#isInterrupting) return;
        if (FAILURE_EVENTS.has(event.type) && isShuttingDown?.()) return this.#interrupt(to);
        const result = getOwn(PROMISE_RESULTS, event.type);
        if (result) this.#effectRunner.end(to, result);
        if (!this.hasStopped) inboxes.addEvent(id, effectEvent, this.invocations.get(from));
      },
      completeTask: (task, hasFailed) => {
        if (hasFailed && isShuttingDown?.()) return;
        inboxes.add(id, (inbox) => inbox.addCompletedTask(task));
      },
      escalateError: ({ id: task, args }, error) => {
        if (isShuttingDown?.()) return false;
        const { sessionId } = args.self as AnyActorRef;
        inboxes.add(id, (inbox) => inbox.addFailedTask(task, sessionId, error));
        return true;
      },
      logEffectError: (text, rateLimitKey) => logEffectError(environment, id, text, rateLimitKey),
      log: (text, level) => logActor(id, text, level),
      redactedNames: environment.module?.redact,
    };
  }

  /** Keeps an event that a failed actor couldn't process, if its sender is still running. */
  holdEvent(id: string, effectEvent: EffectEvent): void {
    const held = this.invocations.get(effectEvent.from ?? effectEvent.to)?.held;
    if (!held) return;
    if (held.length < MAX_HELD_EVENTS) return void held.push(effectEvent);
    const text = `Dropping an event, because the failed actor already holds ${MAX_HELD_EVENTS} events of a callback. Retry the actor, and return a cleanup function from the callback.`;
    logRateLimited(this.#environment, id, text, 'error');
  }

  /**
   * Stops the invocations of a failed actor, so that a retry restarts them. Nothing can stop a
   * callback without a cleanup function, so its events wait for the retry instead.
   */
  #suspendInvocations(id: string): void {
    this.#effectRunner.holdPermits(() => {
      for (const [key, invocation] of this.#listInvocations(id))
        if (invocation.lacksCleanup) invocation.held ??= [];
        else this.#forget(key);
    });
  }

  /** Gives a retried actor the events that its callbacks sent while it was failed. */
  #releaseEvents(id: string, inbox: Inbox, system: ActorSystem): void {
    for (const [key, invocation] of this.#listInvocations(id)) {
      const { held } = invocation;
      invocation.held = undefined;
      if (held && !system.getRunningLogic(key)) this.#forget(key);
      else for (const effectEvent of held ?? []) inbox.addEvent(effectEvent);
    }
  }

  #listInvocations(id: string) {
    return [...this.invocations].filter(([, { actor }]) => actor === id);
  }

  /**
   * Stops the invocations of a failed or waiting actor, which is deleted without a last step.
   *
   * @param before the actor's record before the request to end it
   */
  stopIfDeleted(id: string, before: PersistedActor): void {
    // As in XState, a child that outlives a finished actor can complete its work.
    if (before.status !== 'active' && before.status !== 'error') return;
    if (this.hasStopped || this.#environment.state().actors.get(id)) return;
    this.#effectRunner.holdPermits(() => {
      for (const [key] of this.#listInvocations(id)) this.#forget(key);
    });
  }

  /** Interrupts a side effect, and lets a retry start it again. */
  #forget(key: string): void {
    this.#interrupt(key);
    this.invocations.delete(key);
  }

  /** Stops a side effect without telling its actor, so the events of its cleanup are dropped too. */
  #interrupt(key: string): void {
    const invocation = this.invocations.get(key);
    if (!invocation) return;
    this.invocations.set(key, () => {}); // Keeps this host from starting it again.
    this.#isInterrupting = true;
    invocation({ type: 'xstate.stop' });
    this.#isInterrupting = false;
    this.#effectRunner.end(key);
  }

  /**
   * Commits a step, and then starts its side effects.
   *
   * @param wasApplied whether the step's update returned `true`, as it does if a transition handled its event
   */
  async commit(
    id: string,
    inbox: Inbox,
    system: ActorSystem,
    wasApplied: boolean,
    { command, receipt, deliveryUpdates }: StepOptions = {},
  ): Promise<AnyMachineSnapshot> {
    const { state, isFull, writer, now, logActor } = this.#environment;
    const before = state().actors.get(id);
    const unhandled =
      command && receipt && !wasApplied && mayArriveAgain(command)
        ? markAsUnhandled(receipt as IdempotencyRecord, now())
        : undefined;
    const isNewFailure = before?.status !== 'error' || command?.type === 'retry';
    const hasFailed = system.snapshot.status === 'error' && isNewFailure;
    // Nothing was written, so the command has no effect.
    if (hasFailed && command) throw new MachineError(system.snapshot.error);

    let actor = before;
    if (system.hasChanged) {
      const change = buildPersistedChange(id, system, before, this.#environment);
      if (command && isFull?.())
        assertWithinStateLimit(id, before, change.actor, measureSent(system.output.sent));
      actor = change.actor;
      // Discard the outgoing events of a failed step. A retry resumes from the previous state and
      // sends them again.
      const sent = system.output.sent.splice(0);
      if (sent.length > 0 && !hasFailed) change.sent = this.#createDeliveries(id, sent, command);
      if (wasApplied) Object.assign(change, receipt);
      if (change.asked && command?.type === 'send' && system.hasOnlyIncidentalEffects)
        change.asked = markAsIncidental(change.asked);
      try {
        await writer.commitStep(change, unhandled, wasApplied ? deliveryUpdates : undefined);
      } catch (error) {
        const mayBeStored = isRpcError(error) && !error.isDefinite;
        if (change.sent && !mayBeStored) this.#sequencer.release(change.sent);
        throw error;
      }
    } else {
      await writer.commitStep(undefined, unhandled);
    }

    if (hasFailed) {
      logActor(id, describeFailure(system.snapshot), 'error');
      this.#suspendInvocations(id);
    } else if (command?.type === 'retry') this.#releaseEvents(id, inbox, system);
    // `actor` is undefined if the event didn't create one.
    if (actor && !this.hasStopped) this.#afterCommit(id, inbox, system, actor);
    return system.snapshot;
  }

  /** Converts a step's outgoing events to outbox entries, and remembers the async context of each. */
  #createDeliveries(
    id: string,
    sent: ActorSystem['output']['sent'],
    cause: HostCommand | undefined,
  ): Delivery[] {
    const { name, now, version } = this.#environment;
    const events = sent.map(({ event }) => event);
    const sender = { machine: name, id };
    const deliveries = this.#sequencer.createDeliveries(events, sender, now(), cause, version?.());
    deliveries.forEach(({ key }, index) => deliveryContexts.set(key, sent[index]?.context));
    return deliveries;
  }

  /** Schedules the actor's next wakeup, caches the actor, and starts its side effects. */
  #afterCommit(id: string, inbox: Inbox, system: ActorSystem, storedActor: PersistedActor): void {
    const { now, logActor, wakeups, inboxes, runInContext } = this.#environment;
    const effects = system.afterCommit(now());
    const { dueAt } = system;
    const contexts = dueAt === undefined ? undefined : system.timerContexts;
    wakeups.set(id, getDeletionTime(storedActor) ?? dueAt, contexts);
    // If serialization lost information, don't cache. The next event then sees the stored form, as
    // it would after a restart.
    if (!system.isLossy) this.#cache.set(id, system);
    if (this.#cache.size > MAX_CACHED_ACTORS)
      this.#cache.delete(this.#cache.keys().next().value as string);
    if (effects.length === 0) return;
    const runEffects = () => {
      for (const { run, context } of effects) {
        try {
          runInContext(context, run);
        } catch (error) {
          logActor(
            id,
            `Subscriber failed: ${getErrorMessage(error)}${getStackFrames(error)}`,
            'error',
          );
        }
      }
    };
    inboxes.collect(id, inbox, () => this.#effectRunner.holdPermits(runEffects));
  }
}

/**
 * Returns how many characters of outgoing events count toward the state limit. The sender's ID,
 * which each outbox entry repeats, doesn't count, so that a long ID can't keep an actor from finishing.
 */
function measureSent(sent: ActorSystem['output']['sent']): number {
  let length = 0;
  for (const outgoing of sent) {
    const { event, to } = outgoing.event;
    length += event.length + to.machine.length + to.id.length + (to.sessionId?.length ?? 0);
  }
  return length;
}

const describeFailure = ({ value, error }: AnyMachineSnapshot): string =>
  `Actor failed in state "${stringifyStateValue(value)}" and stays failed until you retry or delete it: ${describeError(error)}`;
