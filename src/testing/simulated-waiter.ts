import { MessageChannel } from 'node:worker_threads';
import type { SimulatedClock } from '../harness/cluster/time/simulated-clock.ts';
import { advanceUntil } from '../harness/runner/advance-until.ts';
import { getOrAdd } from '../harness/utils/get-or-add.ts';
import { RpcError } from '../node/api/rpc-error.ts';
import type { Body } from '../node/wire/message.ts';
import { type ActorDetails, LONG_POLL_MS, type WatchResponse } from '../actors/api/follow-actor.ts';

/** How long to wait for an actor that has no timer and doesn't change. */
const MAX_IDLE_MS = 30 * 24 * 3_600_000;
/** After an actor has been idle for this long, time advances in exponentially growing steps. */
const FAST_FORWARD_AFTER_MS = 60_000;

/**
 * A wait blocks the event loop, so that real I/O can't affect its result. After this many polls,
 * it unblocks the loop, because it may never end, and the test couldn't time out.
 */
const MAX_BLOCKING_POLLS = 10_000;
/** A poll counts this many times once a machine has started real I/O, which it may be waiting for. */
const REAL_IO_POLL_WEIGHT = 10;

const describeLongWait = (id: string) =>
  `Still waiting for actor "${id}" after ${MAX_BLOCKING_POLLS} polls. Check whether a recurring timer keeps it from reaching the awaited state.`;

const describeRealIo = (kind: string) =>
  `A machine started ${kind}, but simulated time does not wait for it. Mock it with machine.provide(), or test with serve().`;

/** Waits for one iteration of the event loop. Fake timers would replace `setImmediate`. */
const yieldToEventLoop = () =>
  new Promise((resolve) => new MessageChannel().port1.once('close', resolve).close());

/** The service whose actors a client waits for. */
export interface WatchedService {
  /** The service's time, in milliseconds since the Unix epoch. */
  readonly now: number;
  /** The kind of real I/O that any machine in the process has started, if any. */
  readonly realIo: string | undefined;
  request(body: Body): Promise<object>;
  /** Returns a value that changes whenever the actor does. */
  getActorVersion(id: string): unknown;
}

/** The progress of the current wait for one actor. */
interface Wait {
  /** How often the client has polled. See `REAL_IO_POLL_WEIGHT`. */
  polls: number;
  /** How long the client has waited without a change, excluding skips to the actor's timers. */
  idleMs: number;
}

/** Advances simulated time while a client waits for an actor by polling with `watch` requests. */
export class SimulatedWaiter {
  readonly #service: WatchedService;
  readonly #clock: SimulatedClock;
  readonly #waits = new Map<string, Wait>();

  constructor(service: WatchedService, clock: SimulatedClock) {
    this.#service = service;
    this.#clock = clock;
  }

  /**
   * Sends a request. If a `watch` request reports no change, skips ahead to the actor's next change.
   *
   * @throws RpcError if the actor stays idle for too long
   */
  async request(body: Body): Promise<object> {
    const service = this.#service;
    if (body.type !== 'watch') return service.request(body);
    const id = body['id'] as string;
    const wait = getOrAdd(this.#waits, id, () => ({ polls: 0, idleMs: 0 }));
    const { realIo } = service;
    const wasBlocking = wait.polls < MAX_BLOCKING_POLLS;
    const isFirstPoll = body['since'] === undefined;
    wait.polls = isFirstPoll ? 0 : wait.polls + (realIo ? REAL_IO_POLL_WEIGHT : 1);
    if (wait.polls >= MAX_BLOCKING_POLLS) {
      if (wasBlocking) process.emitWarning(realIo ? describeRealIo(realIo) : describeLongWait(id));
      await yieldToEventLoop();
    }

    const version = service.getActorVersion(id);
    const hasChanged = () => service.getActorVersion(id) !== version;
    const reply = (await service.request(body)) as WatchResponse;
    if (reply.changes.length > 0 || reply.hasEnded) {
      wait.idleMs = 0;
      return reply;
    }

    let idleMs = wait.idleMs + LONG_POLL_MS;
    // The actor may not exist yet.
    const details = await service.request({ type: 'get', id }).catch(() => ({}));
    const nextTimerMs = getNextDueTime(details) - service.now;
    if (nextTimerMs > 0 && Number.isFinite(nextTimerMs)) {
      await this.#passUntil(nextTimerMs, hasChanged);
    } else if (idleMs > MAX_IDLE_MS) {
      wait.idleMs = 0;
      throw createIdleError(id, realIo);
    } else if (idleMs > FAST_FORWARD_AFTER_MS) {
      await this.#passUntil(idleMs, hasChanged);
      idleMs *= 2;
    }
    wait.idleMs = idleMs;
    return reply;
  }

  /** Advances time by `ms` milliseconds, but not beyond the instant at which `isDone` becomes true. */
  async #passUntil(ms: number, isDone: () => boolean): Promise<void> {
    const clock = this.#clock;
    // The clock jumps from timer to timer, so it needs one at the end.
    const end = clock.setTimeout(() => {}, ms);
    const canStop = () => isDone() && clock.nextDueAt > clock.now();
    await advanceUntil(clock, ms, canStop, { yieldsToTest: true });
    clock.clearTimeout(end);
  }
}

/** Returns the time at which an actor's next timer is due, or `Infinity` if none will fire. */
function getNextDueTime({ timers = [] }: Partial<ActorDetails>): number {
  // A timer with an infinite delay has no due time.
  return Math.min(...timers.map(({ dueAt }) => (dueAt ? Date.parse(dueAt) : Infinity)));
}

function createIdleError(id: string, realIo: string | undefined): RpcError {
  const text = `Timed out waiting for actor "${id}": it has no timer and did not change in 30 days of simulated time`;
  return new RpcError('timeout', realIo ? `${text}. ${describeRealIo(realIo)}` : text);
}
