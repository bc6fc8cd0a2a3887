import { isRpcError } from '../../node/api/rpc-error.ts';
import { EXACT_NUMBER_PREFIX } from '../../node/wire/json/exact-json.ts';
import type { Log } from '../../node/api/log.ts';
import { getErrorMessage } from '../masking/describe-error.ts';
import {
  type DeliveriesState,
  type Delivery,
  getPendingRejection,
  type OutboxUpdate,
} from '../store/deliveries.ts';
import { type Blocker, Blockers } from './blockers.ts';
import { DeliverySender, type Failure, type SenderEnvironment } from './delivery-sender.ts';
import { getSlot, SLOT_COUNT } from '../state/slot.ts';
import type { DeliveryResponse } from '../host/commands/receive.ts';
import { TaskQueue } from '../../service/common/task-queue.ts';

/** Maximum number of concurrent delivery requests to each slot, so that an unavailable shard cannot use them all. */
const MAX_CONCURRENT_REQUESTS = 12;

/** The first retry delay, and the limits of later ones. See `getNextDelay`. */
const RETRY_MS = 50;
const BACKOFF_CAP_MS = 5000;
const MAX_RETRY_MS = 60_000;

/** The share of a queue that is acknowledged in one commit, and the limits of such a batch. */
const BATCH_FRACTION = 0.1;
const MAX_BATCH_SIZE = 500;
const MAX_BATCH_MS = 5000;

/** A warning is logged once a delivery has been retried for this long. */
const WARN_AFTER_MS = 10_000;

/** The pending deliveries from one sender to one receiver. */
interface Queue {
  senderId: string;
  /** By key, in the order in which they were sent. */
  deliveries: Map<string, Delivery>;
  /** Why the first delivery failed, if the failure does not affect other queues. */
  problem?: string | undefined;
}

/** The services that an `OutboxDispatcher` gets from the owner node. */
interface DispatcherEnvironment extends SenderEnvironment {
  /**
   * Commits the outcome of a delivery: acknowledged or rejected. Returns `false` if the sender
   * can't process the rejection yet. Rejects if the commit fails.
   */
  settle(senderId: string, delivery: Delivery, rejection: string | undefined): Promise<boolean>;
  log: Log;
}

/**
 * Delivers the events in the outbox to other actors, at least once. Receivers deduplicate them.
 *
 * Each sender-receiver pair has a FIFO queue with at most one delivery in flight, which preserves
 * order. When a failure affects many queues, only one delivery retries while the others wait.
 */
