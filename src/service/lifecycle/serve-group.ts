import type { Log } from '../../node/api/log.ts';

/** The services of one `serve()` call, or the one service of `maelstate run`. */
export class ServeGroup {
  /** Receives the facts about the process, which concern all of its services. */
  readonly log: Log;
  readonly #shared = new Map<unknown, unknown>();

  constructor(log: Log) {
    this.log = log;
  }

  /** Returns the group's one instance of a class. A kind of service that isn't loaded then costs nothing. */
  share<T>(Shared: new (log: Log) => T): T {
    if (!this.#shared.has(Shared)) this.#shared.set(Shared, new Shared(this.log));
    return this.#shared.get(Shared) as T;
  }
}
