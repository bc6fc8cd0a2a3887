import type { AnyMachineSnapshot } from 'xstate';
import { RpcError } from '../../../node/api/rpc-error.ts';
import { getErrorMessage } from '../../masking/describe-error.ts';
import { maskText } from '../../masking/mask-text.ts';
import { getNextVersion } from '../../state/stored-state.ts';
import { MAX_STEPS } from '../../system/actor-interceptor.ts';
import type { ActorSystem } from '../../system/actor-system.ts';
import { MigrationBlockedError } from '../../system/restore.ts';
import { WAITS_FOR_FIX } from '../../state/states.ts';
import { ACTOR_FAILURE_EVENT, type EffectEvent } from '../../system/effects/side-effects.ts';
import { isStorageFailure, RejectedWriteError } from '../environment/actor-writer.ts';
import type { CrashLoopGuard } from '../crash-loops/crash-loop-guard.ts';
import type { ActorUpdate } from '../environment/host-environment.ts';
import { Inbox } from './inbox.ts';
import { logRateLimited } from '../environment/rate-limited-log.ts';
import type { StepOptions, SystemCache, TurnEnvironment } from './system-cache.ts';
import { takeStart } from '../../../node/wire/quote.ts';

/** How many expired timers of one actor get a separate write. The rest fire together. */
const MAX_TIMER_STEPS = 100;

/** The first and the longest delay before a step is repeated while storage is unavailable. */
const MIN_RETRY_MS = 50;
export const MAX_RETRY_MS = 1000;

/** With an `ActorSource`, how often a timer whose step failed is tried again, and until how long after its time. */
const TIMER_RETRY_MS = 500;
const TIMER_RETRY_WINDOW_MS = 2000;

/** Limit on the error message that a waiting actor stores, in characters. */
const MAX_CAUSE_LENGTH = 4000;

const REPEATED_FAILURE =
  "Rejected a callback's event that failed again after a retry. The callback wasn't restarted, because it has no cleanup function. If the actor waits for it, restart the service, and return a cleanup function.";

/** One operation's exclusive access to an actor. It lasts until `inbox` is empty. */
export interface Turn {
  id: string;
  inbox: Inbox;
  /** Whether the actor's interrupted effects have run and its expired timers have fired. */
  hasCaughtUp: boolean;
}

/** Runs the steps of a turn in the order in which XState would process their events. */
export class TurnRunner {
  readonly #environment: TurnEnvironment;
  readonly #systems: SystemCache;
  readonly #guard: CrashLoopGuard;

  constructor(environment: TurnEnvironment, systems: SystemCache, guard: CrashLoopGuard) {
    this.#environment = environment;
    this.#systems = systems;
    this.#guard = guard;
  }

