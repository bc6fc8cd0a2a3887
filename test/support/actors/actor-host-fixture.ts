import { type AnyStateMachine, SimulatedClock } from 'xstate';
import actorStore from '../../../src/actors/store/actors.ts';
import { ActorHost } from '../../../src/actors/host/actor-host.ts';
import { listVersionsToRegister } from '../../../src/actors/migration/versions/marker-version.ts';
import {
  isCurrentMachineVersion,
  serializeMachineVersion,
} from '../../../src/actors/migration/versions/versions.ts';
import type {
  ActorSource,
  SharedLimits,
} from '../../../src/actors/host/environment/host-environment.ts';
import type { PromiseMetrics } from '../../../src/actors/host/environment/promise-metrics.ts';
import type {
  DeliveryUpdates,
  ReplicatedActorsState,
  PersistedChange,
} from '../../../src/actors/state/stored-state.ts';
import type { IdempotencyRecord } from '../../../src/actors/requests/idempotency.ts';
import { toActorDetails, toStoredActorView } from '../../../src/actors/queries/actor-view.ts';
import type { ActorDetails, ActorView } from '../../../src/actors/api/follow-actor.ts';
import {
  deserializeActorState,
  type PersistedActor,
} from '../../../src/actors/state/persisted-actor.ts';
import type { PersistedActorSnapshot } from '../../../src/actors/state/system-actor.ts';
import type { Json } from '../../../src/node/wire/json/json-value.ts';
import type { MachineModule } from '../../../src/actors/api/machine-module.ts';

/** Waits until all pending promise callbacks have run. */
export const flushPromises = () => new Promise((resolve) => setImmediate(resolve));

/** Creates a promise and returns it with its `resolve` function. */
export function createDeferred<T>(): { promise: Promise<T>; resolve: (value: T) => void } {
  let resolve: (value: T) => void = () => {};
  const promise = new Promise<T>((resolvePromise) => (resolve = resolvePromise));
  return { promise, resolve };
}

/**
 * Runs an `ActorHost` with an in-memory store and a simulated clock, and simulates crashes and
 * restarts.
 */
export class ActorHostFixture {
  readonly logs: string[] = [];
  /** Every persisted change, in order. */
  readonly changes: PersistedChange[] = [];
  machine: AnyStateMachine;
  module: MachineModule;
  retentionMs: number | undefined;
  directory: string | undefined;
  promiseMetrics: PromiseMetrics | undefined;
  sharedLimits: SharedLimits | undefined;
  source: ActorSource | undefined;
  /** While this is set, every write fails with it and stores nothing. */
  writeError: Error | undefined;
  /** Whether the current host's process is shutting down. A restart resets it. */
  isShuttingDown = false;
  /** Whether the state counts as having reached its size limit. */
  isFull = false;
  storeVersion = actorStore.service.version;
  keyRetentionMs: number | undefined;
  host!: ActorHost;
  state = actorStore.service.initial as ReplicatedActorsState;
  #gracefulExits: string[] = [];
  #generation = 0;
  #clock = new SimulatedClock();
  #startedAt = 0;
  /** Writes wait for this promise. */
  #writeGate = Promise.resolve();
  #crashesAfterNextWrite = false;
  #hasLostOwnership = false;

  constructor(machine: AnyStateMachine, module: MachineModule = {}) {
    this.machine = machine;
    this.module = module;
    this.restart();
  }

  /** The persisted actors, by ID. */
  get disk(): Map<string, PersistedActor> {
    return new Map(this.state.actors.entries());
  }

  get now(): number {
    return this.#startedAt + this.#clock.now();
  }

  /** Stops the host gracefully. */
  release(): Promise<void> {
    this.host.stop();
    return this.host.recordGracefulExit();
  }

  /** Blocks writes until the returned function is called. */
  blockWrites(): () => void {
    const gate = createDeferred<void>();
    this.#writeGate = gate.promise;
    return gate.resolve;
  }

  /** Restarts the host right after the next change is persisted, before its effects run. */
  crashAfterNextWrite(): void {
    this.#crashesAfterNextWrite = true;
  }

  /** Simulates another node taking over the actors, until the next restart. */
  loseOwnership(): void {
    this.#hasLostOwnership = true;
  }

  /** Advances the clock without firing timers, like an event loop stall. */
  stall(ms: number): void {
    this.#startedAt += ms;
  }

