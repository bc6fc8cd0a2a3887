import TinyQueue from 'tinyqueue';

/** A promise that needs a permit. */
export interface PermitRequest {
  dueAt: number;
  start(): void;
}

/** Divides one concurrency limit among several processes. */
export interface PermitSource {
  /** Returns whether a permit that has become free may go to a promise with this due time. */
  mayReuse(dueAt: number): boolean;
  /** Called when the queue needs a permit or has one to return. The source responds with `grant`. */
  onDemandChange(): void;
}

/** Starts the promises of one name within its concurrency limit, earliest due time first. */
export class PermitQueue {
  readonly #limit: number;
  readonly #source: PermitSource | undefined;
  readonly #running = new Set<PermitRequest>();
  readonly #waiting = new Set<PermitRequest>();
  /** Orders `#waiting` by due time, and then by arrival. It may still contain requests that were removed. */
  readonly #order = new TinyQueue<{ request: PermitRequest; arrival: number }>(
    [],
    (a, b) => a.request.dueAt - b.request.dueAt || a.arrival - b.arrival,
  );
  #arrivals = 0;

  /** @param source omitted if this queue has the whole limit to itself */
  constructor(limit: number, source?: PermitSource) {
    this.#limit = limit;
    this.#source = source;
  }

  get demand(): { running: number; waiting: number; dueAt: number } {
    const dueAt = this.#peek()?.dueAt ?? 0;
    return { running: this.#running.size, waiting: this.#waiting.size, dueAt };
  }

  add(request: PermitRequest): void {
    this.#waiting.add(request);
    this.#order.push({ request, arrival: this.#arrivals++ });
    if (this.#source) this.#source.onDemandChange();
    else this.grant(this.#limit - this.#running.size);
  }

  /** Cancels a waiting request, or frees the permit of a running one. */
  remove(request: PermitRequest): void {
    this.#waiting.delete(request);
    const next = this.#peek();
    if (!this.#running.delete(request)) return;
    if (next && (this.#source?.mayReuse(next.dueAt) ?? true)) this.grant(1);
    else this.#source?.onDemandChange();
  }

  /** Starts up to this many waiting promises. */
  grant(count: number): void {
    for (let remaining = count; remaining > 0; remaining--) {
      const next = this.#peek();
      if (!next) return;
      this.#waiting.delete(next);
      this.#running.add(next);
      next.start();
    }
  }

  #peek(): PermitRequest | undefined {
    for (; ; this.#order.pop()) {
      const request = this.#order.peek()?.request;
      if (!request || this.#waiting.has(request)) return request;
    }
  }
}
