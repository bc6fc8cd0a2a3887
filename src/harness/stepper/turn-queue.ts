import { drainGenerator, type Turns } from './turns.ts';

/** Orders the turns of one step. A turn handles one message or timer. */
export class TurnQueue {
  /** The turns that remain in the current step. `undefined` between steps. */
  #turns: (() => Turns)[] | undefined;
  /** Client requests that are delivered before the next of `#turns`. */
  #requests: (() => Turns)[] = [];
  /** Callbacks that run after the current event has been handled. */
  readonly #callbacks: (() => void)[] = [];
  readonly #afterTurn: () => void;

  constructor(afterTurn: () => void) {
    this.#afterTurn = afterTurn;
  }

  /** Adds turns to the end of the current step. */
  add(turns: () => Turns): void {
    this.#turns?.push(turns);
  }

  /** Delivers a client request before the other turns of the current step. */
  addRequest(deliver: () => void): void {
    if (this.#turns) this.#requests.push(() => this.take(deliver));
    else drainGenerator(this.take(deliver)); // A node that runs in real time replied after the step ended.
  }

  /** Runs a callback after the current event has been handled. */
  defer(callback: () => void): void {
    this.#callbacks.push(callback);
  }

  /** Calls `begin`, and then runs the turns that it queued. */
  *run(begin: () => void): Turns {
    const turns: (() => Turns)[] = (this.#turns = []);
    const getNextTurn = () => this.#requests.shift() ?? turns.shift();
    try {
      begin();
      do {
        for (let turn = getNextTurn(); turn; turn = getNextTurn()) yield* turn();
        yield* this.take(() => {});
      } while (this.#requests.length > 0);
    } finally {
      this.#turns = undefined;
      this.#requests = [];
    }
  }

  /** Runs node code, followed by the callbacks that it or its promises defer. */
  *take(act: () => void): Turns {
    act();
    do {
      for (let next = this.#callbacks.shift(); next; next = this.#callbacks.shift()) next();
      yield;
    } while (this.#callbacks.length > 0);
    this.#afterTurn();
  }
}
