import type { HostEnvironment } from '../environment/host-environment.ts';
import {
  countStrikes,
  divideSuspects,
  FIRST_TRIAL_MS,
  getTrialMs,
  type Restarts,
} from './restart-records.ts';
import { thisProcess } from './this-process.ts';

/**
 * Holds a host's suspects and releases them one group at a time. A crash ends the hosts of all
 * machines in the process, so a trial also waits for their trials.
 */
export class TrialQueue {
  /** The suspects that wait for their trial, and their earlier restarts. */
  readonly held = new Map<string, Restarts>();
  /** The actors whose trial is in progress. */
  readonly onTrial = new Set<string>();
  readonly #clock: HostEnvironment['clock'];
  readonly #release: (group: readonly string[]) => void;
  /** The groups that remain from the last division of the suspects. */
  #groups: string[][] = [];
  /** The timer of the delay before the next trial. */
  #delay: unknown;
  #hasStopped = false;

  constructor(clock: HostEnvironment['clock'], release: (group: readonly string[]) => void) {
    this.#clock = clock;
    this.#release = release;
  }

  hold(id: string, restarts: Restarts): void {
    this.held.set(id, restarts);
    thisProcess.trialQueues.add(this);
    this.advance();
  }

  begin(id: string): void {
    this.held.delete(id);
    this.onTrial.add(id);
    thisProcess.trialQueues.add(this);
  }

  end(id: string): void {
    if (!this.onTrial.delete(id) || this.onTrial.size > 0) return;
    if (this.held.size === 0) thisProcess.trialQueues.delete(this);
    for (const queue of thisProcess.trialQueues) queue.advance();
  }

  stop(): void {
    this.#hasStopped = true;
    this.#clock.clearTimeout(this.#delay);
    thisProcess.trialQueues.delete(this);
    for (const queue of thisProcess.trialQueues) queue.advance();
  }

  /** Starts the delay before the next trial, unless a trial or a delay is in progress. */
  advance(): void {
    if (this.#hasStopped || this.#delay !== undefined || this.held.size === 0 || isBusy()) return;
    const [group] = this.#groups;
    // The other suspects of this takeover are found in the meantime.
    if (!group)
      return this.#after(FIRST_TRIAL_MS, () => (this.#groups = divideSuspects(this.held)));
    const restarts = this.held.get(group[0] as string) ?? [];
    this.#after((2 ** countStrikes(restarts) - 1) * getTrialMs(restarts), () => {
      if (isBusy()) return;
      this.#groups.shift();
      for (const id of group) this.begin(id);
      this.#release(group);
    });
  }

  #after(delayMs: number, run: () => void): void {
    this.#delay = this.#clock.setTimeout(() => {
      this.#delay = undefined;
      run();
      this.advance();
    }, delayMs);
  }
}

const isBusy = () => [...thisProcess.trialQueues].some(({ onTrial }) => onTrial.size > 0);
