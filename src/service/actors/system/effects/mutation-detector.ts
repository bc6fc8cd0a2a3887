import type { AnyActorRef, AnyMachineSnapshot, AnyStateMachine } from 'xstate';
import type { Log } from '../../../../node/api/log.ts';
import { clip } from '../../../../node/wire/quote.ts';
import { getCurrentSnapshot } from '../../../../node/xstate/actor-internals.ts';
import { indexConfigPaths } from '../config-paths.ts';
import { type ActionTask, serializeActorState } from '../persisted-actor.ts';
import { stringifyStateValue } from '../states.ts';
import type { SystemActor } from '../system-actor.ts';

/** The first runs of an action or event are all checked. Afterward, one in `SAMPLE_INTERVAL` is. */
const CHECKED_RUNS = 10;
const SAMPLE_INTERVAL = 200;

/** The number of actions and events that have their own counter. Further actions and events share one counter. */
const MAX_COUNTERS = 1000;

const detectors = new WeakMap<AnyStateMachine, MutationDetector>();

/**
 * Warns, once per machine, if a custom action or a guard changes the context in place.
 *
 * Custom actions run after the step is stored, and an unhandled event isn't stored at all, so such a
 * change can miss both the eventless transitions and the storage. A check encodes the context twice,
 * which is why only a sample is checked.
 */
export class MutationDetector {
  readonly #machine: AnyStateMachine;
  readonly #runCounts = new Map<string, number>();
  #hasWarned = false;

  private constructor(machine: AnyStateMachine) {
    this.#machine = machine;
  }

  static of(machine: AnyStateMachine): MutationDetector {
    const detector = detectors.get(machine) ?? new MutationDetector(machine);
    detectors.set(machine, detector);
    return detector;
  }

  /**
   * Must be called before a custom action runs. If the run is sampled, returns a function to call
   * when the action returns, and again if it settles later.
   */
  watchAction({ exec, args }: ActionTask, log: Log): ((isLate: boolean) => void) | undefined {
    const path = indexConfigPaths(this.#machine).get(exec);
    const subject = path
      ? `The action at ${path}`
      : `An enqueued action for event "${clip(args.event.type)}"`;
    const check = this.#watch(subject, subject, args.context, log);
    if (!check) return undefined;
    return (isLate) => {
      if (!isLate || isCurrent(args.self as AnyActorRef, args.context)) check();
    };
  }

  /** Must be called before an actor processes an event. If it is sampled, returns a function to call afterward. */
  watchEvent(actor: SystemActor, type: string, log: Log): (() => void) | undefined {
    const { value, context }: AnyMachineSnapshot = getCurrentSnapshot(actor);
    if (value === undefined) return undefined; // Only machines have guards.
    const subject = `A guard or another function that ran for event "${clip(type)}"`;
    const check = this.#watch(`${subject} ${stringifyStateValue(value)}`, subject, context, log);
    return check && (() => void (isCurrent(actor, context) && check()));
  }

  #watch(key: string, subject: string, context: unknown, log: Log): (() => void) | undefined {
    const before = this.#isSampled(key) ? this.#encode(context) : undefined;
    if (before === undefined) return undefined;
    return () => {
      if (this.#hasWarned || this.#encode(context) === before) return;
      this.#hasWarned = true;
      log(
        `${subject} changed the context in place. Such a change can be lost, and eventless transitions can miss it. Use assign() to change the context. This warning is logged once per machine.`,
        'warning',
      );
    };
  }

  #isSampled(key: string): boolean {
    if (this.#hasWarned) return false;
    const counts = this.#runCounts;
    const counter = counts.has(key) || counts.size < MAX_COUNTERS ? key : '';
    const count = (counts.get(counter) ?? 0) + 1;
    counts.set(counter, count);
    return count <= CHECKED_RUNS || count % SAMPLE_INTERVAL === 0;
  }

  #encode(context: unknown): string | undefined {
    try {
      return serializeActorState(this.#machine, { context }, 'the context', true);
    } catch {
      return undefined; // A context between two actions can hold values that are never stored.
    }
  }
}

/**
 * Returns whether no `assign` has replaced this context. An `assign` may update its context in
 * place, which is stored like any other change.
 */
const isCurrent = (actor: AnyActorRef, context: unknown): boolean =>
  getCurrentSnapshot(actor as SystemActor)?.context === context;
