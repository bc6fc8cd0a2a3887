import type { AnyActorLogic, AnyEventObject, AnyMachineSnapshot } from 'xstate';
import { createActionLogger } from '../../node/runtime/log-text.ts';
import { getRootActorSessionId } from '../api/reference.ts';
import { maskLogged } from '../masking/mask-logged.ts';
import { fast, trySendEvent } from '../../node/interpreter/fast.ts';
import {
  deliverEvent,
  failMachine,
  getCurrentSnapshot,
  isRunning,
} from '../../node/xstate/actor-internals.ts';
import { createInterceptedActor } from '../../node/xstate/intercept-actors.ts';
import { getTextFormat } from '../values/serialization.ts';
import { copyData } from '../values/copies/copy-data.ts';
import { ActorInterceptor } from './actor-interceptor.ts';
import { indexConfigPaths, isCustomAction } from '../state/config-paths.ts';
import { assertHasState } from '../state/states.ts';
import { runDeterministically } from './deterministic.ts';
import { parseDurableTarget } from './effects/durable-target.ts';
import type { AsyncContext } from './effects/async-context.ts';
import { type Effect, EffectQueue } from './effects/effect-queue.ts';
import { DataIsolation } from './effects/data-isolation.ts';
import { enterStates, type PendingStateEntry } from './enter-states.ts';
import { type ActorHistoryEvent, toHistoryEvents, toTimerHistoryEvent } from './history-events.ts';
import { needsEvent } from './needs-event.ts';
import {
  deserializeActorState,
  getPersistedActorSnapshot,
  type PersistedActor,
  type PersistedSystem,
  serializeActorState,
  type SystemInput,
  type Timer,
  WAKE_ON_TAKEOVER,
} from '../state/persisted-actor.ts';
import { flattenActorTree, relistChildren, restoreActorRefs } from './restore.ts';
import { toRestorableSnapshot } from './restorable-snapshot.ts';
import {
  type ActorSystemHost,
  type EffectEvent,
  PROMISE_STARTED_EVENT,
} from './effects/side-effects.ts';
import {
  isQueued,
  isSuspended,
  type PersistedActorSnapshot,
  type StartRecord,
  type SystemActor,
} from '../state/system-actor.ts';
import { ActorTimerScheduler, type TimerContexts } from './effects/timer-scheduler.ts';

/** How many expired timers each get a new working copy in one step. The rest share one. */
const MAX_ISOLATED_TIMERS = 100;

/**
 * Runs one durable actor and all of its children in memory.
 *
 * XState processes their events, but timers, promises, and custom actions are only recorded. The
 * host starts them after it has persisted the new state, so a side effect never runs for a state
 * that could be lost.
 */
export class ActorSystem {
  readonly #host: ActorSystemHost;
  readonly #persisted: PersistedSystem;
  readonly #timers: ActorTimerScheduler;
  readonly #isolation: DataIsolation;
  readonly #effects: EffectQueue;
  readonly #interceptor: ActorInterceptor;
  /** Its `sessionId` is never reused, and it is the prefix of every child's `sessionId`. */
  readonly #root: SystemActor;
  /** The events processed since the last write, for the history. */
  readonly historyEvents: ActorHistoryEvent[] = [];
  /** Whether the state differs from the stored one. */
  hasChanged = false;
  /** Whether the last stored form omits or simplifies a value in memory, such as the socket in an error. */
  isLossy = false;
  /** The config paths of the unfinished actions and of the children's inline logic in the last stored form. */
  configPaths: string[] = [];
  /** Whether the last call to `fireTimers` left expired timers for another step. */
  hasPausedTimers = false;
  /**
   * Whether the last event only ran eventless transitions that any event enables, and they only sent,
   * emitted, or changed a timer. Such a step is stored, but its event doesn't count as taken.
   */
  hasOnlyIncidentalEffects = false;
  /** The time at which the machine began to process its input. A commit resets it. */
  stepTime: number | undefined;
  /** The IDs of the stored tasks whose action the machine doesn't have. */
  readonly lostTaskIds: string[] = [];

