import { setTimeout as sleep } from 'node:timers/promises';
import { getOrAdd } from '../utils/get-or-add.ts';

/** How long a request waits for its page. */
const WAIT_MS = 1000;
/** How long a finished page is kept for the next request. After that, its sources may have changed. */
const KEEP_MS = 10_000;

/** Lets a browser poll for pages that take long to build, without starting a build twice. */
export class PageBuilds {
  readonly #builds = new Map<string, { page: Promise<string>; startedAt: number }>();

  /**
   * Returns the page, or the number of seconds that its build has taken so far.
   *
   * @throws the error of the build
   */
  async poll(key: string, build: () => Promise<string>): Promise<string | number> {
    const forget = (): boolean => this.#builds.get(key) === entry && this.#builds.delete(key);
    const entry = getOrAdd(this.#builds, key, () => {
      const page = build();
      void Promise.allSettled([page]).then(() => setTimeout(forget, KEEP_MS).unref());
      return { page, startedAt: performance.now() };
    });
    const timeout = sleep(WAIT_MS, undefined, { ref: false });
    if (!(await Promise.race([Promise.allSettled([entry.page]), timeout])))
      return Math.round((performance.now() - entry.startedAt) / 1000);
    forget();
    return entry.page;
  }
}
