import type { AnyEventObject } from 'xstate';
import {
  getCurrentSnapshot,
  isStopped,
  replaceSnapshot,
} from '../../../../node/xstate/actor-internals.ts';
import type { CommittedState, SystemData } from '../../state/committed-state.ts';
import type { PersistedSystem } from '../../state/persisted-actor.ts';
import type { SystemActor } from '../../state/system-actor.ts';
import { type Copies, isKnownConstant } from '../../values/copy-data.ts';
import { isActor } from '../../values/is-actor.ts';
import { isEqualData } from '../../values/is-equal-data.ts';
import { isObject } from '../../values/properties.ts';
import { WorkingCopy } from '../../values/working-copy.ts';
import type { ActorTimerScheduler } from './timer-scheduler.ts';

type Actors = ReadonlyMap<string, SystemActor>;

/**
 * Keeps a machine from sharing data with other code.
 *
 * Between steps, an actor system holds only originals (see `WorkingCopy`), so its state is exactly
 * the state that a restart would load. A step gets a working copy, which it may change in place. All
 * actors and timers are copied together, so the references that they share survive.
 */
export class DataIsolation {
  /** The contexts, if they are known to be trees, which are cheaper to copy and to serialize. */
  trees: ReadonlySet<unknown> = new Set();
  readonly #state: CommittedState;
  readonly #timers: ActorTimerScheduler;
  readonly #getActors: () => Actors;
  /** Whether the system holds a working copy. A new system does, because its constructor runs user code. */
  #isOpen = true;
  #working = new WorkingCopy();
  /** The inputs with which the promises, callbacks, and observables started. */
  #inputs = new Map<SystemActor, unknown>();

  constructor(state: CommittedState, timers: ActorTimerScheduler, getActors: () => Actors) {
    this.#state = state;
    this.#timers = timers;
    this.#getActors = getActors;
  }

  /** Copies a side effect's event into the next step, whose objects take the place of their originals. */
  receive(event: AnyEventObject): AnyEventObject {
    let actors: Actors | undefined;
    const substitute = (part: object): object | undefined => {
      // The ref can be from a system that was discarded.
      if (isActor(part)) return (actors ??= this.#getActors()).get(part.sessionId);
      const current = this.#state.successors.get(part)?.current ?? part;
      return current === part ? undefined : this.#working.open(current, substitute);
    };
    return this.#working.open(event, substitute);
  }

  /** Gives a step its working copy. */
  beginStep(): void {
    this.endStep();
    const working = this.#working;
    const open = (actor: SystemActor) => {
      const data = getData(actor);
      if (actor.began) this.#inputs.set(actor, data.input);
      if (!this.trees.has(data.context)) return setData(actor, working.open(data));
      const context = working.openTree(data.context);
      setData(actor, { ...working.open({ ...data, context: undefined }), context });
    };
    for (const timer of this.#timers.all) if (timer.event) timer.event = working.open(timer.event);
    const actors = new Set(this.#getActors().values());
    for (const actor of actors) open(actor);
    for (const actor of listEnded(working, actors)) open(actor);
    this.#isOpen = true;
  }

  /** Returns the current value of data that leaves the step, such as the arguments of an action. */
  capture<T>(value: T): T {
    return this.#working.seal(value);
  }

  /** Like `capture`, for data that usually has no receiver. The result must be called after the step. */
  captureLater(value: unknown): () => unknown {
    const working = this.#working;
    return () => working.seal(value);
  }

  /**
   * Takes the result of a step away from the code that it ran. It must run before any code outside the
   * step can. The input of an invocation keeps its value, even if the step changed it in place.
   */
  endStep(): void {
    if (!this.#isOpen) return;
    const working = this.#working;
    const actors = [...this.#getActors().values()];
    const timers = this.#timers.all.filter(({ event }) => event);
    const [data, events] = working.seal([
      actors.map(getData),
      timers.map(({ event }) => event!),
    ] as const);
    actors.forEach((actor, index) => {
      const input = this.#inputs.get(actor);
      setData(actor, input === undefined ? data[index] : { ...data[index], input });
    });
    timers.forEach((timer, index) => (timer.event = events[index]!));
    this.#close(working.isTree, data);
    for (const actor of listEnded(working, new Set(actors)))
      setData(actor, working.seal(getData(actor)));
  }

  /** Ends the step before its result is serialized. */
  prepareWrite(): void {
    this.endStep();
    if (this.#state.isShared) this.#state.data.written = this.#getSystemData();
  }

  /** Must be called after each commit that doesn't fail the actor. */
  commit(): void {
    if (this.#state.isShared) this.#state.data = { committed: this.#getSystemData() };
  }

  /**
   * Takes restored data as the originals, and as the successors of a discarded system's originals.
   * A constant takes the place of its restored form instead, because the code still has it.
   */
  restore(isTree: boolean, stored: Pick<PersistedSystem, 'tasks'>): void {
    const { data, successors } = this.#state;
    const { copies } = this.#working;
    const pairs = [...this.#getSystemData()].flatMap(([key, value]) => {
      for (const earlier of [data.committed, data.written]) {
        const found: Copies = new Map();
        if (earlier && isEqualData(earlier.get(key), value, found, true)) return [...found];
      }
      return [];
    });
    for (const [part, restored] of pairs) if (isKnownConstant(part)) copies.set(restored, part);
    this.#isOpen = false;
    if (copies.size > 0) {
      this.beginStep(); // No user code sees this copy, so it can be the original.
      stored.tasks = this.#working.open(stored.tasks);
    }
    for (const [part, restored] of pairs) {
      const current = copies.get(restored) ?? restored;
      const successor = Object.assign(successors.get(part) ?? {}, { current });
      successors.set(part, successor).set(current, successor);
    }
    this.#close(isTree && copies.size === 0, Array.from(this.#getActors().values(), getData));
  }

  #close(isTree: boolean, data: readonly { context?: unknown }[]): void {
    this.trees = new Set(isTree ? data.map(({ context }) => context).filter(isObject) : []);
    this.#isOpen = false;
    this.#working = new WorkingCopy();
    this.#inputs = new Map();
  }

  #getSystemData(): SystemData {
    const data = new Map<string, unknown>([['', this.#timers.all.map(({ event }) => event)]]);
    for (const [sessionId, actor] of this.#getActors()) {
      const { context, input, output } = getCurrentSnapshot(actor);
      data.set(sessionId, [context, input, output]);
    }
    return data;
  }
}

/** Returns the part of an actor's snapshot that user code can change. */
function getData(actor: SystemActor) {
  const snapshot = getCurrentSnapshot(actor);
  return snapshot.machine ? { context: snapshot.context, output: snapshot.output } : snapshot;
}

function setData(actor: SystemActor, data: object): void {
  const snapshot = getCurrentSnapshot(actor);
  replaceSnapshot(actor, snapshot.machine ? { ...snapshot, ...data } : data);
}

/** Yields the stopped actors that only a ref leads to, including those that the caller's copying finds. */
function* listEnded({ uncopied }: WorkingCopy, known: ReadonlySet<object>): Generator<SystemActor> {
  for (const part of uncopied)
    if (
      isActor<SystemActor>(part) &&
      isStopped(part) &&
      !known.has(part) &&
      getCurrentSnapshot(part)
    )
      yield part;
}