export class OutboxDispatcher {
  readonly #environment: DispatcherEnvironment;
  /** Pending deliveries, keyed by sender and receiver. */
  readonly #queues = new Map<string, Queue>();
  /** The queue of each pending delivery, by delivery key. */
  readonly #queueByKey = new Map<string, Queue>();
  readonly #blockers = new Blockers();
  /** The requests in progress and the queued ones, by the receiver's slot. */
  readonly #requests = Array.from(
    { length: SLOT_COUNT },
    () => new TaskQueue(MAX_CONCURRENT_REQUESTS),
  );
  /** The deliveries that their receiver has accepted. They stay in the outbox until their batch commits. */
  readonly #accepted = new WeakSet<Delivery>();
  #isPaused = false;
  #hasStopped = false;

  constructor(environment: DispatcherEnvironment) {
    this.#environment = environment;
  }

  /** Whether a delivery is waiting for its receiver's response. */
  get isSending(): boolean {
    return this.#requests.some(({ isBusy }) => isBusy);
  }

  /** Queues a delivery for sending. Ignores dead letters. */
  add(senderId: string, delivery: Delivery): void {
    if (isDeadLetter(delivery)) return;
    const { machine, id: receiver } = delivery.to;
    const pair = JSON.stringify([senderId, machine, receiver]);
    const existing = this.#queues.get(pair);
    const queue = existing ?? { senderId, deliveries: new Map() };
    queue.deliveries.set(delivery.key, delivery);
    this.#queueByKey.set(delivery.key, queue);
    if (existing) return;
    this.#queues.set(pair, queue);
    void this.#run(queue, pair);
  }

  /**
   * Updates the queues after the store has removed or replaced deliveries.
   *
   * @param sent the stored deliveries after that change
   */
  applySettled(settled: readonly OutboxUpdate[], sent: DeliveriesState['sent']): void {
    const resentKeys = new Set<string>();
    const senders = new Set<string>();
    for (const { id, key, next } of settled) {
      // A delivery that only stored its rejection keeps its place in the queue.
      if (next?.key === key && !isDeadLetter(next)) continue;
      this.#remove(key);
      if (!next || isDeadLetter(next)) continue;
      resentKeys.add(next.key);
      senders.add(id);
    }
    // The store ignores a replacement if a concurrent drop or resend came first.
    for (const id of senders) {
      for (const stored of sent.get(id) ?? []) if (resentKeys.has(stored.key)) this.add(id, stored);
    }
  }

  /** Returns the error that is blocking a pending delivery, if any. */
  getBlockingError(delivery: Delivery): string | undefined {
    return (this.#blockers.find(delivery) ?? this.#queueByKey.get(delivery.key))?.problem;
  }

  wasAccepted(delivery: Delivery): boolean {
    return this.#accepted.has(delivery);
  }

  /** Sends nothing more. Responses to the requests in progress still count. */
  pause(): void {
    this.#isPaused = true;
  }

  /** Pauses, and commits all acknowledgments, so that the next owner repeats no accepted delivery. */
  async flush(): Promise<void> {
    this.pause();
    const commits = [...this.#queues.values()].flatMap(({ senderId, deliveries }) =>
      [...deliveries.values()]
        .filter((delivery) => this.wasAccepted(delivery))
        .map((delivery) => this.#settle(senderId, delivery)),
    );
    await Promise.all(commits);
  }

  /** Stops retrying. The next owner resumes from the persisted outbox. */
  stop(): void {
    this.pause();
    this.#hasStopped = true;
    this.#blockers.endAll();
  }

  #remove(key: string): void {
    this.#queueByKey.get(key)?.deliveries.delete(key);
    this.#queueByKey.delete(key);
  }

  #isPending({ key }: Delivery): boolean {
    return !this.#hasStopped && this.#queueByKey.has(key);
  }

  #maySend(delivery: Delivery): boolean {
    return !this.#isPaused && this.#isPending(delivery);
  }

  async #run(queue: Queue, pair: string): Promise<void> {
    while (queue.deliveries.size > 0 && !this.#isPaused) await this.#runBatch(queue);
    this.#queues.delete(pair);
  }

  /**
   * Delivers the first events of a queue in order, and commits their acknowledgments together. On
   * PostgreSQL, each commit rewrites the sender's whole outbox. If the owner crashes before the
   * commit, the whole batch is repeated, and the receiver doesn't apply it again.
   */
  async #runBatch(queue: Queue): Promise<void> {
    const { senderId } = queue;
    const batchSize = Math.min(Math.ceil(queue.deliveries.size * BATCH_FRACTION), MAX_BATCH_SIZE);
    const accepted: Delivery[] = [];
    const commits: Promise<void>[] = [];
    const commitAccepted = () => {
      for (const delivery of accepted.splice(0)) commits.push(this.#settle(senderId, delivery));
    };
    const timer = batchSize > 1 ? setTimeout(commitAccepted, MAX_BATCH_MS).unref() : undefined;
    let rejected: { delivery: Delivery; reason: string } | undefined;
    // The iterator skips deliveries that are removed.
    for (const delivery of queue.deliveries.values()) {
      const rejection =
        getPendingRejection(delivery) ?? (await this.#deliver(queue, delivery))?.refused;
      if (rejection !== undefined) rejected = { delivery, reason: rejection };
      else if (this.wasAccepted(delivery)) accepted.push(delivery);
      const hasTimerCommitted = commits.length > 0;
      if (rejected || accepted.length === batchSize || hasTimerCommitted || this.#isPaused) break;
    }
    clearTimeout(timer);
    commitAccepted();
    await Promise.all(commits);
    if (rejected) await this.#settle(senderId, rejected.delivery, rejected.reason);
  }

  /** Commits the outcome of a delivery. A commit can fail while this node stays the owner, so it is retried. */
  async #settle(senderId: string, delivery: Delivery, rejection?: string): Promise<void> {
    const { settle, log } = this.#environment;
    let delayMs = RETRY_MS;
    while (this.#isPending(delivery)) {
      try {
        if (await settle(senderId, delivery, rejection)) return this.#remove(delivery.key);
        await sleep(BACKOFF_CAP_MS);
      } catch (error) {
        const isFirstFailure = delayMs === RETRY_MS;
        // An `RpcError` is an outage, which the back end reports itself.
        if (isFirstFailure && !isRpcError(error))
          log(`${senderId}: ${getErrorMessage(error)}`, 'error');
        await sleep(delayMs);
        delayMs = Math.min(2 * delayMs, BACKOFF_CAP_MS);
      }
    }
  }

  /**
   * Retries a delivery until the receiver accepts or rejects it. Returns `undefined` if it is no
   * longer pending, or if the dispatcher has paused.
   */
  async #deliver(queue: Queue, delivery: Delivery): Promise<DeliveryResponse | undefined> {
    const { to } = delivery;
    if (!Object.values(to).every(isValidAddressPart)) return { refused: INVALID_ADDRESS };
    const requests = this.#requests[getSlot(to.id)] as TaskQueue;
    const sender = new DeliverySender(this.#environment, queue.senderId, delivery);
    /** The blocker that this delivery created. Other deliveries wait while this one retries. */
    let ownBlocker: Blocker | undefined;
    const findOtherBlocker = () => (ownBlocker ? undefined : this.#blockers.find(delivery));
    let delayMs = RETRY_MS;
    let waitedMs = 0;
    try {
      while (this.#maySend(delivery)) {
        const blocker = findOtherBlocker();
        if (blocker) {
          await blocker.cleared;
          continue;
        }
        const result = await requests.run(() => {
          // Either condition may have changed during the wait.
          if (findOtherBlocker() || !this.#maySend(delivery)) return undefined;
          return sender.attempt();
        });
        if (!result) continue;
        if ('response' in result) {
          if (result.response.refused === undefined) this.#accepted.add(delivery);
          return result.response;
        }
        const affectsOtherQueues = result.blockerKey !== undefined;
        queue.problem = affectsOtherQueues ? undefined : result.problem;
        ownBlocker = this.#claimBlocker(result, ownBlocker);
        if (affectsOtherQueues && !ownBlocker) continue; // Another delivery is already retrying.
        await sleep(delayMs);
        if (waitedMs < WARN_AFTER_MS && waitedMs + delayMs >= WARN_AFTER_MS) {
          const text = `Event delivery from ${queue.senderId} to ${to.machine}/${to.id} is blocked, retrying: ${result.problem}`;
          this.#environment.log(text, 'warning');
        }
        waitedMs += delayMs;
        delayMs = getNextDelay(delayMs, waitedMs);
      }
      return undefined;
    } finally {
      ownBlocker?.end();
      queue.problem = undefined;
    }
  }

  /**
   * Returns the blocker that a delivery owns after a failure. It owns none if the failure affects
   * no other queue, or if another delivery has claimed that blocker.
   *
   * @param previous the blocker that it owned before, which ends unless it matches the failure
   */
  #claimBlocker(
    { problem, blockerKey }: Failure,
    previous: Blocker | undefined,
  ): Blocker | undefined {
    if (previous && previous.blockerKey === blockerKey) {
      previous.problem = problem;
      return previous;
    }
    previous?.end();
    return blockerKey === undefined ? undefined : this.#blockers.add(blockerKey, problem);
  }
}

/**
 * Returns the delay before a delivery's next retry. It doubles up to `BACKOFF_CAP_MS`. During a long
 * outage, it grows to a tenth of the time waited so far, up to `MAX_RETRY_MS`.
 */
export function getNextDelay(delayMs: number, waitedMs: number): number {
  const backoffMs = Math.min(2 * delayMs, BACKOFF_CAP_MS);
  const outageMs = Math.min(waitedMs / 10, MAX_RETRY_MS);
  return Math.max(backoffMs, outageMs);
}

const isDeadLetter = ({ problem }: Delivery) => problem !== undefined;

const INVALID_ADDRESS = `The receiver's address must not start with ${EXACT_NUMBER_PREFIX}, a prefix reserved for encoding numbers.`;

/** A number is invalid too: data written before 0.1.0 can have one in place of such a string. */
const isValidAddressPart = (part: unknown) =>
  typeof part !== 'number' && !String(part).startsWith(EXACT_NUMBER_PREFIX);

/** Waits without keeping the process alive. */
const sleep = (ms: number) => new Promise((resolve) => setTimeout(resolve, ms).unref());
