import { isRpcError } from '../../../node/api/rpc-error.ts';
import type { PersistedActor, Restart } from '../../state/persisted-actor.ts';
import { stringifyStateValue } from '../../state/states.ts';
import { getNextVersion } from '../../state/stored-state.ts';
import type { HostEnvironment } from '../environment/host-environment.ts';
import { logRateLimited } from '../environment/rate-limited-log.ts';
import {
  buildFailedActor,
  countStrikes,
  getImmediateRole,
  getTrialMs,
  markAsPassed,
  MAX_STRIKES,
  type Restarts,
  type Role,
  WATCH_MS,
} from './restart-records.ts';
import { StallDetector } from './stall-detector.ts';
import { createProcessId, thisProcess } from './this-process.ts';
import { TrialQueue } from './trial-queue.ts';

const RETRY_MS = 1000;

/** The records of an older exit count as one crash, if no later owner has restarted their actor. */
const MAX_GRACEFUL_EXITS = 32;

type Change = (restarts: Restarts) => Restarts | undefined;

const forget: Change = () => undefined;

/** The guard's access to the host's queue of turns. */
export interface ActorQueue {
  /** Runs a function in a turn of the actor. */
  run(id: string, operation: () => Promise<void>): Promise<void>;
  /** Starts the actor's work as soon as storage is available. */
  wake(id: string): void;
}

/**
 * Finds the actor whose promise, callback, action, or timer keeps killing or stalling the process.
 *
 * A dying process can't record anything, so the guard commits a `Restart` record before it resumes
 * an actor's work. It removes the records if the work ends or runs for `WATCH_MS`. A graceful stop
 * voids all of them with one write, which adds the guard's ID to the graceful exits. Any other record
 * that a later owner finds stands for a crash.
 *
 * A crash interrupts all running work, so it proves nothing about one actor. Suspects restart in
 * groups, one trial at a time, and each crash divides the group that was on trial. An actor that
 * passes its trial keeps running, and restarts immediately after the next crash. Only a crash during
 * the trial of a single actor is a strike against it. The delay before that trial doubles with
 * each strike, so crashes that have another cause fall into the delay instead.
 */
export class CrashLoopGuard {
  readonly #environment: HostEnvironment;
  readonly #queue: ActorQueue;
  readonly #stalls: StallDetector;
  /** Identifies this guard's records. A process can stop one host gracefully and crash in the next. */
  readonly #id = `${thisProcess.id}.${++thisProcess.hostCount}`;
  readonly #trials: TrialQueue;
  /** The suspects whose next turn starts their trial. */
  readonly #released = new Map<string, Role>();
  /** The timer of each actor that has a record of this host. */
  readonly #watched = new Map<string, unknown>();
  /** The actors that were still waiting when their watch ended. Otherwise, each read would start another. */
  readonly #stillWaiting = new Set<string>();
  #hasRecords = false;
  #hasStopped = false;

