import type { Outbox } from './outbox.ts';

interface Timer {
  handle: NodeJS.Timeout;
  /** A timer that has expired can still be cleared while it waits for the outbox. */
  cleared: boolean;
}

/**
 * Creates a clock whose timers are deferred while the outbox is full. If the reader of stdout
 * stalls, timer-driven messages such as gossip pause too, so memory stays bounded.
 */
export function createBackpressureClock(outbox: Pick<Outbox, 'onceDrained'>) {
  return {
    setTimeout(callback: () => void, delayMs: number): Timer {
      const fire = () => {
        if (!timer.cleared) callback();
      };
      const timer: Timer = {
        handle: setTimeout(() => outbox.onceDrained(fire), delayMs),
        cleared: false,
      };
      return timer;
    },
    clearTimeout(timer: Timer): void {
      timer.cleared = true;
      clearTimeout(timer.handle);
    },
  };
}
