import type { DiskRequest, Json, LogEvent, Message, NodeInput, ServiceStatus } from 'maelstate';
import type { ServiceNode } from 'maelstate/raft';
import type { AnyActor, AnyActorRef, AnyStateMachine, createActor } from 'xstate';
import { watchActors } from '../../../../src/node/xstate/internals.ts';
import type { RaftState } from '../../../../src/replication/raft/state/raft-state.ts';
import { Release } from './list-service.ts';

export interface Disk {
  readonly incarnation: number;
  readonly snapshot?: Json;
  readonly records: readonly Json[];
}

export interface Program {
  createActor: typeof createActor;
  service: ServiceNode<any>;
  machine: AnyStateMachine;
  /** Completes the `--nodes` of an empty node on NATS. */
  addRunningMembers(nodeIds: string[], statuses: ServiceStatus[]): string[];
  /** Identifies the program in a trace. */
  label: string;
}

interface World {
  now(): number;
  send(message: Message): void;
  report(violation: string): void;
}

export const emptyDisk: Disk = { incarnation: 0, records: [] };
export const COMPACTION_MS = 100;

const copy = <T>(value: T): T => JSON.parse(JSON.stringify(value));

/**
 * A host and its current process. Unlike `ManualDisk`, its disk compacts in the background, so a
 * restart can find a record without the snapshot that followed it.
 */
export class WalkNode {
  readonly id: string;
  /** The synced data, or `undefined` if the node runs without a disk. */
  disk: Disk | undefined;
  /** The release that the next process runs. */
  release = Release.original;
  /** The node's `--nodes`, if it isn't updated when the cluster grows. */
  outdatedNodeIds: string[] | undefined;
  skewMs = 0;
  pausedUntil = 0;
  /** Until this time, the node reaches only other nodes that are cut off. */
  cutUntil = 0;
  /** The wall-clock times at which the node's processes started. */
  readonly startTimes: number[] = [];
  /** Earlier copies of the disk. */
  images: Disk[] = [];
  /** The error that stopped the current process. */
  failure: string | undefined;
  readonly #world: World;
  readonly #timers = new Set<{ at: number; run: () => void }>();
  #program!: Program;
  #actor: AnyActor | undefined;
  /** The process's monotonic clock. */
  #time = 0;
  #writes: DiskRequest[] = [];
  #recordCount = 0;
  #compaction: { snapshot: Json; covered: number; endsAt: number } | undefined;

  constructor(id: string, disk: Disk | undefined, world: World) {
    this.id = id;
    this.disk = disk;
    this.#world = world;
  }

  get state(): RaftState {
    return this.#actor!.getSnapshot().context;
  }

  get status(): ServiceStatus {
    return this.#program.service.status(this.#actor!.getSnapshot());
  }

  get isCompacting(): boolean {
    return this.#compaction !== undefined;
  }

  /** Kills the current process, which loses its unsynced writes, and starts another. */
  start(program: Program, nodeIds: string[], random: NodeInput['random']): void {
    this.#actor?.stop();
    this.#timers.clear();
    this.#writes = [];
    this.#recordCount = this.pausedUntil = 0;
    this.#compaction = this.failure = undefined;
    this.#program = program;
    const wallClock = () => this.#world.now() + this.skewMs;
    this.#time = wallClock();
    this.startTimes.push(this.#time);
    const incarnation = Math.max(this.#time, (this.disk?.incarnation ?? 0) + 1);
    this.disk &&= { ...this.disk, incarnation };
    const kept = this.disk && copy(this.disk);
    const actor = program.createActor(program.machine, {
      input: {
        nodeId: this.id,
        nodeIds,
        incarnation,
        random,
        now: () => this.#time,
        wallClock,
        kept,
      },
      clock: {
        setTimeout: (run, ms) => {
          const timer = { at: this.#time + ms, run };
          this.#timers.add(timer);
          return timer;
        },
        clearTimeout: (timer) => this.#timers.delete(timer),
      },
    });
    // `inspect` would also reveal the child actors, but it turns off the fast interpreter.
    const listen = (started: AnyActorRef) => started.on('*', (event) => this.#handleEmitted(event));
    watchActors(actor, listen, () => {});
    actor.subscribe({ error: (error) => (this.failure = (error as Error).message) });
    this.#actor = actor;
    actor.start();
  }

  receive(message: Message): void {
    if (this.failure) return;
    const event = (this.#program.machine.schemas as any).decode(copy(message));
    if (!('text' in event)) this.#actor!.send(event);
    else if (!event.request) this.#world.report(`invalid message: ${event.text}`);
    else
      this.#world.send({
        src: this.id,
        dest: message.src,
        body: { type: 'error', code: event.code },
      });
  }

  /** Runs the timers and finishes the compaction that are due within `ms`. */
  pass(ms: number): void {
    this.#time += ms;
    for (const timer of this.#timers)
      if (timer.at <= this.#time && this.#timers.delete(timer) && !this.failure) timer.run();
    if (!this.disk || !this.#compaction || this.#compaction.endsAt > this.#time) return;
    const { snapshot, covered } = this.#compaction;
    this.disk = { ...this.disk, snapshot, records: this.disk.records.slice(covered) };
    this.#compaction = undefined;
  }

  sync(): void {
    if (this.#writes.length === 0 || this.failure) return;
    for (const write of this.#writes.splice(0)) {
      if (write.type === 'disk.append') this.#recordCount += write.records.length;
      this.disk &&= this.#store(this.disk, write);
    }
    const event = { type: 'disk.synced', upTo: this.#recordCount };
    this.#actor!.send(event);
  }

  #store(disk: Disk, write: DiskRequest): Disk {
    if (write.type === 'disk.append')
      return { ...disk, records: [...disk.records, ...write.records] };
    const { snapshot, isSummary } = write;
    const endsAt = this.#compaction?.endsAt ?? this.#time + COMPACTION_MS;
    this.#compaction = isSummary ? { snapshot, covered: disk.records.length, endsAt } : undefined;
    return isSummary ? disk : { ...disk, snapshot, records: [] };
  }

  #handleEmitted(event: DiskRequest | LogEvent | ({ type: 'send' } & Message)): void {
    if (event.type === 'send')
      this.#world.send({ src: this.id, dest: event.dest, body: event.body });
    else if (event.type === 'disk.append' || event.type === 'disk.snapshot')
      this.#writes.push(copy(event));
    else if (event.type === 'log' && event.level === 'error')
      this.#world.report(`${event.isLoss ? 'reported loss' : 'logged error'}: ${event.text}`);
  }
}
