import type { Body } from '../../node/wire/message.ts';

export type CombineSets = (requests: readonly Body[]) => Iterable<{ body: Body; count: number }>;

/** Holds the `set` calls of a `sharedMap` until the caller yields, so that they can share requests. */
export class SetQueue {
  readonly #combine: CombineSets;
  readonly #send: (body: Body) => Promise<object>;
  #requests: Body[] = [];
  /** The reply to each of `#requests`, from `flush` on. */
  #replies: Promise<object>[] = [];
  #flushed: Promise<void> | undefined;

  constructor(combine: CombineSets, send: (body: Body) => Promise<object>) {
    this.#combine = combine;
    this.#send = send;
  }

  add(request: Body): Promise<object> {
    const [index, replies] = [this.#requests.push(request) - 1, this.#replies];
    this.#flushed ??= Promise.resolve().then(() => this.flush());
    return this.#flushed.then(() => replies[index]!);
  }

  /** Call this before any other request, which must see the effects of earlier calls. */
  flush(): void {
    if (!this.#flushed) return;
    const [requests, replies] = [this.#requests, this.#replies];
    [this.#requests, this.#replies, this.#flushed] = [[], [], undefined];
    for (const { body, count } of this.#combine(requests)) {
      const reply = this.#send(body);
      for (let index = 0; index < count; index++) replies.push(reply);
    }
  }
}
