import type { AnyEventObject } from 'xstate';
import {
  getCurrentSnapshot,
  isStopped,
  replaceSnapshot,
} from '../../../node/xstate/actor-internals.ts';
import type { CommittedState, SystemData } from '../../state/committed-state.ts';
import type { PersistedSystem } from '../../state/persisted-actor.ts';
import type { SystemActor } from '../../state/system-actor.ts';
import { type Copies, isKnownConstant } from '../../values/copies/copy-data.ts';
import { isActor } from '../../values/is-actor.ts';
import { isEqualData } from '../../values/copies/is-equal-data.ts';
import { WorkingCopy } from '../../values/copies/working-copy.ts';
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
  trees = new Set<unknown>();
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
    const openTree = (part: object) => (this.trees.has(part) ? working.openTree(part) : undefined);
    const open = (actor: SystemActor) => {
      if (actor.began) this.#inputs.set(actor, getCurrentSnapshot(actor).input);
      mapData(actor, (data) => working.open(data, openTree));
    };
    for (const timer of this.#timers.all) if (timer.event) timer.event = working.open(timer.event);
    const actors = this.#getActors();
    for (const actor of actors.values()) open(actor);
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
    const actors = this.#getActors();
    const data: unknown[] = [];
    for (const actor of actors.values()) data.push(...listData(actor));
    for (const { event } of this.#timers.all) data.push(event);
    const seal = working.sealTogether(data);
    for (const actor of actors.values()) {
      const input = this.#inputs.get(actor);
      mapData(actor, input === undefined ? seal : (snapshot) => ({ ...seal(snapshot), input }));
    }
    for (const timer of this.#timers.all) if (timer.event) timer.event = seal(timer.event);
    this.#close(working.isTree, actors);
    for (const actor of listEnded(working, actors))
      mapData(actor, working.sealTogether(listData(actor)));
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
    this.#close(isTree && copies.size === 0, this.#getActors());
  }

  #close(isTree: boolean, actors: Actors): void {
    this.trees = new Set();
    for (const actor of isTree ? actors.values() : [])
      this.trees.add(getCurrentSnapshot(actor).context);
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

/** Lists the parts of an actor's snapshot that user code can change. */
function listData(actor: SystemActor): unknown[] {
  const snapshot = getCurrentSnapshot(actor);
  return snapshot.machine ? [snapshot.context, snapshot.output] : [snapshot];
}

/** Replaces each part that `listData` lists. */
function mapData(actor: SystemActor, map: (data: object) => object): void {
  const snapshot = getCurrentSnapshot(actor);
  if (!snapshot.machine) return replaceSnapshot(actor, map(snapshot));
  const next = { ...snapshot };
  next.context = map(snapshot.context);
  next.output = map(snapshot.output);
  replaceSnapshot(actor, next);
}

/** Yields the stopped actors that only a ref leads to, including those that the caller's copying finds. */
function* listEnded({ uncopied }: WorkingCopy, known: Actors): Generator<SystemActor> {
  for (const part of uncopied)
    if (
      isActor<SystemActor>(part) &&
      isStopped(part) &&
      known.get(part.sessionId) !== part &&
      getCurrentSnapshot(part)
    )
      yield part;
}
