import { format } from 'node:util';
import { type AnyActorRef, type AnyStateMachine, createActor, isMachineSnapshot } from 'xstate';
import { isRunning } from '../../../src/node/xstate/actor-internals.ts';
import { getActiveStateNodes } from '../../../src/node/xstate/internals.ts';
import { describeValue, normalize } from './build-logic.ts';
import { type Case, EVENT_TYPES } from './generate-case.ts';
import { bindContext, currentRequest, type Invocation, TestClock, World, worlds } from './world.ts';

/** The values to compare after the start and after each step. */
export interface Observation {
  /** The error message, if the actor failed or rejected an event. Nothing else is compared then. */
  failure?: string;
  root?: string;
  children?: string[];
  taken?: boolean[];
  /** The transitions of the root. A durable actor reports them in its history. */
  transitions?: string[];
  emitted?: string[];
  running?: string[];
  records?: World['records'];
}

/** A documented difference that may explain why the two sides disagree from some step on. */
export type Excuse =
  | 'parallel eventless transitions after a restore'
  | 'a child outlived its parent'
  | 'one step resolved two waitFor calls'
  | 'XState entered an invalid set of states';

export function describeMachineState({ value, status, output, context }: any): string {
  const { path, count, digest, log } = context;
  return JSON.stringify({ path, value: describeValue(value), status, output, count, log, digest });
}

/** Omits the triggers that the history shows as a label instead of an event type. */
export const describeTransition = (source: string, trigger: string, targets: string[]) =>
  `${source} -${EVENT_TYPES.includes(trigger) ? trigger : ''}-> ${targets}`;

const getPath = ({ path }: { path: string[] }) => path.join('.');

/** Waits for all pending microtasks. */
export const flush = () => new Promise<void>((resolve) => setImmediate(resolve));

/**
 * Gives plain XState the documented timing of a durable actor. Side effects run after the step that
 * caused them, and the events that they send are processed one by one before the next request.
 */
class DeferringWorld extends World {
  hasParallelEventless = false;
  hasSimultaneousWaits = false;
  onStepEnd = () => {};
  #endedWaits = 0;
  #effects: { run(): void; isPersisted: boolean }[] = [];
  readonly #invocations = new Map<AnyActorRef, Invocation>();
  readonly #sends: (() => void)[] = [];
  readonly #settlements: (() => void)[] = [];
  #lastEventless = { step: '', state: '' };

  override runEffect(run: () => void, isPersisted = false): void {
    this.#effects.push({ run: bindContext(run), isPersisted });
  }

  override send(run: () => void): void {
    this.#sends.push(bindContext(run));
  }

  override settle(run: () => void): void {
    this.#settlements.push(run);
  }

  override onEventless(actor: string, state: string, count: number): void {
    const step = `${actor} ${count}`;
    this.hasParallelEventless ||=
      step === this.#lastEventless.step && state !== this.#lastEventless.state;
    this.#lastEventless = { step, state };
  }

  override onWaitEnd(): void {
    this.hasSimultaneousWaits ||= ++this.#endedWaits > 1;
  }