  /** Runs one step of an actor: catches up, calls `update`, commits, and starts side effects. */
  async runStep(
    turn: Turn,
    update: ActorUpdate,
    options: StepOptions = {},
  ): Promise<AnyMachineSnapshot> {
    const { id, hasCaughtUp } = turn;
    const { command } = options;
    if (this.#guard.isInterrupted(id) && !(await this.#guard.admit(id))) {
      // A read doesn't wait for the actor. It falls back to the stored state.
      throw new RpcError(
        command?.type === 'wake' ? 'abort' : 'temporarily-unavailable',
        `Actor "${id}" is waiting to restart because the process ended repeatedly while the actor was running. Retry later.`,
      );
    }
    let system = this.#systems.load(id, command);
    if (command?.type === 'retry') system.fireTimers(this.#environment.now());
    else if (
      !hasCaughtUp &&
      (!system.effects.isEmpty || this.#isOverdue(system)) &&
      this.#exists(id)
    ) {
      await this.#catchUp(id, system);
      system = this.#systems.load(id, command);
    }
    const snapshot = await this.#systems.commit(
      id,
      turn.inbox,
      system,
      update(system) === true,
      options,
    );
    turn.hasCaughtUp = true;
    this.#guard.afterStep(id);
    return snapshot;
  }

  /**
   * Commits what precedes an actor's next event, in order: the actions that a crash interrupted,
   * and then each expired timer. The events that their side effects send are processed in between.
   */
  async #catchUp(id: string, loaded: ActorSystem): Promise<void> {
    const turn = { id, inbox: new Inbox(), hasCaughtUp: true };
    let system = loaded;
    let actsFirst = system.effects.hasNewEffects && this.#isOverdue(system);
    for (let count = 1; ; count++, actsFirst = false) {
      if (!actsFirst) system.fireTimers(this.#environment.now(), count < MAX_TIMER_STEPS);
      const isLast = !actsFirst && !system.hasPausedTimers;
      await this.#systems.commit(id, turn.inbox, system, false);
      await this.processInbox(turn);
      if (isLast) return;
      system = this.#systems.load(id);
    }
  }

  /**
   * Restarts an actor's interrupted effects, migrates it, and fires its expired timers. Returns
   * `false` if storage is unavailable.
   */
  async wake(turn: Turn): Promise<boolean> {
    const { id } = turn;
    try {
      // The guard wakes the actor again when its trial starts.
      if (this.#guard.isInterrupted(id) && !(await this.#guard.admit(id))) return true;
      if (this.#exists(id)) await this.#catchUp(id, this.#systems.load(id));
    } catch (error) {
      if (isStorageFailure(error)) return false;
      await this.#report(id, error);
      if (error instanceof RejectedWriteError) await this.#failActor(turn, error);
      else if (error instanceof MigrationBlockedError) await this.#guard.dismiss(id);
      else await this.#markAsWaiting(id, error);
    }
    this.#guard.afterStep(id);
    return true;
  }

  /** Processes the events that side effects have sent, one per step. */
  async processInbox(turn: Turn): Promise<void> {
    const { id, inbox } = turn;
    const { inboxes, runInContext } = this.#environment;
    for (let count = 0; !inbox.isEmpty; count++) {
      // An endless exchange must not lock out requests, such as a request to delete the actor.
      if (count === MAX_STEPS) {
        inboxes.enqueue(id, inbox.takeAll());
        break;
      }
      const { effectEvent, context, completedTasks } = inbox.takeStep();
      await runInContext(context, () => this.#deliver(turn, effectEvent, completedTasks));
    }
    inbox.senders.clear();
  }

  /**
   * Commits an event from a side effect, and removes completed tasks. If that step can't be
   * stored, fails the actor.
   */
  async #deliver(
    turn: Turn,
    effectEvent: EffectEvent | undefined,
    completedTasks: readonly string[],
  ): Promise<void> {
    const wasFailed = this.#hasFailed(turn.id);
    const isLastAttempt = effectEvent?.isRepeated && !wasFailed;
    const tryStep = (delivered?: EffectEvent, stepTurn = turn) =>
      this.#runInternalStep(stepTurn, (system) => {
        if (delivered) system.handleEffectEvent(this.#environment.now(), delivered);
        if (delivered && isLastAttempt && system.snapshot.status === 'error')
          throw new RejectedWriteError(getErrorMessage(system.snapshot.error));
        if (completedTasks.length > 0) system.completeTasks(completedTasks);
      });
    let error = await tryStep(effectEvent);
    if (error !== undefined && isLastAttempt) {
      this.#environment.logActor(turn.id, REPEATED_FAILURE, 'error');
      error = await tryStep();
    }
    if (error !== undefined && effectEvent?.event.type === 'xstate.promise.reject') {
      // The machine can't store this error, so it gets one that it can store.
      const data = error instanceof RejectedWriteError ? new Error(error.message) : error;
      error = await tryStep({ to: effectEvent.to, event: { type: 'xstate.promise.reject', data } });
    }
    // An expired timer may be what can't be stored. A task that stays stored would run again.
    const completeWithoutTimers = () => tryStep(undefined, { ...turn, hasCaughtUp: true });
    if (error !== undefined && !effectEvent && !(error instanceof RejectedWriteError))
      error = await completeWithoutTimers();
    if (error !== undefined) await this.#failActor(turn, error, completedTasks);
    for (const task of completedTasks) this.#systems.invocations.delete(task);
    if (effectEvent && this.#hasFailed(turn.id))
      this.#systems.holdEvent(
        turn.id,
        wasFailed ? effectEvent : { ...effectEvent, isRepeated: true },
      );
  }

  /** Fails an actor in its stored state, from which a retry resumes. */
  async #failActor(
    turn: Turn,
    cause: unknown,
    completedTasks: readonly string[] = [],
  ): Promise<void> {
    // An expired timer may be what can't be stored, so don't fire it again.
    const { now } = this.#environment;
    await this.#runInternalStep({ ...turn, hasCaughtUp: true }, (system) => {
      system.completeTasks(completedTasks);
      const error = new Error(getErrorMessage(cause));
      system.handle({ at: now(), event: { type: ACTOR_FAILURE_EVENT, error }, isFailure: true });
    });
  }

  /**
   * Runs a step that no command triggered, unless the actor is gone. No client retries such a
   * step, so it is repeated while storage is unavailable. Returns the error if the step fails.
   */
  async #runInternalStep(turn: Turn, update: ActorUpdate): Promise<unknown> {
    const { id } = turn;
    for (let delayMs = MIN_RETRY_MS; ; delayMs = Math.min(2 * delayMs, MAX_RETRY_MS)) {
      try {
        if (this.#exists(id)) await this.runStep(turn, update);
        return undefined;
      } catch (error) {
        if (this.#systems.hasStopped) return error;
        if (!isStorageFailure(error)) {
          await this.#report(id, error);
          return error;
        }
        this.#environment.locks.reportStorageFailure(id, error);
        await new Promise<void>((resolve) => this.#environment.clock.setTimeout(resolve, delayMs));
      }
    }
  }

  /** Logs why an actor can't continue. A blocked migration is also stored, so that every node can report it. */
  async #report(id: string, error: unknown): Promise<void> {
    if (this.#systems.hasStopped) return;
    const { logActor } = this.#environment;
    const outcome =
      error instanceof RejectedWriteError ? 'A step was not stored' : 'Actor cannot continue';
    const text = `${outcome}: ${getErrorMessage(error)}`;
    if (!(error instanceof MigrationBlockedError)) return logActor(id, text, 'error');
    logRateLimited(this.#environment, id, text, 'error');
    await this.#storeWait(id, error.message);
  }

  /** Unlike a failed actor, a waiting actor is tried again by every request and every new owner. */
  async #markAsWaiting(id: string, error: unknown): Promise<void> {
    const { module, source, state, now, wakeups } = this.#environment;
    const cause = maskText(getErrorMessage(error), module?.redact);
    const reason = WAITS_FOR_FIX + takeStart(cause, MAX_CAUSE_LENGTH);
    await this.#storeWait(id, reason);
    // Nothing else wakes a waiting actor for its next timer, but the cause may be temporary.
    if (this.#systems.hasStopped) return;
    const dueAt = state().actors.get(id)?.dueAt ?? -Infinity;
    if (now() < dueAt + (source ? TIMER_RETRY_WINDOW_MS : 0))
      wakeups.set(id, Math.max(dueAt, now() + TIMER_RETRY_MS));
  }

  /** Stores a problem for lists and metrics. It doesn't block the actor, whose next step removes it. */
  async #storeWait(id: string, waits: string): Promise<void> {
    if (this.#systems.hasStopped) return;
    const { state, writer, now } = this.#environment;
    const stored = state().actors.get(id);
    if (!stored || stored.waits === waits) return;
    const actor = { ...stored, version: getNextVersion(stored.version, now()), waits };
    await writer.replaceActor(id, actor).catch(() => {}); // The write fails if ownership has moved.
  }

  #exists(id: string): boolean {
    return this.#environment.state().actors.get(id) !== undefined;
  }

  #hasFailed(id: string): boolean {
    return this.#environment.state().actors.get(id)?.status === 'error';
  }

  #isOverdue({ dueAt }: ActorSystem): boolean {
    return dueAt !== undefined && dueAt <= this.#environment.now();
  }
}
