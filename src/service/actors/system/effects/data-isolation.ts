import type { AnyEventObject } from 'xstate';
import { getCurrentSnapshot, replaceSnapshot } from '../../../../node/xstate/actor-internals.ts';
import { type Copies, copyData, copyTree } from '../../values/copy-data.ts';
import { isEqualData } from '../../values/is-equal-data.ts';
import type { Loans, Origin } from '../../state/committed-state.ts';
import type { ActionTask, Timer } from '../../state/persisted-actor.ts';
import type { SystemActor } from '../../state/system-actor.ts';

/** The origins of the objects that side effects got, and of their copies in the events that they sent. */
const originsByCopy = new WeakMap<object, Origin>();

/**
 * Keeps a machine from sharing data with other code.
 *
 * Between steps, an actor system holds only objects that no user code has seen, so its state is
 * exactly the state that a restart would load. A step gets a working copy, which it may change in
 * place, and that copy is copied again when the step ends. All actors and timers are copied
 * together, so the references that they share survive.
 */
export class DataIsolation {
  /** Whether the system holds a working copy. A new system does, because its constructor runs user code. */
  isOpen = true;
  /** Whether serialization has shown that the contexts are trees, which makes them cheaper to copy. */
  hasTrees = false;
  /** Maps the objects from before the step, and the arguments of its actions, to the working copy. */
  #working: Copies = new Map();
  /** Maps working objects to their latest copies in the arguments of this step's actions. */
  readonly #captured: Copies = new Map();
  /** The inputs with which the running promises, callbacks, and observables started. */
  readonly #inputs = new Map<SystemActor, unknown>();
  /** By `Origin.current`. */
  #origins = new Map<object, Origin>();

  /** Gives a step its working copy. */
  beginStep(actors: Iterable<SystemActor>, timers: readonly Timer[]): void {
    for (const actor of actors) {
      const snapshot = getCurrentSnapshot(actor);
      if (actor.began) this.#inputs.set(actor, snapshot.input);
      replaceSnapshot(actor, this.#copySnapshot(actor, this.#working));
    }
    for (const timer of timers) if (timer.event) timer.event = copyData(timer.event, this.#working);
    this.#moveOrigins(this.#working);
    this.isOpen = true;
    this.hasTrees = false;
  }

  /** Returns whether the step has changed the input of an invocation in place. */
  hasChangedInput(): boolean {
    for (const [actor, input] of this.#inputs) {
      const snapshot = getCurrentSnapshot(actor);
      if (snapshot.status === 'active' && !isEqualData(input, snapshot.input)) return true;
    }
    return false;
  }

  /**
   * Takes the result of a step away from the code that it ran. The arguments of an action and the
   * input of an invocation keep their values, even if the step changed those objects in place.
   */
  endStep(actors: Iterable<SystemActor>, timers: readonly Timer[], tasks: readonly ActionTask[]) {
    const copies: Copies = new Map();
    const preserve = <T>(earlier: T): T =>
      copyData(earlier, copies, (part) => {
        const working = ifEqual(part, this.#working.get(part));
        return working && copyData(working, copies);
      });
    for (const actor of actors) {
      const snapshot = this.#copySnapshot(actor, copies);
      const input = this.#inputs.get(actor);
      const hasInput = input !== undefined && snapshot.status === 'active';
      replaceSnapshot(actor, hasInput ? { ...snapshot, input: preserve(input) } : snapshot);
    }
    for (const timer of timers) if (timer.event) timer.event = copyData(timer.event, copies);
    for (const task of tasks)
      Object.assign(task, preserve({ args: task.args, params: task.params }));
    this.#moveOrigins(copies);
    this.isOpen = false;
    this.#working = new Map();
    if (this.#captured.size > 0) this.#captured.clear();
    if (this.#inputs.size > 0) this.#inputs.clear();
  }

  /** Copies the arguments of an action. The actions of a step share the objects that haven't changed. */
  capture<T>(value: T): T {
    const copies: Copies = new Map();
    const result = copyData(value, copies, (part) => ifEqual(part, this.#captured.get(part)));
    for (const [working, copy] of copies) {
      this.#captured.set(working, copy);
      this.#working.set(copy, working);
    }
    return result;
  }

  /** Remembers where the objects of a side effect came from. */
  lend(copies: Copies): void {
    for (const [current, copy] of copies) {
      const origin = this.#origins.get(current) ?? { current };
      this.#origins.set(current, origin);
      originsByCopy.set(copy, origin);
    }
  }

  /** Must be called between steps. The result includes what is lent until the next step starts. */
  getLoans(actors: Iterable<SystemActor>): Loans {
    const data = new Map(Array.from(actors, (actor) => [actor.sessionId, getData(actor)]));
    return { origins: this.#origins, data };
  }

  /** Takes over the loans of a discarded system. The restored data has its objects in the same order. */
  adopt({ origins, data }: Loans, actors: Iterable<SystemActor>): void {
    if (origins.size === 0) return;
    for (const actor of actors) {
      const committed = listObjects(data.get(actor.sessionId));
      for (const [index, current] of listObjects(getData(actor)).entries()) {
        const origin = origins.get(committed[index] as object);
        if (origin) this.#origins.set(current, Object.assign(origin, { current }));
      }
    }
  }

  /** Copies an event for a step. An object that was lent and is unchanged gets its identity back. */
  receive(event: AnyEventObject): AnyEventObject {
    if (this.#origins.size === 0) return copyData(event);
    return copyData(event, new Map(), (part) => {
      const origin = originsByCopy.get(part);
      const isOwn = origin && this.#origins.get(origin.current) === origin;
      return isOwn ? ifEqual(part, origin.current) : undefined;
    });
  }

  #copySnapshot(actor: SystemActor, copies: Copies) {
    const snapshot = getCurrentSnapshot(actor);
    const { context, machine } = snapshot;
    if (!this.hasTrees || !machine) return copyData(snapshot, copies);
    const tree = copyTree(context, this.#origins.size > 0 ? copies : undefined);
    return { ...snapshot, context: tree, output: copyData(snapshot.output, copies) };
  }

  #moveOrigins(copies: Copies): void {
    if (this.#origins.size === 0) return;
    const moved = new Map<object, Origin>();
    for (const origin of this.#origins.values()) {
      const current = copies.get(origin.current);
      if (current) moved.set(current, Object.assign(origin, { current }));
    }
    this.#origins = moved;
  }
}

/** Copies an event that a side effect sends, so that later changes don't reach it. */
export function copySentEvent(event: AnyEventObject): AnyEventObject {
  const copies: Copies = new Map();
  const result = copyData(event, copies);
  for (const [part, copy] of copies) inheritOrigin(part, copy);
  return result;
}

/** Lets a copy of a side effect's object stand for the same object of the actor. */
export function inheritOrigin(part: object, copy: object): void {
  const origin = originsByCopy.get(part);
  if (origin) originsByCopy.set(copy, origin);
}

/** Lists the objects that a copy of a value would replace, in the order in which it would. */
export function listObjects(value: unknown): object[] {
  const copies: Copies = new Map();
  copyData(value, copies);
  return [...copies.keys()];
}

function getData(actor: SystemActor): unknown[] {
  const { context, input } = getCurrentSnapshot(actor);
  return [context, input];
}

const ifEqual = (part: object, other: object | undefined) =>
  other && isEqualData(part, other) ? other : undefined;
