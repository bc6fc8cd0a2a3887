import { setImmediate as nextTurn } from 'node:timers/promises';

/** Some I/O never ends, such as reading a named pipe. */
const MAX_WAIT_MS = 1000;

const hasFileRequests = () =>
  process.getActiveResourcesInfo().some((type) => /^(FSReq|CloseReq)/.test(type));

/**
 * Lets file I/O that a module starts while it loads finish by the end of the next step.
 * Otherwise, the host's speed would decide when the node sees the result.
 */
export class LoadIoTracker {
  /** Whether a module has started file I/O since the last call to `finish`. */
  isPending = false;
  #isLoading = false;

  readonly onAsyncResource = (kind: string): void => {
    if (this.#isLoading && kind.startsWith('FSREQ')) this.isPending = true;
  };

  track(load: () => void): void {
    this.#isLoading = true;
    load();
    this.#isLoading = false;
  }

  async finish(): Promise<void> {
    this.isPending = false;
    const deadline = performance.now() + MAX_WAIT_MS;
    while (hasFileRequests() && performance.now() < deadline) await nextTurn();
  }
}
