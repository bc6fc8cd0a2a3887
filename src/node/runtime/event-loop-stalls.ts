import { PerformanceObserver } from 'node:perf_hooks';
import type { Log } from '../api/log.ts';
import { type TaskTiming, startTaskTiming } from './host/task-timing.ts';

/*
 * Event loop stall detection. A stalled node can't respond to messages, and after 300 ms the other
 * nodes may elect a new leader. Each stall is logged with its most likely cause, so that operators
 * can diagnose the failover.
 */

const STALL_THRESHOLD_MS = 300;
const STALL_CHECK_MS = 100;

/**
 * Logs a warning whenever the event loop stalls for 300 ms or more.
 *
 * @param name The node's name, used in the warning.
 * @returns A function that stops the monitoring.
 */
export function monitorEventLoopStalls(name: string, log: Log): () => void {
  let lastCheckAt = performance.now();
  let cpu = process.cpuUsage();
  let gcMs = 0;
  const takeSlowestTask = startTaskTiming();
  const gcObserver = new PerformanceObserver((list) => {
    for (const { duration } of list.getEntries()) gcMs += duration;
  });
  gcObserver.observe({ entryTypes: ['gc'] });
  const checkForStall = () => {
    const now = performance.now();
    const ms = now - lastCheckAt - STALL_CHECK_MS;
    const longest = takeSlowestTask();
    if (ms >= STALL_THRESHOLD_MS) {
      const { user, system } = process.cpuUsage(cpu);
      const cpuMs = (user + system) / 1000;
      log(describeStall(name, ms, { cpuMs, gcMs, longest }), 'warning');
    }
    lastCheckAt = now;
    cpu = process.cpuUsage();
    gcMs = 0;
  };
  // `setImmediate` lets the observer deliver pending GC entries before the check runs.
  const timer = setInterval(() => setImmediate(checkForStall), STALL_CHECK_MS).unref();
  return () => {
    clearInterval(timer);
    gcObserver.disconnect();
  };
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
