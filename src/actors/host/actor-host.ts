import { isRpcError } from '../../node/api/rpc-error.ts';
import { ACTOR_COMMANDS } from '../../service/common/retry-outcome.ts';
import type { ActorCommand } from '../requests/actor-requests.ts';
import { createMachineFailureError } from '../requests/errors.ts';
import { maskText } from '../masking/mask-text.ts';
import { needsEagerMigration } from '../migration/migrate.ts';
import { type PersistedActor, WAKE_ON_TAKEOVER } from '../state/persisted-actor.ts';
import { createContextRunner, deliveryContexts } from '../system/effects/async-context.ts';
import { ActorLocks } from './turns/actor-locks.ts';
import {
  createActorWriter,
  isStorageFailure,
  RejectedWriteError,
} from './environment/actor-writer.ts';
import { CrashLoopGuard } from './crash-loops/crash-loop-guard.ts';
import { handleActorCommand } from './commands/handle-command.ts';
import type { ActorSource, HostEnvironment, HostOptions } from './environment/host-environment.ts';
import type { ReplicatedActorsState } from '../state/stored-state.ts';
import { createIdempotencyRecord } from '../requests/idempotency.ts';
import { Inbox, InboxRouter } from './turns/inbox.ts';
import { unwrapMachineError } from './commands/machine-error.ts';
import { QueuedCommands } from './commands/queued-commands.ts';
import { getDeletionTime } from './turns/persisted-change.ts';
import { type HostCommand, SystemCache, type TurnEnvironment } from './turns/system-cache.ts';
import { MAX_RETRY_MS, type Turn, TurnRunner } from './turns/turn-runner.ts';
import { WAKEUP_BATCH_SIZE, WakeupScheduler } from './turns/wakeup-scheduler.ts';
import type { ActorStepRunner } from './commands/receive.ts';

/**
 * Runs the actors of one machine on the owner node.
 *
 * Operations on one actor run sequentially. The host processes an event and commits the new
 * snapshot, and only then responds to the client and starts promises and actions. No side effect
 * runs for a state that isn't durable. The events that side effects send right away are processed
 * before the actor's next operation.
 */
export class ActorHost {
  readonly #environment: HostEnvironment;
  readonly #runInContext = createContextRunner();
  readonly #locks = new ActorLocks();
  readonly #wakeups: WakeupScheduler;
  readonly #systems: SystemCache;
  readonly #turns: TurnRunner;
  readonly #guard: CrashLoopGuard;
  readonly #queued = new QueuedCommands();

