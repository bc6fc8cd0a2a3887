import assert from 'node:assert/strict';
import { waitUntil } from '../../wait-until.ts';
import type { Deployment } from './deployment.ts';
import type { Workload } from './workload.ts';

/** The `concurrency` of `call` in `account.ts`. */
const LIMIT = 2;

const CALLERS = Array.from({ length: 6 }, (_, index) => `caller${index}`);

/** Keeps more calls queued than the limit allows, and counts the running ones from the processes' logs. */
export class CallMonitor {
  readonly #deployment: Deployment;

  constructor(deployment: Deployment) {
    this.#deployment = deployment;
  }

  async start(workload: Workload): Promise<void> {
    for (const id of CALLERS) await workload.send(id, { type: 'call' });
  }

  /** Waits until further calls start, which shows that no permit has leaked. */
  async expectProgress(timeoutMs?: number): Promise<void> {
    const since = Date.now();
    await waitUntil(
      () => this.#listLoads(since).includes(LIMIT),
      'calls use the whole limit',
      timeoutMs,
    );
  }

  /** Waits until as many calls have started as there are callers. */
  async expectFullRound(): Promise<void> {
    const since = Date.now();
    await waitUntil(
      () => this.#listLoads(since).length >= CALLERS.length,
      'a round of calls starts',
    );
  }

  /** Checks that no call that started after this time exceeded the limit. */
  expectWithinLimit(since: number): void {
    const peak = Math.max(...this.#listLoads(since));
    assert.equal(peak, LIMIT, `${peak} calls ran at once with a limit of ${LIMIT}`);
  }

  /** Returns how many calls were running as each call started. */
  #listLoads(since: number): number[] {
    const calls = this.#deployment.everyProcess.flatMap(({ log, endedAt = Infinity }) => {
      const getTimes = (event: string) =>
        new Map(
          Array.from(
            log.matchAll(new RegExp(`call ${event} (\\S+) (\\d+)\n`, 'g')),
            ([, id, time]) => [id, Number(time)],
          ),
        );
      const ends = getTimes('ended');
      return Array.from(getTimes('started'), ([id, start]) => ({
        start,
        end: ends.get(id) ?? endedAt,
      }));
    });
    return calls
      .filter(({ start }) => start >= since)
      .map(
        ({ start: time }) => calls.filter(({ start, end }) => start <= time && time < end).length,
      );
  }
}
