import { RpcError } from '../../../node/api/rpc-error.ts';

interface Waiter {
  isCommand: boolean;
  resolve(): void;
  reject(error: RpcError): void;
}

/** The operations that wait for a locked actor. */
interface Lock {
  waiters: Waiter[];
  /** Why storage is unavailable to the holder, if it is. */
  problem?: string | undefined;
}

const toUnavailable = (problem: string) => new RpcError('temporarily-unavailable', problem);

/**
 * A lock for each actor, which is granted in the order of the requests.
 *
 * A command never waits behind a write that fails. It is rejected before it has any effect, instead
 * of being applied after its client has timed out. Other operations wait, because no client retries them.
 */
export class ActorLocks {
  /** By actor ID. */
  readonly #locks = new Map<string, Lock>();

  get isAnyLocked(): boolean {
    return this.#locks.size > 0;
  }

  isLocked(id: string): boolean {
    return this.#locks.has(id);
  }

  /** Takes the lock. Returns a promise only if the caller must wait for it or can't have it. */
  acquire(id: string, isCommand: boolean): Promise<void> | undefined {
    const lock = this.#locks.get(id);
    if (!lock) return void this.#locks.set(id, { waiters: [] });
    if (isCommand && lock.problem !== undefined) return Promise.reject(toUnavailable(lock.problem));
    return new Promise((resolve, reject) => lock.waiters.push({ isCommand, resolve, reject }));
  }

  /** Rejects the waiting commands, and further ones until the holder releases the lock. */
  reportStorageFailure(id: string, { message }: Error): void {
    const lock = this.#locks.get(id) as Lock;
    for (const { isCommand, reject } of lock.waiters) if (isCommand) reject(toUnavailable(message));
    lock.waiters = lock.waiters.filter(({ isCommand }) => !isCommand);
    lock.problem = message;
  }

  release(id: string): void {
    const lock = this.#locks.get(id) as Lock;
    const next = lock.waiters.shift();
    lock.problem = undefined;
    if (next) next.resolve();
    else this.#locks.delete(id);
  }
}
