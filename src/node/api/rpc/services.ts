import type { Json } from '../../wire/message.ts';
import type { RpcInput } from './rpc.ts';

/** The names of Maelstrom's key-value services. */
export type KvService = 'lin-kv' | 'seq-kv' | 'lww-kv';

/**
 * Builds requests for one of Maelstrom's key-value services. Each method returns input for the
 * `rpc` actor and sends nothing itself.
 *
 * @see https://github.com/jepsen-io/maelstrom/blob/main/doc/services.md
 */
export class KvClient {
  readonly service: KvService;

  constructor(service: KvService) {
    this.service = service;
  }

  /** Builds a read request. The reply is `{ value }`, or the error `key-does-not-exist`. */
  read(key: Json, timeoutMs?: number): RpcInput {
    return this.#buildRequest({ type: 'read', key }, timeoutMs);
  }

  /** Builds a request that sets `key` to `value`. */
  write(key: Json, value: Json, timeoutMs?: number): RpcInput {
    return this.#buildRequest({ type: 'write', key, value }, timeoutMs);
  }

  /**
   * Builds a compare-and-set request, which writes `to` if the current value is `from` and
   * otherwise fails with `precondition-failed`.
   *
   * @param create Whether to create a missing key, regardless of `from`. If `false`, a missing key
   *   fails with `key-does-not-exist`. `lww-kv` ignores this option.
   */
  cas(key: Json, from: Json, to: Json, create = false, timeoutMs?: number): RpcInput {
    const body = { type: 'cas', key, from, to, ...(create && { create_if_not_exists: true }) };
    return this.#buildRequest(body, timeoutMs);
  }

  #buildRequest(body: RpcInput['body'], timeoutMs: number | undefined): RpcInput {
    return { dest: this.service, body, ...(timeoutMs !== undefined && { timeoutMs }) };
  }
}

/**
 * Builds requests for `lin-kv`, a linearizable key-value store. Every read sees the latest write.
 *
 * @example
 * const input: RpcInput = linKv.read('total');
 */
export const linKv = new KvClient('lin-kv');
/**
 * Builds requests for `seq-kv`, a sequentially consistent key-value store. Reads can be stale, but
 * a client never sees a state older than one that it has already seen.
 *
 * @example
 * const input: RpcInput = seqKv.write('total', 7);
 */
export const seqKv = new KvClient('seq-kv');
/**
 * Builds requests for `lww-kv`, a last-write-wins key-value store. It is eventually consistent and
 * can lose updates.
 *
 * @example
 * const input: RpcInput = lwwKv.cas('total', 7, 8);
 */
export const lwwKv = new KvClient('lww-kv');

/**
 * Builds requests for `lin-tso`, a linearizable timestamp oracle. The `ts` in each reply is greater
 * than all earlier ones.
 *
 * @example
 * const input: RpcInput = linTso.next();
 */
export const linTso = {
  next(timeoutMs?: number): RpcInput {
    return { dest: 'lin-tso', body: { type: 'ts' }, ...(timeoutMs !== undefined && { timeoutMs }) };
  },
};