  /**
   * Simulates a crash, and starts a new host with the current `machine` and `module`.
   *
   * @param isBusy whether requests arrive before the host has resumed any actor
   */
  restart(isBusy = false): void {
    const generation = ++this.#generation;
    const isAlive = () => generation === this.#generation;
    this.#startedAt = this.now;
    this.#clock = new SimulatedClock();
    this.#hasLostOwnership = false;
    this.isShuttingDown = false;
    const own = serializeMachineVersion(this.machine, this.module);
    const { charts } = this.state;
    // Like the back ends, which don't discard unused versions when the same code restarts.
    const isRegistered = charts && isCurrentMachineVersion(charts, own);
    for (const version of isRegistered ? [] : listVersionsToRegister(charts, own)) {
      const command = { type: 'run', token: 0, ...version };
      this.state = actorStore.service.apply(this.state, command).state as ReplicatedActorsState;
    }
    const host = new ActorHost({
      name: this.machine.id,
      machine: this.machine,
      module: this.module,
      retentionMs: this.retentionMs,
      directory: this.directory,
      promiseMetrics: this.promiseMetrics,
      sharedLimits: this.sharedLimits,
      source: this.source,
      isFull: () => this.isFull,
      isShuttingDown: () => this.isShuttingDown,
      gracefulExits: {
        list: () => this.#gracefulExits,
        store: async (ids) => (this.#gracefulExits = ids),
      },
      state: () => this.state,
      keep: async (change, untaken, deliveries) => {
        await this.#writeGate;
        if (this.writeError) throw this.writeError;
        if (this.#hasLostOwnership) {
          host.stop();
          throw new Error('Another node has taken over the actors');
        }
        if (isAlive()) this.#persist(change, untaken, deliveries);
        if (!isAlive()) await new Promise<never>(() => {});
      },
      clock: this.#clock,
      now: () => this.now,
      log: (text) => isAlive() && this.logs.push(text),
    });
    this.host = host;
    if (!isBusy) this.#clock.increment(0);
  }

  #persist(
    change?: PersistedChange,
    untaken?: IdempotencyRecord,
    deliveries?: DeliveryUpdates,
  ): void {
    const command = {
      type: 'keep',
      token: 0,
      changes: change ? [change] : [],
      untaken: untaken ? [untaken] : [],
      keyRetentionMs: this.keyRetentionMs,
      ...deliveries,
    };
    const moment = { now: this.now, version: this.storeVersion };
    this.state = actorStore.service.apply(this.state, command, moment)
      .state as ReplicatedActorsState;
    if (!change) return;
    this.changes.push(change);
    if (!this.#crashesAfterNextWrite) return;
    this.#crashesAfterNextWrite = false;
    this.restart();
  }

  /** Returns the client's view of a persisted actor. */
  view(id: string): ActorView {
    return toStoredActorView(this.machine, this.state.actors.get(id) as PersistedActor);
  }

  /** Returns the deserialized snapshot of a persisted actor. */
  snapshot(id: string): PersistedActorSnapshot {
    return deserializeActorState(this.machine, (this.state.actors.get(id) as PersistedActor).text)
      .snapshot;
  }

  details(id: string): ActorDetails {
    return toActorDetails(this.machine, this.state.actors.get(id) as PersistedActor);
  }

  /** Writes an actor directly to the store, for example in the format of an earlier release. */
  put(id: string, actor: PersistedActor): void {
    this.#persist({ id, actor });
  }

  async start(id: string, input?: Json): Promise<void> {
    await this.host.serve({ type: 'start', id, ...(input !== undefined && { input }) });
    await flushPromises();
  }

  async send(id: string, event: { type: string }, key?: string): Promise<object> {
    const response = await this.host.serve({ type: 'send', id, event, ...(key && { key }) });
    await flushPromises();
    return response;
  }

  async retry(id: string): Promise<object> {
    const response = await this.host.serve({ type: 'retry', id });
    await flushPromises();
    return response;
  }

  end(id: string, key?: string): Promise<object> {
    return this.host.serve({ type: 'end', id, ...(key && { key }) });
  }

  /** Advances the clock and fires the timers that are due. */
  async pass(ms: number): Promise<void> {
    await flushPromises();
    this.#clock.increment(ms);
    await flushPromises();
    this.#clock.increment(0); // fires timers that were scheduled in the meantime
    await flushPromises();
  }
}
