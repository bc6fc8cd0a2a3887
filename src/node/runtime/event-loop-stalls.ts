import { performance, PerformanceObserver } from 'node:perf_hooks';
import { setTimeout as delay, setImmediate as nextTurn } from 'node:timers/promises';
import type { Log } from '../api/log.ts';
import { type TaskTiming, startTaskTiming } from './host/task-timing.ts';

/*
 * Event loop stall detection. A stalled node can't respond to messages, and after 300 ms the other
 * nodes may elect a new leader. Each stall is logged with its most likely cause, so that operators
 * can diagnose the failover.
 */

const STALL_THRESHOLD_MS = 300;

/** Each check costs an idle process about 0.2 ms, so only a process that needs the precision pays for it. */
const CHECK_INTERVAL_MS = { precise: 100, coarse: 1000 };

export interface StallWatcher {
  /** The node's name, used in the warning. */
  name: string;
  /** Otherwise, a stall can appear up to a second shorter than it was. */
  isPrecise: boolean;
  /** Called after each check, with the time by which it was late. */
  onCheck(lateMs: number): void;
}

/** Logs one warning whenever the event loop stalls for 300 ms or more, as long as it has a watcher. */
export class StallMonitor {
  readonly watchers = new Set<StallWatcher>();
  readonly #log: Log;
  #isRunning = false;

  constructor(log: Log) {
    this.#log = log;
  }

  watch(watcher: StallWatcher): void {
    this.watchers.add(watcher);
    if (!this.#isRunning) void this.#run();
  }

  async #run(): Promise<void> {
    this.#isRunning = true;
    let gcMs = 0;
    const takeSlowestTask = startTaskTiming();
    const gcObserver = new PerformanceObserver((list) => {
      for (const { duration } of list.getEntries()) gcMs += duration;
    });
    gcObserver.observe({ entryTypes: ['gc'] });
    while (this.watchers.size > 0) {
      const isPrecise = [...this.watchers].some((watcher) => watcher.isPrecise);
      const intervalMs = CHECK_INTERVAL_MS[isPrecise ? 'precise' : 'coarse'];
      const [startedAt, cpu] = [performance.now(), process.cpuUsage()];
      gcMs = 0;
      await delay(intervalMs, undefined, { ref: false });
      const ms = performance.now() - startedAt - intervalMs;
      const longest = takeSlowestTask();
      for (const watcher of this.watchers) watcher.onCheck(ms);
      if (ms < STALL_THRESHOLD_MS) continue;
      const { user, system } = process.cpuUsage(cpu);
      await nextTurn(); // The observer delivers its pending entries.
      const [watcher] = this.watchers;
      const stall = { cpuMs: (user + system) / 1000, gcMs, longest };
      if (watcher) this.#log(describeStall(watcher.name, ms, stall), 'warning');
    }
    gcObserver.disconnect();
    this.#isRunning = false;
  }
}

/** The CPU time, garbage collection time, and slowest task measured during a stall. */
interface StallMeasurements {
  cpuMs: number;
  gcMs: number;
  longest: TaskTiming;
}

/** Formats the warning for a stall of `ms` milliseconds, including the likely cause. */
export function describeStall(name: string, ms: number, stall: StallMeasurements): string {
  const seconds = `${(ms / 1000).toFixed(1)} s`;
  if (stall.cpuMs < ms / 2) {
    return `${name} was unresponsive for ${seconds} because its process was not running. The process may have been suspended, or the host may be overloaded.`;
  }
  return `${name} was unresponsive for ${seconds} because the event loop was blocked by ${describeCause(ms, stall)}.`;
}

/** Names the work that took more than half of a stall. */
function describeCause(ms: number, { gcMs, longest }: StallMeasurements): string {
  if (gcMs > ms / 2) return 'garbage collection. Check that the process has enough memory';
  if (longest.ms > ms / 2) return longest.what;
  return 'other work in the process, such as large HTTP responses or application code';
}