  /** Runs side effects and processes their events. */
  drain(): void {
    this.#endedWaits = 0;
    for (;;) {
      this.onStepEnd();
      for (let effect; (effect = this.#effects.shift());) effect.run();
      const send = this.#sends.shift();
      if (!send) return;
      send();
    }
  }

  /** Also settles promises, one at a time. */
  async drainPromises(): Promise<void> {
    for (;;) {
      this.drain();
      await flush();
      this.drain();
      const settle = this.#settlements.shift();
      if (!settle) return;
      settle();
      await flush();
    }
  }

  /**
   * Simulates a crash: the invocations of these actors start again, and then unfinished actions run.
   *
   * @param order What the durable actor recorded. Invocations may restart in any order, so use the same one.
   */
  restart(actors: readonly AnyActorRef[], order: readonly string[]): void {
    const actions = this.#effects.filter(({ isPersisted }) => isPersisted);
    for (const { stop } of this.running) stop?.();
    this.running.clear();
    this.#effects = [];
    const getPosition = ({ name }: Invocation) => order.indexOf(`${name} started`);
    const invocations = actors.flatMap((actor) => this.#invocations.get(actor) ?? []);
    for (const invocation of invocations.toSorted((a, b) => getPosition(a) - getPosition(b)))
      this.runEffect(() => this.start(invocation));
    this.#effects.push(...actions);
  }

  override invoke(invocation: Invocation): () => void {
    this.#invocations.set(invocation.self, invocation);
    return super.invoke(invocation);
  }
}

/** Runs a case in plain XState. Stops early if the actor finishes or fails. */
export async function runXState(
  machine: AnyStateMachine,
  { steps, evicts }: Case,
  durable: readonly Observation[],
): Promise<{ observation: Observation; excuse: Excuse | undefined }[]> {
  const clock = new TestClock();
  const world = new DeferringWorld(clock);
  worlds.set('xstate', world);
  let excuse: Excuse | undefined;
  const created = new Set<AnyActorRef>();
  const transitions: string[] = [];
  let trailLength = 0;
  const root = createActor(machine, {
    input: { owner: 'xstate', path: '' },
    clock,
    logger: (...values) => world.runEffect(() => world.record(format(...values))),
    inspect: (event) => {
      if (event.type === '@xstate.actor') created.add(event.actorRef as AnyActorRef);
      if (event.type === '@xstate.microstep' && event.actorRef.sessionId === event.rootId) {
        // XState also reports preempted transitions. Only a transition that ran extends the trail.
        const ran = (event.snapshot as any).context.trail.sources.slice(trailLength);
        trailLength += ran.length;
        const taken = event._transitions.filter(
          ({ source, target }) => !target || ran.includes(source.id),
        );
        for (const { source, eventType, target = [] } of taken)
          transitions.push(describeTransition(getPath(source), eventType, target.map(getPath)));
      }
      if (
        event.type === '@xstate.snapshot' &&
        event.snapshot.status === 'active' &&
        hasInvalidStates(event.snapshot)
      )
        excuse ??= 'XState entered an invalid set of states';
    },
  });
  skipTimersOfStoppedActors(root, clock);
  const emitted: string[] = [];
  root.on('*', (event) => emitted.push(normalize(JSON.stringify(event))));
  root.subscribe({ error: () => {} });
  world.onStepEnd = () => {
    if (isRunning(root) && [...created].some((actor) => isRunning(actor) && !isAttached(actor)))
      excuse ??= 'a child outlived its parent';
  };

  /** Unlike `snapshot.children`, this includes the children that a newer child has replaced. */
  const isAttached = (actor: AnyActorRef): boolean =>
    isRunning(actor) && (!actor._parent || isAttached(actor._parent));
  const listDescendants = () => [...created].filter((actor) => actor !== root && isAttached(actor));
  const send = (request: string, type: string) =>
    currentRequest.run(request, () => {
      const before = root.getSnapshot();
      if (before.status !== 'active') return false;
      const { length } = transitions;
      root.send({ type, value: request });
      const isTaken = root.getSnapshot().context.count > before.context.count;
      if (!isTaken) transitions.length = length; // An ignored event has no history entry.
      return isTaken;
    });

  const results = [];
  let wasRestored = evicts;
  for (const [index, step] of [undefined, ...steps].entries()) {
    const taken: boolean[] = [];
    if (!step) currentRequest.run('0', () => root.start());
    else if (step.kind === 'send') {
      for (const [position, type] of step.events.entries()) {
        taken.push(send(`${index}.${position}`, type));
        world.drain();
      }
    } else if (step.kind === 'crash' || step.kind === 'restart') {
      if (step.kind === 'crash') taken.push(send(`${index}.0`, step.event));
      world.restart(listDescendants(), durable[index]?.records?.map(({ text }) => text) ?? []);
    } else if (step.kind === 'pass') {
      const end = clock.now + step.ms;
      for (let timer; (timer = clock.peek(end));) {
        clock.fire(timer);
        world.drain();
        // Expired timers fire before the next event, which includes the result of a promise.
        if (!clock.peek(clock.now)?.isDelay) await world.drainPromises();
      }
      clock.now = end;
    }
    await world.drainPromises();
    const snapshot = root.getSnapshot();
    const children = listDescendants().map((actor) => actor.getSnapshot());
    const observation: Observation =
      snapshot.status === 'error'
        ? { failure: (snapshot.error as Error).message }
        : {
            root: describeMachineState(snapshot),
            children: children.filter(isMachineSnapshot).map(describeMachineState).toSorted(),
            taken,
            transitions: transitions.splice(0),
            emitted: emitted.splice(0),
            running: Array.from(world.running, ({ name }) => name).toSorted(),
            records: world.records.splice(0),
          };
    wasRestored ||= ['crash', 'restart', 'reject'].includes(step?.kind ?? '');
    if (wasRestored && world.hasParallelEventless)
      excuse ??= 'parallel eventless transitions after a restore';
    if (world.hasSimultaneousWaits) excuse ??= 'one step resolved two waitFor calls';
    results.push({ observation, excuse });
    if (snapshot.status !== 'active') break;
  }
  return results;
}

/** A transition to the empty history state of a parallel state can leave XState in a configuration that SCXML forbids. */
export function hasInvalidStates(snapshot: unknown): boolean {
  const active = getActiveStateNodes(snapshot);
  return active.some((node) => {
    const regions = Object.values(node.states).filter(({ type }) => type !== 'history');
    const count = regions.filter((region) => active.includes(region)).length;
    return count !== (node.type === 'compound' ? 1 : regions.length);
  });
}

/** If two timers share an ID, XState forgets the first one and fires it even after its sender has stopped. */
function skipTimersOfStoppedActors({ system: { scheduler } }: AnyActorRef, clock: TestClock): void {
  const { schedule } = scheduler;
  const { setTimeout } = clock;
  let sender: AnyActorRef;
  scheduler.schedule = (source, ...rest) => schedule((sender = source), ...rest);
  Object.assign(clock, {
    setTimeout: (run: () => void, ms: number, isDelay = true) => {
      const source = sender;
      return setTimeout(isDelay ? () => isRunning(source) && run() : run, ms, isDelay);
    },
  });
}
