import { isRpcError, RpcError } from '../../node/api/rpc-error.ts';
import { unwrapReply } from '../../node/api/rpc/unwrap-reply.ts';
import { errorBody } from '../../node/wire/error-codes.ts';
import type { Body } from '../../node/wire/message.ts';
import { CLOSE_TIMEOUT_MS, MAX_CONCURRENT_REQUESTS } from '../client/call-limits.ts';
import { copyAsJson } from '../common/copy-as-json.ts';
import { sleep } from '../common/sleep.ts';
import { TaskQueue } from '../common/task-queue.ts';
import { SetQueue } from './set-queue.ts';
import type { GossipService } from './start-gossip.ts';
import type { ProgressTracker } from './watch/progress-tracker.ts';

/** The delay before a request is repeated that the node or a handler has rejected as unavailable. */
const RETRY_MS = 50;

/** A pause of the process looks like a stall until the disk has had the time to respond. */
const STALL_CHECK_MS = 1000;

/**
 * The calls of an application to its own gossip node. No request gets lost, so none has a timeout. A
 * call's outcome is unknown only if the node's disk fails or stalls, or the node stops.
 */
export class LocalCalls {
  readonly #service: GossipService;
  readonly #progress: ProgressTracker;
  readonly #totalTimeoutMs: number;
  /** Set with a disk, whose writes wait in memory until they are synced. */
  readonly #queue: TaskQueue | undefined;
  /** The callbacks of the requests that the node hasn't answered. */
  readonly #pending = new Set<(reply: Body) => void>();
  /** Settles after the earlier writes. A read shows a write only when the disk has synced it. */
  #lastWrite: Promise<unknown> | undefined;
  readonly #sets: SetQueue | undefined;
  #callCount = 0;

  constructor(service: GossipService, progress: ProgressTracker, totalTimeoutMs: number) {
    this.#service = service;
    this.#progress = progress;
    this.#totalTimeoutMs = totalTimeoutMs;
    this.#sets =
      service.combineSets && new SetQueue(service.combineSets, (body) => this.#ask(body, false));
    const text = 'The in-process service stopped before it responded';
    void service.ended.then(() => this.#failPending(errorBody('crash', text)));
    if (!service.hasDisk) return;
    this.#queue = new TaskQueue(MAX_CONCURRENT_REQUESTS);
    this.#watchDisk().catch(() => {}); // It ends with the node.
  }

  readonly ask = async (request: Body, isRead: boolean, signal?: AbortSignal): Promise<object> => {
    const body = copyAsJson(request); // The caller can change it while it is queued.
    if (this.#sets && body.type === 'set') return this.#sets.add(body);
    this.#sets?.flush();
    return this.#ask(body, isRead, signal);
  };

  async #ask(body: Body, isRead: boolean, signal?: AbortSignal): Promise<object> {
    this.#callCount++;
    try {
      for (let deadline: number | undefined; ;) {
        try {
          return copyAsJson(unwrapReply(await this.#sendInOrder(body, isRead)));
        } catch (error) {
          if (!isRpcError(error, 'temporarily-unavailable') || this.#progress.ended.aborted)
            throw error;
          deadline ??= performance.now() + this.#totalTimeoutMs;
          if (performance.now() > deadline) throw error;
        }
        await sleep(RETRY_MS, signal);
        signal?.throwIfAborted();
      }
    } finally {
      this.#callCount--;
    }
  }

  /** Waits up to `CLOSE_TIMEOUT_MS` for the calls. */
  async waitUntilIdle(): Promise<void> {
    const deadline = performance.now() + CLOSE_TIMEOUT_MS;
    while (this.#callCount > 0 && performance.now() < deadline) await sleep(10);
  }

  #sendInOrder(body: Body, isRead: boolean): Promise<Body> {
    if (!this.#queue) return this.#send(body, isRead);
    const send = () => this.#send(body, isRead);
    if (isRead) return this.#lastWrite ? this.#lastWrite.then(send) : send();
    const reply = this.#queue.run(send);
    const forget = () => void (this.#lastWrite === written && (this.#lastWrite = undefined));
    // A write that the node rejects is answered before the earlier ones.
    const written = Promise.allSettled([this.#lastWrite, reply]).then(forget);
    this.#lastWrite = written;
    return reply;
  }

  #send(body: Body, isRead: boolean): Promise<Body> {
    return new Promise((resolve) => {
      const { ended, current } = this.#progress;
      ended.throwIfAborted();
      if (!isRead && current.isDiskStalled)
        throw new RpcError('temporarily-unavailable', 'The disk is not completing writes');
      let isAnswered = false;
      const answer = (reply: Body) => {
        isAnswered = true;
        this.#pending.delete(answer);
        resolve(reply);
      };
      this.#service.call(body, isRead, answer);
      if (!isAnswered) this.#pending.add(answer);
    });
  }

  #failPending(error: Body): void {
    for (const answer of this.#pending) answer(error);
  }

  async #watchDisk(): Promise<void> {
    while (!this.#progress.ended.aborted) {
      await this.#progress.waitFor(({ isDiskStalled }) => isDiskStalled === true);
      await sleep(STALL_CHECK_MS, this.#progress.ended);
      if (!this.#progress.current.isDiskStalled) continue;
      this.#failPending(
        errorBody('timeout', 'The disk has stalled, so a write may or may not be stored'),
      );
    }
  }
}
