import type { AnyActor, AnyActorRef } from 'xstate';
import type { NodeProgram } from '../../../node/api/define-node.ts';
import { isStateMachine, type SystemInternals } from '../../../node/xstate/internals.ts';
import type { Body, EndpointId, Message } from '../../../node/wire/message.ts';
import { NANOSECONDS_PER_MS } from '../../cluster/time/clock.ts';
import type { PausableTimer } from '../../cluster/time/pausable-clock.ts';
import { SimulatedClock } from '../../cluster/time/simulated-clock.ts';
import { SimulatedNode } from '../../cluster/simulated-node/simulated-node.ts';
import { consumeNodeMicrotaskFlag } from '../../cluster/sandbox/async-sandbox.ts';
import { runInSandbox } from '../../cluster/sandbox/sandbox.ts';
import { createNodeStoppedFinding } from '../../cluster/simulated-node/invariant-monitor.ts';
import type { NodeStep } from '../../stepper/base-stepper.ts';
import { getAwaitedSender, type AwaitedSender } from '../../stepper/deadlock.ts';
import { MemoryDisk } from '../../cluster/disks/memory-disk.ts';
import { UsageError } from '../../../node/wire/usage-error.ts';

/** An input to one node: a restart, a kill, a timer, elapsed time, or a message. */
export type NodeEvent = NodeStep | Message;

/** Clock time between a node's successive starts, however long it ran. */
const START_INTERVAL_MS = 3_600_000;

/**
 * A live node that the model checker runs one event at a time. Within one start, its clock advances
 * only through `fire` and `pass` events.
 */
export class ModelNode {
  readonly #program: NodeProgram;
  readonly #requests: readonly Body[];
  readonly #node: SimulatedNode;
  readonly #disk: MemoryDisk | undefined;
  readonly #clock = new SimulatedClock();
  #starts = 0;
  /** The number of the event during which each timer was set. */
  readonly #turns = new WeakMap<PausableTimer, number>();
  #turn = 0;
  #pendingCallbacks: (() => void)[] = [];
  #sent: Message[] = [];
  /**
   * Describes asynchronous work that the node started outside its state machine. The model checker
   * rejects such nodes.
   */
  #unsupportedWork: string | undefined;
  /** Whether the node has read the clock, through `now()` or `Date`. */
  readsClock = false;
  /** Whether the node has used random numbers. */
  drawsRandom = false;
  /** Whether the node was killed permanently. */
  isGone = false;
  /** Describes why the node stopped unexpectedly, if it did. */
  failure: string | undefined;

