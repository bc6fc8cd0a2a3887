import { type AsyncContext, captureContext } from '../../system/effects/async-context.ts';
import { ACTOR_FAILURE_EVENT, type EffectEvent } from '../../system/effects/side-effects.ts';

/** The input of one step: an event from a side effect, the actions that have finished, or both. */
interface InboxStep {
  effectEvent?: EffectEvent;
  /** The async context in which the event was sent. */
  context?: AsyncContext;
  completedTasks: string[];
}

/** What an actor's side effects reported and the actor must process before its next operation. */
export class Inbox {
  #steps: InboxStep[] = [];
  /** The invocations that have added an event. Cleared when every event has been processed. */
  readonly senders = new Set<object>();

  get isEmpty(): boolean {
    return this.#steps.length === 0;
  }

  addEvent(effectEvent: EffectEvent): void {
    const last = this.#steps.at(-1);
    const context = captureContext();
    if (last && !last.effectEvent) Object.assign(last, { effectEvent, context });
    else this.#steps.push({ effectEvent, context, completedTasks: [] });
  }

  addCompletedTask(task: string): void {
    // A retry resumes from the write before a failure, and would repeat a task that completed later.
    const last = this.#steps.findLast(({ effectEvent }) => !effectEvent?.isFailure);
    if (last) last.completedTasks.push(task);
    else this.#steps.unshift({ completedTasks: [task] });
  }

  /** Adds the failure of the machine `to`, whose action threw. A machine fails only with its first error. */
  addFailedTask(task: string, to: string, error: unknown): void {
    const first = this.#steps.find(
      ({ effectEvent }) => effectEvent?.isFailure && effectEvent.to === to,
    );
    if (first) return void first.completedTasks.push(task);
    this.#steps.push({
      effectEvent: { to, event: { type: ACTOR_FAILURE_EVENT, error }, isFailure: true },
      context: captureContext(),
      completedTasks: [task],
    });
  }

  takeStep(): InboxStep {
    return this.#steps.shift() as InboxStep;
  }

  /** Moves all steps to a new inbox. */
  takeAll(): Inbox {
    const rest = new Inbox();
    rest.#steps = this.#steps.splice(0);
    return rest;
  }
}

/**
 * Decides which inbox gets what a side effect reports.
 *
 * XState processes an event before `send` returns. So an event that is sent while the effects of a
 * commit are starting joins the turn of that commit. An event that is sent later, such as from a
 * timer, waits behind the operations that are already queued. No event overtakes an earlier event of
 * the same invocation.
 */
export class InboxRouter {
  /** The inbox that takes an actor's events until the running synchronous code ends, by actor ID. */
  readonly #open = new Map<string, Inbox>();
  /** The inbox of each invocation's latest event. */
  readonly #latest = new WeakMap<object, Inbox>();
  /** Queues a turn for an inbox. */
  readonly enqueue: (id: string, inbox: Inbox) => void;

  constructor(enqueue: (id: string, inbox: Inbox) => void) {
    this.enqueue = enqueue;
  }

  /** Calls `run`, and adds everything that it reports for this actor to `inbox`. */
  collect(id: string, inbox: Inbox, run: () => void): void {
    this.#open.set(id, inbox);
    try {
      run();
    } finally {
      this.#open.delete(id);
    }
  }

  addEvent(id: string, effectEvent: EffectEvent, sender: object = {}): void {
    // Each promise settles in a separate microtask.
    if (effectEvent.event.type.startsWith('xstate.promise.')) this.#open.delete(id);
    const latest = this.#latest.get(sender);
    if (this.#open.has(id) && latest?.senders.has(sender)) return latest.addEvent(effectEvent);
    this.add(id, (inbox) => {
      this.#latest.set(sender, inbox);
      inbox.senders.add(sender);
      inbox.addEvent(effectEvent);
    });
  }

  /** Passes the inbox that takes an actor's reports at the moment to `add`. */
  add(id: string, add: (inbox: Inbox) => void): void {
    const open = this.#open.get(id);
    if (open) return add(open);
    const inbox = new Inbox();
    add(inbox);
    this.#open.set(id, inbox);
    void Promise.resolve().then(() => this.#open.get(id) === inbox && this.#open.delete(id));
    this.enqueue(id, inbox);
  }
}
