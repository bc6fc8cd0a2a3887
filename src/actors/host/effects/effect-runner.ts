import { mkdirSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { dirname, join } from 'node:path';
import type { Limit } from '../../api/machine-module.ts';
import { runWithErrorBoundary } from '../../../node/runtime/error-boundary.ts';
import { captureContext } from '../../system/effects/async-context.ts';
import type { SideEffect } from '../../system/effects/side-effects.ts';
import { thisProcess } from '../crash-loops/this-process.ts';
import { PermitQueue, type PermitRequest } from '../environment/permit-queue.ts';
import { PromiseMetrics } from '../environment/promise-metrics.ts';
import type { HostEnvironment } from '../environment/host-environment.ts';

/**
 * How long an aborted call without `timeoutMs` keeps its shared permit. A call that cancels its work
 * may never settle.
 */
const ABANDONED_CALL_MS = 20_000;

/** A promise that is running or waiting for a permit. */
interface Call extends PermitRequest {
  name: string;
  /** The ID of the durable actor. */
  actor: string;
  /** Absent if the promise has no concurrency limit. */
  queue: PermitQueue | undefined;
  /** Absent while the promise waits. */
  beganAt?: number;
  timer?: unknown;
}

/**
 * Runs invoked promises and actions, enforcing the concurrency limits and timeouts in the machine
 * module's `limits` export.
 */
export class EffectRunner {
  readonly #environment: HostEnvironment;
  readonly #metrics: PromiseMetrics;
  readonly #exitRecords: ProcessExitRecords;
  /** By `SideEffect.key`. */
  readonly #calls = new Map<string, Call>();
  /** By promise name. Unused if the limits are shared. */
  readonly #queues = new Map<string, PermitQueue>();
  /** The running promises that have ended inside `holdPermits`. Absent outside of it. */
  #ended: Call[] | undefined;
  #hasStopped = false;

  constructor(environment: HostEnvironment) {
    this.#environment = environment;
    this.#metrics = environment.promiseMetrics ?? new PromiseMetrics();
    this.#exitRecords = new ProcessExitRecords(environment.directory);
  }

  /** Starts a promise, or queues it if its concurrency limit is reached. */
  begin(effect: SideEffect): void {
    const { name, actor, key, dueAt } = effect;
    const queue = this.#getQueue(name);
    // The promise that frees a permit may belong to another request.
    const context = queue && captureContext();
    const start = () => this.#start(call, effect);
    const call: Call = {
      name,
      actor,
      queue,
      dueAt,
      start: context ? () => context.runInAsyncScope(start) : start,
    };
    this.#calls.set(key, call);
    this.#metrics.getCounters(name).waiting++;
    if (queue) queue.add(call);
    else start();
  }

  /**
   * Runs a promise or action. If the same invocation terminated an earlier process, fails it
   * without running it.
   */
  run({ key, actor, name, fail, onUncaught = fail, run }: SideEffect): Promise<void> {
    const { logActor } = this.#environment;
    const cause = this.#exitRecords.take(key);
    if (cause !== undefined) {
      fail(new Error(`"${name}" was not run again because it terminated ${describeExit(cause)}`));
      return Promise.resolve();
    }
    const onExit = (exitCause: number) => {
      logActor(actor, `"${name}" is terminating ${describeExit(exitCause)}`, 'error');
      thisProcess.wasTerminatedByWork = true;
      this.#exitRecords.add(key, exitCause);
    };
    return runWithErrorBoundary({ take: onUncaught, onExit }, run);
  }

  /**
   * Removes a settled or canceled promise, and starts the next queued promise with the same name.
   *
   * @param result Omitted if the promise was canceled.
   */
  end(key: string, result?: 'done' | 'error'): void {
    const call = this.#calls.get(key);
    if (!call) return;
    const { clock, now } = this.#environment;
    const { name, queue, beganAt, timer } = call;
    const counts = this.#metrics.getCounters(name);
    this.#calls.delete(key);
    clock.clearTimeout(timer);
    counts[beganAt === undefined ? 'waiting' : 'running']--;
    if (result && beganAt !== undefined && !this.#hasStopped) {
      counts[result]++;
      counts.seconds += Math.max(0, now() - beganAt) / 1000;
    }
    if (beganAt === undefined) queue?.remove(call);
    else if (queue) this.holdPermits(() => this.#ended?.push(call));
  }

  /**
   * Calls `run`, and only then frees the permits of the promises that it ends. Otherwise, a queued
   * promise that `run` is about to cancel could take one of those permits and start.
   */
  holdPermits(run: () => void): void {
    if (this.#ended) return run();
    this.#ended = [];
    try {
      run();
    } finally {
      // A promise that throws as it starts extends this list, so a long queue causes no recursion.
      for (const call of this.#ended) call.queue?.remove(call);
      this.#ended = undefined;
    }
  }

  /**
   * Discards the queued promises. A call can ignore its abort signal, so it keeps a shared permit
   * until it settles or times out. The timeout defaults to `ABANDONED_CALL_MS` from now.
   */
  stop(): void {
    this.#hasStopped = true;
    for (const [key, { beganAt }] of this.#calls) if (beganAt === undefined) this.end(key);
    for (const [key, call] of this.#calls) {
      if (call.queue && this.#environment.sharedLimits) this.#abandon(key, call);
      else this.end(key);
    }
  }

  hasConcurrencyLimit(name: string): boolean {
    return this.#getLimit(name).concurrency !== undefined;
  }

  /** Returns whether this runner has stopped, but still waits for a promise to settle. */
  isAbandoned(key: string): boolean {
    return this.#hasStopped && this.#calls.has(key);
  }

  #abandon(key: string, call: Call): void {
    const { clock, logActor } = this.#environment;
    call.timer ??= clock.setTimeout(() => {
      const text = `"${call.name}" has not settled ${ABANDONED_CALL_MS / 1000} seconds after it was aborted, so it no longer counts toward its concurrency limit. Reject the promise when its signal aborts, or set limits.${call.name}.timeoutMs.`;
      logActor(call.actor, text, 'warning');
      this.end(key);
    }, ABANDONED_CALL_MS);
    (call.timer as Partial<NodeJS.Timeout>).unref?.();
  }

  #getQueue(name: string): PermitQueue | undefined {
    const { concurrency } = this.#getLimit(name);
    if (concurrency === undefined) return undefined;
    const { sharedLimits } = this.#environment;
    if (sharedLimits) return sharedLimits.getQueue(name, concurrency);
    if (!this.#queues.has(name)) this.#queues.set(name, new PermitQueue(concurrency));
    return this.#queues.get(name);
  }

  #getLimit(name: string): Limit {
    const { limits = {} } = this.#environment.module ?? {};
    return (Object.hasOwn(limits, name) && limits[name]) || {};
  }

  #start(call: Call, effect: SideEffect): void {
    const { clock, now } = this.#environment;
    const { name, fail } = effect;
    const { timeoutMs } = this.#getLimit(name);
    const counts = this.#metrics.getCounters(name);
    counts.waiting--;
    counts.running++;
    call.beganAt = now();
    if (timeoutMs !== undefined) {
      const error = new Error(`"${name}" timed out after ${Math.round(timeoutMs)} ms`);
      call.timer = clock.setTimeout(() => fail(error), timeoutMs);
    }
    void this.run(effect);
  }
}

const describeExit = (cause: number | string) =>
  `the process with ${typeof cause === 'number' ? 'exit code' : 'signal'} ${cause}`;

/**
 * Records the invocations that terminated the process by calling `process.exit`.
 * Re-executing one after a restart would cause a crash loop that takes down every actor. Without a
 * data directory, no actor survives a restart, so nothing is written.
 */
class ProcessExitRecords {
  readonly #path: string | undefined;
  /** The exit code by invocation key, or a signal's name that an earlier release recorded. */
  readonly #causes = new Map<string, number | string>();

  constructor(dataDir: string | undefined) {
    this.#path = dataDir && join(dataDir, 'ended-by.json');
    try {
      if (this.#path)
        this.#causes = new Map(Object.entries(JSON.parse(readFileSync(this.#path, 'utf8'))));
    } catch {} // The file is missing or was only partly written.
  }

  /** Records an invocation. This runs during process exit, so it must be synchronous. */
  add(key: string, cause: number): void {
    this.#causes.set(key, cause);
    this.#write();
  }

  /**
   * Returns and removes the exit code or signal recorded for an invocation, so that a later retry
   * can run.
   */
  take(key: string): number | string | undefined {
    const cause = this.#causes.get(key);
    if (this.#causes.delete(key)) this.#write();
    return cause;
  }

  #write(): void {
    if (this.#path === undefined) return;
    try {
      if (this.#causes.size === 0) return rmSync(this.#path, { force: true });
      mkdirSync(dirname(this.#path), { recursive: true });
      writeFileSync(this.#path, JSON.stringify(Object.fromEntries(this.#causes)));
    } catch {} // If the write fails (a full disk, for example), the invocation runs again after the restart.
  }
}
