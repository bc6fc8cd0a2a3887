import { mkdirSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { dirname, join } from 'node:path';
import TinyQueue from 'tinyqueue';
import type { Limit } from '../machine-module.ts';
import { runWithErrorBoundary } from '../../../node/runtime/error-boundary.ts';
import { type AsyncContext, captureContext } from '../system/effects/async-context.ts';
import type { SideEffect } from '../system/side-effects.ts';
import { thisProcess } from './crash-loops/this-process.ts';
import { PromiseMetrics } from './promise-metrics.ts';
import type { HostEnvironment } from './host-environment.ts';

interface RunningEffect extends SideEffect {
  beganAt: number;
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
  readonly #running = new Map<string, RunningEffect>();
  /** Numbers of running and queued promises, by name. */
  readonly #runningCounts = new Map<string, number>();
  readonly #waitingCounts = new Map<string, number>();
  /**
   * Queued promises by key. `#queues` orders them by due time for each name, and may still contain
   * canceled entries.
   */
  readonly #waiting = new Map<string, { effect: SideEffect; context: AsyncContext }>();
  readonly #queues = new Map<string, TinyQueue<SideEffect>>();
  #hasStopped = false;

  constructor(environment: HostEnvironment) {
    this.#environment = environment;
    this.#metrics = environment.promiseMetrics ?? new PromiseMetrics();
    this.#exitRecords = new ProcessExitRecords(environment.directory);
  }

  /** Starts a promise, or queues it if its concurrency limit is reached. */
  begin(effect: SideEffect): void {
    const { name, key } = effect;
    const { concurrency = Infinity } = this.#getLimit(name);
    const isShared = this.#environment.sharedLimits && concurrency < Infinity;
    if (!isShared && (this.#runningCounts.get(name) ?? 0) < concurrency) return this.#start(effect);
    const queue =
      this.#queues.get(name) ?? new TinyQueue<SideEffect>([], (a, b) => a.dueAt - b.dueAt);
    this.#queues.set(name, queue);
    queue.push(effect);
    this.#waiting.set(key, { effect, context: captureContext() });
    this.#adjustWaitingCount(name, 1);
  }

  /**
   * Runs a promise or action. If the same invocation terminated an earlier process, fails it
   * without running it.
   */
  run({ key, actor, name, fail, run }: SideEffect): Promise<void> {
    const { logActor } = this.#environment;
    const cause = this.#exitRecords.take(key);
    if (cause !== undefined) {
      fail(
        new Error(
          `"${name}" was not run again because it terminated the process ${formatExitCause(cause)}`,
        ),
      );
      return Promise.resolve();
    }
    const onExit = (exitCause: number | string) => {
      logActor(
        actor,
        `"${name}" is terminating the process ${formatExitCause(exitCause)}`,
        'error',
      );
      thisProcess.wasTerminatedByWork = true;
      this.#exitRecords.add(key, exitCause);
    };
    return runWithErrorBoundary({ take: fail, onExit }, run);
  }

  /**
   * Removes a settled or canceled promise, and starts the next queued promise with the same name.
   *
   * @param result Omitted if the promise was canceled.
   */
  end(key: string, result?: 'done' | 'error'): void {
    const waiting = this.#waiting.get(key);
    if (waiting) {
      this.#waiting.delete(key);
      this.#adjustWaitingCount(waiting.effect.name, -1);
    }
    const effect = this.#running.get(key);
    if (!effect) return;
    const { clock, now } = this.#environment;
    this.#running.delete(key);
    clock.clearTimeout(effect.timer);
    const counts = this.#metrics.getCounters(effect.name);
    this.#adjustRunningCount(effect.name, -1);
    if (result) {
      counts[result]++;
      counts.seconds += Math.max(0, now() - effect.beganAt) / 1000;
    }
    if (!this.#environment.sharedLimits) this.#startNext(effect.name);
  }

  /** Cancels all timeouts and discards queued promises. */
  stop(): void {
    this.#hasStopped = true;
    for (const key of [...this.#waiting.keys(), ...this.#running.keys()]) this.end(key);
  }

  #adjustRunningCount(name: string, delta: number): void {
    this.#runningCounts.set(name, (this.#runningCounts.get(name) ?? 0) + delta);
    this.#metrics.getCounters(name).running += delta;
    this.#reportDemand(name);
  }

  #adjustWaitingCount(name: string, delta: number): void {
    this.#waitingCounts.set(name, (this.#waitingCounts.get(name) ?? 0) + delta);
    this.#metrics.getCounters(name).waiting += delta;
    this.#reportDemand(name);
  }

  #reportDemand(name: string): void {
    const { concurrency } = this.#getLimit(name);
    if (concurrency === undefined) return;
    this.#environment.sharedLimits?.update(name, {
      limit: concurrency,
      running: this.#runningCounts.get(name) ?? 0,
      waiting: this.#waitingCounts.get(name) ?? 0,
      dueAt: this.#queues.get(name)?.peek()?.dueAt ?? 0,
      startNext: () => this.#startNext(name),
    });
  }

  #getLimit(name: string): Limit {
    const { limits = {} } = this.#environment.module ?? {};
    return (Object.hasOwn(limits, name) && limits[name]) || {};
  }

  #start(effect: SideEffect): void {
    const { clock, now } = this.#environment;
    const { name, key, fail } = effect;
    const { timeoutMs } = this.#getLimit(name);
    const running: RunningEffect = { ...effect, beganAt: now() };
    this.#running.set(key, running);
    this.#adjustRunningCount(name, 1);
    if (timeoutMs !== undefined) {
      const error = new Error(`"${name}" timed out after ${timeoutMs} ms`);
      running.timer = clock.setTimeout(() => fail(error), timeoutMs);
    }
    void this.run(effect);
  }

  #startNext(name: string): void {
    const queue = this.#queues.get(name);
    while (!this.#hasStopped) {
      const next = queue?.pop();
      if (!next) return;
      const waiting = this.#waiting.get(next.key);
      if (waiting?.effect !== next) continue;
      this.#waiting.delete(next.key);
      this.#adjustWaitingCount(name, -1);
      // The promise that freed the slot may belong to another request.
      return waiting.context.runInAsyncScope(() => this.#start(next));
    }
  }
}

const formatExitCause = (cause: number | string) =>
  typeof cause === 'number' ? `with exit code ${cause}` : `with signal ${cause}`;

/**
 * Records the invocations that terminated the process, for example by calling `process.exit`.
 * Re-executing one after a restart would cause a crash loop that takes down every actor. Without a
 * data directory, no actor survives a restart, so nothing is written.
 */
class ProcessExitRecords {
  readonly #path: string | undefined;
  /** The exit code or signal name, by invocation key. */
  readonly #causes: Map<string, number | string>;

  constructor(dataDir: string | undefined) {
    this.#path = dataDir && join(dataDir, 'ended-by.json');
    this.#causes = new Map(Object.entries(this.#read()));
  }

  /** Records an invocation. This runs during process exit, so it must be synchronous. */
  add(key: string, cause: number | string): void {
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

  #read(): Record<string, number | string> {
    try {
      return this.#path === undefined ? {} : JSON.parse(readFileSync(this.#path, 'utf8'));
    } catch {
      return {}; // The file is missing or was only partly written.
    }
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
