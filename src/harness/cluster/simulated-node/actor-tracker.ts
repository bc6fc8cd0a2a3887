import type { AnyActorRef } from 'xstate';
import {
  type DelayedEvent,
  interceptDelayedEvents,
  readActor,
} from '../../../node/xstate/actor-state.ts';
import { runInSandbox } from '../sandbox/sandbox.ts';
import type { PausableClock, PausableTimer } from '../time/pausable-clock.ts';
import { type Identify, StateScope } from './serialize-state.ts';

/** Like `Identify`, for a value in the state of `owner`. */
export type IdentifyInActor = (
  value: unknown,
  kind: Parameters<Identify>[1],
  owner: AnyActorRef,
) => unknown;

/**
 * Tracks the actors and delayed events of one node through its actor system. A snapshot's
 * `children` is not enough, because children with the same ID or without an ID replace each other
 * there and keep running.
 */
export class ActorTracker {
  readonly #clock: PausableClock;
  /** The running actors, in start order. */
  readonly #running = new Set<AnyActorRef>();
  readonly #delayedEvents = new WeakMap<PausableTimer, DelayedEvent>();
  #root: AnyActorRef | undefined;
  /** The session ID of the newest actor, which determines the next generated ID. */
  lastSessionId = '';

  constructor(clock: PausableClock) {
    this.#clock = clock;
  }

  /** Records that an actor started or stopped. The root starts first. */
  track(actor: AnyActorRef, isRunning: boolean): void {
    if (!isRunning) {
      this.#running.delete(actor);
      return;
    }
    this.#running.add(actor);
    this.lastSessionId = actor.sessionId;
    if (this.#root) return;
    this.#root = actor;
    interceptDelayedEvents(actor, (delayed, schedule) => {
      // The scheduler reads the clock, which must not count as the node reading it.
      runInSandbox(undefined, schedule);
      this.#delayedEvents.set(this.#clock.newestTimer!, delayed);
    });
  }

  get count(): number {
    return this.#running.size;
  }

  /** The running actors. Actors in a `children` tree come first, so that start order is ignored. */
  get actors(): AnyActorRef[] {
    const actors = new Set<AnyActorRef>();
    const visit = (actor: AnyActorRef) => {
      if (!this.#running.has(actor) || actors.has(actor)) return;
      actors.add(actor);
      for (const child of Object.values<AnyActorRef>(actor.getSnapshot().children ?? {}))
        visit(child);
    };
    for (const actor of this.#running) visit(actor);
    return [...actors];
  }

  /**
   * Returns the state of all actors and timers for `serializeState`. A running actor is identified
   * by its position, not by its generated ID.
   *
   * @param hostState Other state, which can refer to actors.
   */
  capture(hostState: unknown, identifyInActor: IdentifyInActor): unknown {
    const root = this.#root;
    if (!root) return undefined;
    const { actors } = this;
    const createScope = (data: unknown, owner: AnyActorRef, name?: string, suffix?: string) => {
      const identify: Identify = (value, kind) => {
        if (kind !== 'actor') return identifyInActor(value, kind, owner);
        const position = actors.indexOf(value as AnyActorRef);
        if (position !== -1) return position;
        return [identifyInActor(value, kind, owner), captureActor(value as AnyActorRef)];
      };
      return new StateScope(data, identify, name, suffix);
    };
    const captureActor = (actor: AnyActorRef): unknown => {
      const { snapshot, src, parent, settings } = readActor(actor);
      const suffix =
        actor === root ? '' : ` of actor "${typeof src === 'string' ? src : actor.id}"`;
      // Arrays hide these parts from a view's `counts`, which can omit any object property.
      const parts: unknown[] = [];
      for (const [name, part] of Object.entries(snapshot))
        if (part !== undefined) parts.push(name, createScope(part, actor, name, suffix));
      const logic = actor === root ? undefined : src;
      return [parts, settings, parent, createScope(logic, root, 'the logic', suffix)];
    };
    const timers = this.#clock.timers.map((timer) => {
      const delayed = this.#delayedEvents.get(timer);
      if (!delayed) return undefined;
      const { source, target, event } = delayed;
      const payload = createScope(event, source, 'event', ` of the delayed "${event.type}"`);
      return [source, target, payload, delayed.getCancelId(), delayed.isTracked()];
    });
    return createScope([actors.map(captureActor), timers, hostState], root);
  }
}