  /** @param requests The setup requests to deliver on every start, beginning with `init`. */
  constructor(id: EndpointId, seed: number, program: NodeProgram, requests: readonly Body[]) {
    const soon = (callback: () => void) => this.#pendingCallbacks.push(callback);
    this.#program = program;
    this.#requests = requests;
    this.#disk = program.stores ? new MemoryDisk(soon) : undefined;
    this.#node = new SimulatedNode({
      id,
      program,
      clock: this.#clock,
      generateSeed: () => seed + 10 * (this.#starts - 1),
      disk: this.#disk,
      soon,
      send: (message) => this.#sent.push(stripReplyId(message)),
      log: () => {},
      onActor: (actor) => {
        excludeSchedulerFromSandbox(actor);
        if (!isStateMachine((actor as unknown as AnyActor).logic)) {
          this.#unsupportedWork ??=
            'starts an actor that is not a state machine, such as a promise or callback actor';
        }
      },
      onUse: (use) => {
        if (use === 'clock') this.readsClock = true;
        else if (use === 'random') this.drawsRandom = true;
        else this.#unsupportedWork ??= 'sets a timer outside its state machine';
      },
      onEnd: (failure) => {
        this.failure = createNodeStoppedFinding(id, failure).name;
      },
    });
  }

  get id(): EndpointId {
    return this.#node.id;
  }

  get snapshot(): SimulatedNode['snapshot'] {
    return this.#node.isRunning ? this.#node.snapshot : undefined;
  }

  get awaits(): AwaitedSender {
    return getAwaitedSender(this.#program.protocol, this.snapshot);
  }

  /** The delay of each timer, with the indices of the timers that must fire before it. */
  get timers(): { delayMs: number; after: number[] }[] {
    const timers = this.#timers;
    return timers.map((timer, timerIndex) => {
      const isBefore = (other: PausableTimer, otherIndex: number) =>
        otherIndex < timerIndex
          ? other.delayMs <= timer.delayMs
          : other.delayMs < timer.delayMs && this.#turns.get(other) === this.#turns.get(timer);
      const after: number[] = [];
      for (let index = 0; index < timers.length; index++) {
        if (isBefore(timers[index]!, index)) after.push(index);
      }
      return { delayMs: timer.delayMs, after };
    });
  }

  /** The node's complete state, excluding the clock. */
  get memory(): unknown {
    // Timers are arrays because a view can omit object properties, and it must not omit timer
    // delays or order.
    const timers = this.timers.map(({ delayMs, after }) => [delayMs, after]);
    return [this.isGone || this.#starts, this.#node.memory, timers, this.#disk?.contents];
  }

  /** The node's clock, in milliseconds since 1970. It is part of the state if the node reads the clock. */
  get now(): number {
    return this.#node.now ?? 0;
  }

  /** The remaining time of each timer. */
  get untilDue(): readonly number[] {
    return this.#timers.map(({ dueAt }) => dueAt - this.#clock.now());
  }

  /**
   * Applies an event and returns the messages that the node sends.
   *
   * @throws UsageError if the node starts asynchronous work outside its state machine or sends a
   *   message to a service
   */
  handle(event: NodeEvent): Message[] {
    this.#turn++;
    this.#sent = [];
    consumeNodeMicrotaskFlag(); // Discard promise jobs that other code created.
    if ('verb' in event) this.#choose(event);
    else this.#node.deliver(event.src, event.body);
    this.#endTurn();
    for (const timer of this.#timers) {
      if (!this.#turns.has(timer)) this.#turns.set(timer, this.#turn);
    }
    const serviceMessage = this.#sent.find(({ dest }) => !/^[cn]\d+$/.test(dest));
    if (consumeNodeMicrotaskFlag()) this.#unsupportedWork ??= 'creates a promise';
    const unsupportedWork = serviceMessage
      ? `sends a message to ${serviceMessage.dest}`
      : this.#unsupportedWork;
    if (unsupportedWork === undefined) return this.#sent;
    throw new UsageError(
      `Cannot model-check node ${this.id}: it ${unsupportedWork}. The model checker supports only state machines that exchange messages with nodes and clients. Use \`maelstate explore\` to test this node.`,
    );
  }

  #choose(choice: NodeStep): void {
    const node = this.#node;
    if (choice.verb === 'restart') this.#start(choice.isEmpty ?? false);
    else if (choice.verb === 'kill') {
      node.kill();
      this.isGone = choice.isForever ?? false;
    } else if (choice.verb === 'pass')
      node.advanceTime(choice.ms ?? getMaxIdleMs(node.nextTimerMs));
    else if (choice.place) {
      const timer = this.#timers[choice.place - 1];
      if (timer) node.fire(timer); // The timer may be missing if the node has hidden state.
    } else node.advanceTime(node.nextTimerMs);
  }

  #start(isDiskEmpty: boolean): void {
    if (isDiskEmpty) this.#disk?.erase();
    this.#clock.jumpTo(START_INTERVAL_MS * NANOSECONDS_PER_MS * this.#starts++);
    this.#node.start();
    for (const body of this.#requests) {
      this.#node.deliver('c0', body);
      this.#endTurn();
    }
  }

  get #timers(): readonly PausableTimer[] {
    return this.#node.isRunning ? this.#node.timers : [];
  }

  #endTurn(): void {
    for (let next = this.#pendingCallbacks.shift(); next; next = this.#pendingCallbacks.shift())
      next();
  }
}

/**
 * Runs XState's scheduler outside the node's sandbox, so that the scheduler's use of the clock and
 * of random IDs isn't attributed to the node.
 */
function excludeSchedulerFromSandbox({ system }: AnyActorRef): void {
  const { scheduler } = system as unknown as SystemInternals;
  const { schedule } = scheduler;
  if (patchedSchedulers.has(scheduler)) return;
  patchedSchedulers.add(scheduler);
  scheduler.schedule = (...timer) => runInSandbox(undefined, () => schedule(...timer));
}

const patchedSchedulers = new WeakSet<object>();

/** Maximum time that a `pass` event advances the clock. It exceeds the timeouts of most nodes. */
const MAX_PASS_MS = 60_000;

/** Returns how far the clock can advance without firing a timer, up to `MAX_PASS_MS`. */
export function getMaxIdleMs(nextTimerMs: number): number {
  return Math.max(0, Math.min(MAX_PASS_MS, Math.ceil(nextTimerMs) - 1));
}

/** Removes `msg_id` from a reply. Replies get no reply, so the ID would only add states. */
function stripReplyId(message: Message): Message {
  if (message.body.in_reply_to === undefined) return message;
  const { msg_id: _number, ...body } = message.body;
  return { ...message, body };
}