  private constructor(
    host: ActorSystemHost,
    stored: PersistedSystem,
    rootSessionId: string,
    { input, at, suffix = createSuffix() }: SystemInput = { at: 0 },
  ) {
    const { id, machine, log, redactedNames = [] } = host;
    const committed = host.committedStates.getOrCreate(rootSessionId);
    const effects = (this.#effects = new EffectQueue(committed));
    const timers = (this.#timers = new ActorTimerScheduler(rootSessionId));
    this.#isolation = new DataIsolation(committed, timers, () => flattenActorTree(this.#root));
    this.#host = host;
    this.#persisted = stored;
    this.#interceptor = new ActorInterceptor(
      host,
      stored,
      rootSessionId,
      timers,
      effects,
      this.#isolation,
    );
    this.#interceptor.now = at;
    this.#interceptor.suffix = suffix;
    const snapshot = stored.snapshot && toRestorableSnapshot(stored.snapshot, machine);
    const logger = createActionLogger(
      (text) => effects.add(() => log(text)),
      (value) => maskLogged(value, redactedNames, this.#interceptor.hasRelayedError),
    );
    const options = { id, input: copyData(input), snapshot, logger };
    this.#root = createInterceptedActor(fast(machine), options, this.#interceptor);
  }

  /** Creates and starts a new actor. */
  static create(host: ActorSystemHost, startInput: SystemInput, hasJournal = false): ActorSystem {
    // A replay passes the journal's first entry, which has a key, and may lack a suffix.
    const { at, key = crypto.randomUUID(), input } = startInput;
    const suffix = startInput.key === undefined ? createSuffix() : (startInput.suffix ?? '');
    const stored = { count: 0, timers: [], tasks: [], journal: hasJournal ? [] : undefined };
    const createSystem = () => {
      const system = new ActorSystem(host, stored, key, { at, input, suffix });
      system.#interceptor.isRestoring = false;
      system.stepTime = at;
      system.#runStep(at, () => system.#root.start(), true);
      system.#record({ at, key, input });
      return system;
    };
    return hasJournal ? runDeterministically(at, key, createSystem) : createSystem();
  }

  /** Creates a new actor that enters a state with a context, as after a step's `value`. */
  static createInState(
    host: ActorSystemHost,
    at: number,
    { value, context }: Pick<PersistedActorSnapshot, 'value' | 'context'>,
  ): ActorSystem {
    assertHasState(host.machine, value);
    const snapshot = { sessionId: crypto.randomUUID(), status: 'active', value, context };
    const text = serializeActorState(
      host.machine,
      { snapshot, count: 0, timers: [], tasks: [] },
      host.id,
    );
    const system = ActorSystem.restore(host, { status: 'active', text });
    system.enter(at, new Map([[snapshot.sessionId, { target: value }]]));
    system.#record({ at });
    return system;
  }

  /**
   * Restores a persisted actor. Its interrupted invocations and actions run after the next commit.
   *
   * @param timerContexts The `timerContexts` of the system that wrote the actor.
   * @throws Error if the machine doesn't define the actor's state
   */
  static restore(
    host: ActorSystemHost,
    { status, text }: Pick<PersistedActor, 'status' | 'text'>,
    timerContexts?: TimerContexts,
  ): ActorSystem {
    const stored = deserializeActorState(host.machine, text);
    const system = new ActorSystem(host, stored, stored.snapshot.sessionId);
    const [root, interceptor] = [system.#root, system.#interceptor];
    const { snapshot } = system;
    if (snapshot.status === 'error' && status !== 'error') throw snapshot.error;
    // Resolves references to the restored actors.
    Object.assign(stored, deserializeActorState(host.machine, text, flattenActorTree(root)));
    restoreActorRefs(root, stored.snapshot);
    system.#timers.restore(stored.timers, timerContexts);
    if (status === 'active') root.start();
    relistChildren(root, stored.snapshot);
    system.#isolation.restore(getTextFormat(text) !== 'packed', stored);
    system.hasChanged = interceptor.hasRestarts;
    system.#resumeTasks();
    interceptor.isRestoring = false;
    system.#effects.isInStep = false;
    return system;
  }

  get snapshot(): AnyMachineSnapshot {
    return getCurrentSnapshot(this.#root);
  }

  /** Whether a test created this actor, and will audit it. */
  get hasJournal(): boolean {
    return this.#persisted.journal !== undefined;
  }

  /** The due time of the next timer, in milliseconds since the Unix epoch. */
  get dueAt(): number | undefined {
    return this.#timers.dueAt;
  }

  get timerContexts(): TimerContexts {
    return this.#timers.contexts;
  }

  /** The results of the steps since the last write. */
  get output(): Pick<ActorInterceptor, 'emitted' | 'sent' | 'transitions'> {
    return this.#interceptor;
  }

  /** The side effects that wait for the next commit. */
  get effects(): Pick<EffectQueue, 'isEmpty' | 'hasNewEffects'> {
    return this.#effects;
  }

  /**
   * Processes an event, and returns whether its step must be stored.
   *
   * @param isReclaimed Whether the event is a result of `reclaim`.
   */
  handle(input: SystemInput & { event: AnyEventObject }, isReclaimed = false): boolean {
    const { at, event, to } = input;
    this.hasOnlyIncidentalEffects = false;
    if (input.isFailure) return this.#failMachine(input, event['error']);
    const receiver = this.#findRunning(to);
    if (!receiver || isSuspended(receiver)) return false;
    this.#isolation.endStep();
    const received = isReclaimed ? this.#isolation.receive(event) : copyData(event);
    const { context } = this.snapshot;
    const transitionCount = this.output.transitions.length;
    const isHandled = this.#runJournaledStep(at, () => {
      this.#interceptor.inputType = event.type;
      if (to === undefined && event.type !== 'xstate.stop') return this.#offer(received);
      deliverEvent(receiver, received);
      return true;
    });
    // In the journal, a key shows that its event was taken.
    if (isHandled) this.#record(this.hasOnlyIncidentalEffects ? { at, event } : input, receiver);
    else {
      this.output.transitions.length = transitionCount;
      this.#isolation.endStep();
      // The step of an unhandled event isn't stored.
      if (this.snapshot.context !== context)
        throw new Error(
          'A guard changed the context in place. Use assign() to change the context.',
        );
    }
    return isHandled;
  }

  /** Processes an event from a side effect. As in XState, a stopped actor can't send events. */
  handleEffectEvent(at: number, { to, from, event, isFailure }: EffectEvent): boolean {
    if (isFailure) return this.handle({ at, to, event, isFailure });
    if (event.type === PROMISE_STARTED_EVENT) return this.#recordPromiseStart(at, to);
    if (from !== undefined && from !== to && !this.getRunningLogic(from)) return false;
    return this.handle({ at, to, event }, true);
  }

  /**
   * Fires the expired timers, each in the async context of the request that set it.
   *
   * @param canPause Whether to stop after a timer that has side effects, which may send events.
   * @param limit The maximum number of timers to fire.
   */
  fireTimers(at: number, canPause = false, limit = Infinity): void {
    const due: Timer[] = [];
    const { count } = this.#effects;
    this.hasPausedTimers = false;
    if ((this.dueAt ?? Infinity) > at) return;
    this.#runJournaledStep(at, () => {
      for (const timer of this.#timers.listDue(at)) {
        if (!this.#timers.has(timer)) continue; // An earlier timer canceled it.
        this.hasPausedTimers = canPause && this.#effects.count > count;
        if (this.hasPausedTimers || due.length >= limit) break;
        if (due.length > 0 && due.length < MAX_ISOLATED_TIMERS) this.#isolation.beginStep();
        due.push(copyData(timer));
        const { context, target, event } = this.#timers.take(timer);
        this.#interceptor.dueAt = timer.at;
        this.#interceptor.inputType = event.type;
        this.#fireTimer(target, event, context);
      }
    });
    if (due.length === 0) return;
    this.#persisted.journal?.push({ at, due, suffix: this.#interceptor.suffix });
    this.hasChanged = true;
  }

  /** Repeats an entry of the journal. */
  replay({ event, due, suffix = '', ...input }: SystemInput): void {
    this.#interceptor.suffix = suffix;
    if (event) this.handle({ ...input, event });
    else this.fireTimers(input.at, false, due?.length);
  }

  /** Enters the states that a migration added, in the root actor and its children. */
  enter(at: number, entering: ReadonlyMap<string, PendingStateEntry>): void {
    this.#runStep(at, () => {
      for (const [sessionId, pendingEntry] of entering) {
        const actor = this.#findRunning(sessionId);
        if (actor) enterStates(actor, pendingEntry);
      }
    });
  }

  /** Removes the tasks with these IDs, because their actions have completed. */
  completeTasks(ids: readonly string[]): void {
    const { tasks } = this.#persisted;
    const completed = new Set(ids);
    this.#persisted.tasks = tasks.filter(({ id }) => !completed.has(id));
    this.hasChanged ||= this.#persisted.tasks.length < tasks.length;
  }

  /**
   * Returns the logic of the root actor, or of the child with this `sessionId`. Returns `undefined`
   * if that actor isn't running.
   */
  getRunningLogic(sessionId?: string): AnyActorLogic | undefined {
    return this.#findRunning(sessionId)?.logic;
  }

  /**
   * Returns the persisted form of the actor, which `restore` accepts.
   *
   * @param allowTaggedJson see `serializeActorState`
   * @throws TypeError if the state cannot be serialized
   */
  serialize(allowTaggedJson = false): Omit<PersistedActor, 'version'> {
    const { id, machine } = this.#host;
    this.#isolation.prepareWrite();
    const snapshot = getPersistedActorSnapshot(this.#root);
    const { status, value } = snapshot;
    const stored = this.#persisted;
    stored.snapshot = snapshot;
    stored.timers = this.#timers.all;
    stored.ended = new Map();
    this.hasChanged = false;
    this.isLossy = false;
    const onLoss = () => (this.isLossy = true);
    const { trees } = this.#isolation;
    const text = serializeActorState(machine, stored, id, allowTaggedJson, onLoss, trees);
    const children = snapshot.children ? [...flattenActorTree(this.#root).values()].slice(1) : [];
    const actions = stored.tasks.map(({ exec }) => exec);
    const code = new Set([...actions, ...children.map(({ src }) => src)]);
    this.configPaths = [...code].flatMap((part) => indexConfigPaths(machine).get(part) ?? []);
    const running = children.filter((actor) => actor.began && isRunning(actor));
    // A child that outlives its finished actor isn't restarted.
    const hasFinished = status === 'done' || status === 'stopped';
    const isBusy = stored.tasks.length > 0 || (running.length > 0 && !hasFinished);
    const dueAt = isBusy ? WAKE_ON_TAKEOVER : this.dueAt;
    const promises = summarizePromises(running);
    return { status, value, machineVersion: machine.version, dueAt, promises, text };
  }

  /** Must be called after each commit. Returns the side effects to run, in order. */
  afterCommit(now: number): Effect[] {
    this.stepTime = undefined;
    const { hasRestarts } = this.#interceptor;
    // A timer that expired during downtime may exit the state of an interrupted promise.
    const effects = this.#effects.commit(hasRestarts && this.#timers.hasOverdue(now));
    if (this.snapshot.status !== 'error') this.#isolation.commit();
    return effects;
  }

  /** Fails the machine that `input.to` names. If that machine has ended, fails the root, even if it is done. */
  #failMachine(input: SystemInput, error: unknown): boolean {
    if (!['active', 'done'].includes(this.snapshot.status)) return false;
    // An action can outlive its actor, whose ID may now belong to another actor.
    if (input.to && getRootActorSessionId(input.to) !== this.#root.sessionId) return false;
    const receiver = this.#findRunning(input.to) ?? this.#root;
    this.#runJournaledStep(input.at, () => {
      const descendants = flattenActorTree(receiver);
      failMachine(receiver, error);
      // XState doesn't stop a replaced or unnamed child, and a retry restarts only stopped invocations.
      for (const child of descendants.values())
        if (isRunning(child)) deliverEvent(child, { type: 'xstate.stop' });
    });
    this.#record(input, receiver);
    return true;
  }

  /** Queues the interrupted actions. */
  #resumeTasks(): void {
    for (const task of this.#persisted.tasks) {
      if (this.#host.invocations.has(task.id)) continue;
      if (isCustomAction(task.exec)) this.#interceptor.queueAction(task, this.#root.system, true);
      else this.lostTaskIds.push(task.id);
    }
    this.completeTasks(this.lostTaskIds);
  }

  #recordPromiseStart(at: number, sessionId: string): boolean {
    const actor = this.#findRunning(sessionId);
    if (!actor || !isQueued(actor.began)) return false;
    actor.began = { ...actor.began, at, times: actor.began.times + 1 };
    return (this.hasChanged = true);
  }

  #runStep<T>(at: number, run: () => T, isStart = false): T {
    const interceptor = this.#interceptor;
    interceptor.now = at;
    interceptor.dueAt = undefined;
    interceptor.relayCount = 0;
    interceptor.hasRelayedError = false;
    this.#effects.resetContext();
    this.#effects.isInStep = true;
    // The first step started in the constructor. Its deferred actions refer to the objects from there.
    if (!isStart) this.#isolation.beginStep();
    try {
      return run();
    } finally {
      this.#effects.isInStep = false;
    }
  }

  #runJournaledStep<T>(at: number, run: () => T): T {
    const { journal } = this.#persisted;
    this.stepTime = at;
    if (!journal) return this.#runStep(at, run);
    const seed = `${this.#root.sessionId} ${journal.length}`;
    return runDeterministically(at, seed, () => this.#runStep(at, run));
  }

  #record(input: SystemInput, receiver?: SystemActor): void {
    this.#persisted.journal?.push({ ...input, suffix: this.#interceptor.suffix });
    this.historyEvents.push(...toHistoryEvents(input, receiver));
    this.hasChanged = true;
  }

  /** Sends an external event to the root, and returns whether its step must be stored. */
  #offer(event: AnyEventObject): boolean {
    const { snapshot } = this;
    const { tasks } = this.#persisted;
    const timers = this.#timers.all;
    const outputCount = this.output.sent.length + this.output.emitted.length;
    const transitionCount = this.output.transitions.length;
    if (trySendEvent(this.#root, event)) return true;
    // An event that matches no transition can still enable an eventless transition.
    if (this.snapshot !== snapshot || this.#persisted.tasks !== tasks) return true;
    if (this.#interceptor.relayCount > 1) return true;
    const hasOutput = this.output.sent.length + this.output.emitted.length > outputCount;
    if (!hasOutput && this.#timers.all === timers) return false;
    const taken = this.output.transitions.slice(transitionCount);
    if (taken.some((transition) => needsEvent(transition, snapshot))) return true;
    const isNew = this.#persisted.snapshot === undefined && !this.hasChanged;
    // The start had the same chance to run those transitions, so this event caused the output.
    if (isNew && hasOutput && outputCount === 0) return true;
    this.hasOnlyIncidentalEffects = true;
    return !isNew; // They create no actor.
  }

  #fireTimer(target: string, event: AnyEventObject, context: AsyncContext | undefined): void {
    if (isSuspended(this.#root)) return; // A retry restores the timer.
    const durableRoute = parseDurableTarget(target);
    const receiver = durableRoute ? undefined : this.#findActor(target);
    this.historyEvents.push(toTimerHistoryEvent(copyData(event), receiver));
    this.#effects.resetContext();
    this.#host.runInContext(context, () => {
      if (durableRoute)
        this.#interceptor.sendToDurableActor(durableRoute, event, { isDelayed: true });
      else if (receiver && isRunning(receiver)) deliverEvent(receiver, event);
    });
  }

  #findRunning(sessionId?: string): SystemActor | undefined {
    const actor = this.#findActor(sessionId);
    return actor && isRunning(actor) ? actor : undefined;
  }

  #findActor(sessionId?: string): SystemActor | undefined {
    const root = this.#root;
    const isRoot = sessionId === undefined || sessionId === root.sessionId;
    return isRoot ? root : flattenActorTree(root).get(sessionId);
  }
}

const createSuffix = () => `-${crypto.randomUUID().slice(0, 8)}`;

/** Returns the earliest start time and the highest start count among the running promises. */
function summarizePromises(actors: readonly SystemActor[]): StartRecord | undefined {
  const starts = actors.flatMap(({ began, isPromise }) => (began && isPromise ? [began] : []));
  if (starts.length === 0) return undefined;
  const startTimes = starts.flatMap(({ at }) => at ?? []);
  return {
    at: startTimes.length > 0 ? Math.min(...startTimes) : undefined,
    times: Math.max(...starts.map(({ times }) => times)),
  };
}