  constructor(environment: HostEnvironment, queue: ActorQueue) {
    this.#environment = environment;
    this.#queue = queue;
    this.#stalls = new StallDetector(environment, () => this.#watched.size > 0);
    this.#trials = new TrialQueue(environment.clock, (group) => {
      for (const id of group) this.#released.set(id, group.length);
      for (const id of group) queue.wake(id);
    });
  }

  /** Returns whether `admit` must be called before this actor is loaded. */
  isInterrupted(id: string): boolean {
    const { state, startedAt } = this.#environment;
    const actor = state().actors.get(id);
    if (typeof actor?.dueAt !== 'number') return false;
    const { dueAt, changedAt = 0 } = actor;
    const isFromEarlierOwner = dueAt <= startedAt && changedAt < startedAt;
    return isFromEarlierOwner && !this.#watched.has(id) && !this.#stillWaiting.has(id);
  }

  /** Records that an actor's work restarts, or fails the actor. Returns `false` if it must wait. */
  async admit(id: string): Promise<boolean> {
    const actor = this.#environment.state().actors.get(id) as PersistedActor;
    if (this.#trials.held.has(id)) return false;
    if (this.#hasStopped) return true;
    const restarts = this.#listCrashes(actor);
    if (countStrikes(restarts) >= MAX_STRIKES) return this.#fail(id, actor);
    const role = this.#released.get(id) ?? getImmediateRole(restarts);
    if (role === undefined) {
      const text = 'Restart delayed because the process keeps ending while this actor is running';
      logRateLimited(this.#environment, id, text, 'warning');
      this.#trials.hold(id, restarts);
      return false;
    }
    const record: Restart = [this.#id, role];
    this.#hasRecords = true;
    if (role !== 'watched') this.#trials.begin(id);
    try {
      await this.#write(id, actor, [...restarts, record]);
    } catch (error) {
      if (!this.#released.has(id)) this.#trials.end(id);
      throw error;
    }
    this.#released.delete(id);
    if (role === 'watched') this.#watch(id, WATCH_MS, forget);
    else this.#watch(id, getTrialMs(restarts), markAsPassed);
    return true;
  }

  /** Must be called after each step. Stops watching an actor whose work has ended. */
  afterStep(id: string): void {
    if (!this.#watched.has(id) && !this.#released.has(id)) return;
    const actor = this.#environment.state().actors.get(id);
    if (actor?.restarts) return;
    if (actor?.waits !== undefined) this.#stillWaiting.add(id);
    this.#environment.clock.clearTimeout(this.#watched.get(id));
    this.#watched.delete(id);
    this.#released.delete(id);
    this.#trials.end(id);
  }

  /** Removes the records of an actor whose work didn't restart after all. Call it in the actor's turn. */
  async dismiss(id: string): Promise<void> {
    const actor = this.#environment.state().actors.get(id);
    // If the write fails, the end of the watch removes them.
    if (actor?.restarts) await this.#write(id, actor, undefined).catch(() => {});
  }

  /** Voids this guard's records, however many there are. */
  async recordGracefulExit(): Promise<void> {
    const { gracefulExits } = this.#environment;
    if (!this.#hasRecords || thisProcess.wasTerminatedByWork) return;
    await gracefulExits.store([...gracefulExits.list(), this.#id].slice(-MAX_GRACEFUL_EXITS));
  }

  stop(): void {
    const { clock } = this.#environment;
    this.#hasStopped = true;
    if (this.#stalls.stop()) thisProcess.id = createProcessId();
    this.#trials.stop();
    for (const timer of this.#watched.values()) clock.clearTimeout(timer);
    this.#watched.clear();
  }

  #listCrashes({ restarts = [] }: PersistedActor): Restarts {
    const exits = this.#environment.gracefulExits.list();
    return (
      restarts
        .slice(restarts.findLastIndex(([host]) => exits.includes(host)) + 1)
        // This process is still alive, so it only lost ownership, for example in a database outage.
        .filter(([host]) => !host.startsWith(`${thisProcess.id}.`))
    );
  }

  /** Changes an actor's records after a delay, and keeps watching it if any remain. */
  #watch(id: string, delayMs: number, change: Change): void {
    if (this.#hasStopped) return;
    const onTimer = async () => {
      try {
        await this.#queue.run(id, async () => {
          const actor = this.#environment.state().actors.get(id);
          if (actor?.restarts) await this.#write(id, actor, change(actor.restarts));
          this.afterStep(id);
        });
      } catch {
        if (!this.#hasStopped) this.#watch(id, RETRY_MS, change);
        return;
      }
      if (this.#watched.has(id) && !this.#hasStopped) this.#watch(id, WATCH_MS, forget);
      this.#trials.end(id);
    };
    this.#watched.set(id, this.#environment.clock.setTimeout(onTimer, delayMs));
    this.#stalls.start();
  }

  async #write(id: string, stored: PersistedActor, restarts: PersistedActor['restarts']) {
    const { restarts: _, ...fields } = stored;
    const version = getNextVersion(stored.version, this.#environment.now());
    await this.#replaceActor(id, { ...fields, version, ...(restarts && { restarts }) });
  }

  /** If the database permanently rejects the actor's row, the actor's next step reports that. */
  async #replaceActor(id: string, actor: PersistedActor): Promise<void> {
    try {
      await this.#environment.writer.replaceActor(id, actor);
    } catch (error) {
      if (isRpcError(error)) throw error;
    }
  }

  async #fail(id: string, stored: PersistedActor): Promise<true> {
    const message = `The process exited or stalled ${MAX_STRIKES} times in a row right after it restarted this actor's promises, callbacks, actions, or timers`;
    const { machine, now, logActor } = this.#environment;
    await this.#replaceActor(id, buildFailedActor(machine, stored, new Error(message), now()));
    const where = stringifyStateValue(stored.value);
    logActor(
      id,
      `Actor failed in state "${where}" and stays failed until you retry or delete it: ${message}`,
      'error',
    );
    return true;
  }
}