  constructor({ keep, log, ...options }: HostOptions) {
    this.#wakeups = new WakeupScheduler(options, async (id) => {
      if ((await this.wake(id)) || this.#systems.hasStopped) return;
      this.#wakeups.set(id, options.now() + MAX_RETRY_MS);
    });
    const environment: TurnEnvironment = {
      ...options,
      writer: createActorWriter(keep),
      startedAt: options.now(),
      logActor: (id, text, level) =>
        log(`${id}: ${level === 'error' ? maskText(text, options.module?.redact) : text}`, level),
      locks: this.#locks,
      wakeups: this.#wakeups,
      inboxes: new InboxRouter(
        (id, inbox) => void this.#enqueue(id, async () => {}, { inbox }).catch(() => {}),
      ),
      runInContext: this.#runInContext,
    };
    this.#environment = environment;
    this.#systems = new SystemCache(environment);
    this.#guard = new CrashLoopGuard(environment, {
      run: (id, operation) => this.#enqueue(id, operation),
      wake: (id) => this.#wakeups.set(id, 0),
    });
    this.#turns = new TurnRunner(environment, this.#systems, this.#guard);
    if (!environment.source) void this.#scheduleStoredActors();
  }

  /** Whether an operation on any actor is in progress. */
  get isBusy(): boolean {
    return this.#locks.isAnyLocked;
  }

  /**
   * Executes a command after the actor's earlier operations finish.
   *
   * @throws RpcError if the machine throws or the actor doesn't exist. In both cases, nothing is
   *   changed.
   */
  serve(command: HostCommand): Promise<object> {
    const { type } = command;
    if (type !== 'receive' && type !== 'refused' && !command.passedOn) return this.#serve(command);
    // These commands arrive in the async context of whichever request last used the transport.
    const context = type === 'receive' ? deliveryContexts.take(command.key) : undefined;
    return this.#runInContext(context, () => this.#serve(command));
  }

  /** Records that the end of this host is not a crash. */
  recordGracefulExit(): Promise<void> {
    return this.#guard.recordGracefulExit();
  }

  /** Stops this host's timers and invoked actors. The next host, on any node, restarts them. */
  stop(): void {
    if (this.#systems.hasStopped) return;
    this.#guard.stop();
    this.#wakeups.clear();
    this.#systems.stop();
  }

  /**
   * Restarts an actor's interrupted effects, migrates it, and fires its expired timers. Returns
   * `false` if storage is unavailable.
   *
   * @param onWoken is called in the same turn, with the record that was stored before
   */
  wake(id: string, onWoken?: (before: PersistedActor | undefined) => unknown): Promise<boolean> {
    const wakeActor = async (turn: Turn) => {
      const before = this.#environment.state().actors.get(id);
      if (!(await this.#turns.wake(turn))) return false;
      await onWoken?.(before);
      return true;
    };
    return this.#runInContext(undefined, () => this.#enqueue(id, wakeActor)).catch(() => false);
  }

  /** Makes sure that an actor is woken by this time. */
  wakeBy(id: string, time: number): void {
    if (!this.#systems.hasStopped && time < this.#wakeups.getTime(id)) this.#wakeups.set(id, time);
  }

  /** Wakes the actors whose time has come although their `setTimeout` hasn't fired. */
  wakeOverdue(): void {
    this.#wakeups.fireOverdue();
  }

  /** Frees the memory of an idle actor, including a wakeup after `keepsUntil`. Its side effects continue. */
  evict(id: string, keepsUntil: number): void {
    this.#systems.evict(id);
    if (this.#wakeups.getTime(id) > keepsUntil) this.#wakeups.cancel(id);
  }

  /** An imminent wakeup stays, because the crash-loop guard may be waiting for it. */
  #evictIfDeleted(id: string): void {
    const { state, now } = this.#environment;
    if (!this.#systems.hasStopped && !state().actors.get(id)) this.evict(id, now() + MAX_RETRY_MS);
  }

  async #serve(command: HostCommand): Promise<object> {
    const { type, id } = command;
    const { machine, state, source, writer, now } = this.#environment;
    const receipt = type === 'refused' ? undefined : createIdempotencyRecord(command, now());
    const execute = async (turn: Turn) => {
      const runStep: ActorStepRunner = (update, fields = receipt, deliveryUpdates) =>
        this.#turns.runStep(turn, update, { command, receipt: fields, deliveryUpdates });
      const run = () => handleActorCommand(command, receipt, this.#environment, runStep);
      const isClientWrite = ACTOR_COMMANDS.has(type);
      const ending = type === 'end' && state().actors.get(id);
      try {
        if (!source || !receipt || !isClientWrite) return await run();
        const response = await source.deduplicate(receipt.key, run);
        this.#queued.shareIfFinal(command as ActorCommand, receipt, response);
        return response;
      } catch (error) {
        if (type === 'refused' || isStorageFailure(error)) throw error;
        // A former owner's actors and keys can be outdated. A rejected write has checked ownership.
        if (isClientWrite && !(error instanceof RejectedWriteError))
          await writer.confirmOwnership();
        const cause = unwrapMachineError(error);
        if (isRpcError(cause)) throw cause;
        throw createMachineFailureError(machine, command, state().actors.get(id), cause);
      } finally {
        if (ending) {
          this.#systems.stopIfDeleted(id, ending);
          this.#evictIfDeleted(id);
        }
      }
    };
    if (type === 'end') this.#queued.forgetActor(id);
    if (type === 'refused' || !receipt || !this.#locks.isLocked(id))
      return this.#enqueue(id, execute, { isCommand: true });
    return this.#queued.joinOrEnqueue(command, receipt, (onStart) => {
      const start = (turn: Turn) => {
        const committed = onStart();
        return committed ? Promise.resolve(committed) : execute(turn);
      };
      return this.#enqueue(id, start, { isCommand: true });
    });
  }

  /**
   * Queues an operation on an actor. If the actor's retention period has expired, deletes the actor
   * first. The result is available before the turn's inbox has been processed.
   */
  #enqueue<T>(
    id: string,
    operation: (turn: Turn) => Promise<T>,
    { inbox = new Inbox(), isCommand = false } = {},
  ): Promise<T> {
    return new Promise((resolve, reject) => {
      const turn = { id, inbox, hasCaughtUp: false };
      this.#runTurn(turn, isCommand, operation, resolve, reject).catch(reject);
    });
  }

  async #runTurn<T>(
    turn: Turn,
    isCommand: boolean,
    operation: (turn: Turn) => Promise<T>,
    resolve: (result: T) => void,
    reject: (error: unknown) => void,
  ): Promise<void> {
    const { id, inbox } = turn;
    const { state, writer, now, source } = this.#environment;
    const earlierTurns = this.#locks.acquire(id, isCommand);
    if (earlierTurns) await earlierTurns;
    const fail = (error: unknown) => {
      if (isStorageFailure(error)) this.#locks.reportStorageFailure(id, error);
      reject(error);
    };
    const loading = source?.pin(id);
    try {
      if (source && loading) await this.#waitForLoad(turn, source, loading);
      try {
        const storedActor = state().actors.get(id);
        const deletionTime = storedActor && getDeletionTime(storedActor);
        if (deletionTime !== undefined && deletionTime <= now()) {
          await writer.deleteActor(id);
          this.#evictIfDeleted(id);
        }
        resolve(await operation(turn));
      } catch (error) {
        fail(error);
      }
      if (!inbox.isEmpty) await this.#turns.processInbox(turn);
    } catch (error) {
      fail(error);
    } finally {
      source?.unpin(id);
      this.#locks.release(id);
    }
  }

  /** No client retries the events in an inbox, so their turn waits until storage is available. */
  async #waitForLoad({ id, inbox }: Turn, source: ActorSource, first: Promise<void>) {
    for (let loading: Promise<void> | undefined = first; ;) {
      try {
        return await loading;
      } catch (error) {
        if (inbox.isEmpty || this.#systems.hasStopped) throw error;
        this.#locks.reportStorageFailure(id, error as Error);
        await new Promise<void>((resolve) =>
          this.#environment.clock.setTimeout(resolve, MAX_RETRY_MS / 4),
        );
        source.unpin(id);
        loading = source.pin(id);
      }
    }
  }

  /**
   * Schedules a wakeup for every stored actor that needs one. Yields between batches so that
   * requests are still served.
   */
  async #scheduleStoredActors(): Promise<void> {
    const { name, machine, module, state, clock } = this.#environment;
    for (const [index, [id]] of [...(state() as ReplicatedActorsState).actors].entries()) {
      if (this.#systems.hasStopped) return;
      const storedActor = state().actors.get(id);
      if (storedActor) {
        const target = { name, machine, module, charts: state().charts };
        const time = storedActor.dueAt ?? getDeletionTime(storedActor);
        this.#wakeups.set(id, needsEagerMigration(storedActor, target) ? WAKE_ON_TAKEOVER : time);
      }
      if ((index + 1) % WAKEUP_BATCH_SIZE > 0) continue;
      await new Promise<void>((resolve) => clock.setTimeout(resolve, 0));
    }
  }
}
