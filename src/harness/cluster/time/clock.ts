import { MAX_TIMER_DELAY_MS } from '../../../node/wire/timer-limit.ts';

/** An integer number of nanoseconds since a clock started. */
export type Nanoseconds = number;

export const NANOSECONDS_PER_MS = 1e6;
export const NANOSECONDS_PER_SECOND = 1e9;

/**
 * The wall-clock time at which every simulation starts. It is fixed so that runs are reproducible.
 */
export const SIMULATION_EPOCH_MS = Date.UTC(2026, 0, 1);

/** An opaque timer handle. It is valid only for the clock that returned it. */
export type TimerHandle = unknown;

/** The source of time and timers for a test, either real or simulated. */
export interface HarnessClock {
  now(): Nanoseconds;
  setTimeout(callback: () => void, delayMs: number): TimerHandle;
  clearTimeout(timer: TimerHandle): void;
}

/** Creates a clock that follows real time, starting at 0. */
export function createRealClock(): HarnessClock {
  const start = performance.now();
  return {
    now: () => Math.round((performance.now() - start) * NANOSECONDS_PER_MS),
    setTimeout: (callback, delayMs) => setTimeout(callback, Math.min(delayMs, MAX_TIMER_DELAY_MS)),
    clearTimeout: (timer) => clearTimeout(timer as number),
  };
}
