import type { AnyStateMachine } from 'xstate';
import type { Level, Log } from '../../../node/api/log.ts';
import type { MachineModule } from '../../api/machine-module.ts';
import type { Definitions } from './definition.ts';
import type { PermitQueue } from './permit-queue.ts';
import type { PromiseMetrics } from './promise-metrics.ts';
import type { ActorSystem } from '../../system/actor-system.ts';
import type { HostedActorsState } from '../../state/stored-state.ts';
import type { ActorWriter, AtomicWrite } from './actor-writer.ts';

/** Divides the concurrency limits among the hosts of one machine. */
export interface SharedLimits {
  getQueue(name: string, limit: number): PermitQueue;
}

/** A back end that loads actors and idempotency keys on demand. It also wakes the stored actors. */
export interface ActorSource {
  /** A shorter delay of the event loop can't cost this process its ownership. */
  readonly minStallMs?: number;
  /** Whether a full state must reject the idempotency keys that count toward its size. */
  readonly hasManyKeys: boolean;
  /** Loads these actors into the state, and keeps them there until `work` settles. */
  hold<T>(ids: readonly string[], work: () => Promise<T>): Promise<T>;
  /** Keeps an actor in the state until `unpin`. Returns a promise only if it must be loaded first. */
  pin(id: string): Promise<void> | undefined;
  /** Must follow every `pin`, even if loading failed. */
  unpin(id: string): void;
  /** Runs a command that has this idempotency record. If the key turns out to be stored, loads it and runs the command again. */
  deduplicate<T>(key: string, run: () => Promise<T>): Promise<T>;
  /** Returns whether a key that was stored since this time may have expired. */
  mayHaveExpiredKeys(since: number): Promise<boolean>;
}

/** The IDs of the latest hosts that stopped gracefully. Their `Restart` records are not crashes. */
export interface GracefulExits {
  list(): readonly string[];
  store(ids: string[]): Promise<unknown>;
}

/**
 * Updates an actor. Returns `true` if the command took effect, in which case its idempotency record
 * is written.
 */
export type ActorUpdate = (system: ActorSystem) => unknown;

/** The settings and services that an `ActorHost` gets from its node. */
export interface HostOptions {
  /** The machine name used in URLs and actor references. */
  name: string;
  machine: AnyStateMachine;
  /** The named exports of the machine module. */
  module?: MachineModule;
  /** Retention period for finished actors. Defaults to 24 hours. */
  retentionMs?: number | undefined;
  /** The node's data directory, if it has one. */
  directory?: string | undefined;
  /** Shared by successive hosts on this node, so that counters never reset. */
  promiseMetrics?: PromiseMetrics | undefined;
  source?: ActorSource | undefined;
  gracefulExits: GracefulExits;
  /** These two are present if the host runs one shard. */
  sharedLimits?: SharedLimits | undefined;
  definitions?: Definitions | undefined;
  /** Returns whether the shutdown of this process has started. Absent in a node under test. */
  isShuttingDown?: (() => boolean) | undefined;
  /** Returns the latest applied state. */
  state(): HostedActorsState;
  /** Returns whether the state has reached its size limit. */
  isFull?(): boolean;
  /** Returns the highest version of the actor store that every node supports. */
  version?(): number;
  keep: AtomicWrite;
  clock: { setTimeout(run: () => void, delayMs: number): unknown; clearTimeout(timer: any): void };
  /** Returns cluster time in milliseconds since the Unix epoch. */
  now(): number;
  /** See `ActorSystemHost`. */
  getDelayStart?: (() => number) | undefined;
  log: Log;
}

/** The settings and services that the parts of an `ActorHost` share. */
export interface HostEnvironment extends Omit<HostOptions, 'keep' | 'log'> {
  writer: ActorWriter;
  /** The cluster time at which the host started. */
  startedAt: number;
  /** Logs a line about an actor. The text of an error is masked, because it can contain credentials. */
  logActor(id: string, text: string, level?: Level): void;
}
