import type { ApiError } from '@nats-io/jetstream';
import { readJetStreamDomain } from '../../../transport/nats/connect-to-nats.ts';
import type { NatsTransport } from '../../../transport/nats/nats-transport.ts';

/** The first timeout of a request. It doubles after each miss, because a large message may need longer. */
const MIN_TIMEOUT_MS = 2000;
const MAX_TIMEOUT_MS = 16_000;

const NOT_ENABLED_FOR_ACCOUNT = 10_039;

/** This user can't store data in JetStream until an operator changes something. */
export class NoJetStreamError extends Error {}

/** NATS has denied permission to send a request. */
export class DeniedError extends NoJetStreamError {}

export const hasName = (error: unknown, name: string) =>
  [error, (error as Error).cause].some((each) => (each as Error | undefined)?.name === name);

/**
 * Sends requests to JetStream, in the domain of the NATS context. Each request throws a
 * `NoJetStreamError` if its failure proves that, and another error if JetStream may only be down.
 */
export class JetStreamApi {
  /** The number of responses so far. */
  responseCount = 0;
  readonly domain = readJetStreamDomain();
  readonly #wire: NatsTransport;
  #timeoutMs = MIN_TIMEOUT_MS;

  constructor(wire: NatsTransport) {
    this.#wire = wire;
  }

  /** Whether the connected server or the NATS context shows that JetStream exists. */
  get isExpected(): boolean {
    return Boolean(this.#wire.connection.info?.jetstream || this.domain);
  }

  /** @param operation The end of an API subject, such as `STREAM.INFO.NAME`. */
  async call<T = object>(operation: string, body?: object) {
    const subject = `$JS.${this.domain ? `${this.domain}.` : ''}API.${operation}`;
    // These responses are always small.
    const timeoutMs = /^(STREAM\.)?INFO\b/.test(operation) ? MIN_TIMEOUT_MS : undefined;
    const data = body ? JSON.stringify(body) : '';
    const response = await this.request<T>(subject, data, {}, timeoutMs).catch(this.#explain);
    if (response.error?.err_code === NOT_ENABLED_FOR_ACCOUNT)
      throw new NoJetStreamError('this NATS account has no JetStream');
    return response;
  }

  async request<T>(
    subject: string,
    data: string | Buffer,
    fields: Record<string, string>,
    fixedTimeoutMs?: number,
  ) {
    const timeout = fixedTimeoutMs ?? this.#timeoutMs;
    const headers = Object.keys(fields).length > 0 ? this.#wire.createHeaders() : undefined;
    for (const [name, value] of Object.entries(fields)) headers!.set(name, value);
    try {
      const options = { timeout, ...(headers && { headers }) };
      const response = await this.#wire.connection.request(subject, data, options);
      this.responseCount++;
      return response.json<T & { error?: ApiError }>();
    } catch (error) {
      if (hasName(error, 'PermissionViolationError'))
        throw new DeniedError(`this NATS user needs permission to publish to ${subject}`);
      if (!fixedTimeoutMs && hasName(error, 'TimeoutError'))
        this.#timeoutMs = Math.min(2 * timeout, MAX_TIMEOUT_MS);
      throw error;
    }
  }

  readonly #explain = (error: unknown): never => {
    const { info } = this.#wire.connection;
    // A leaf server outside a cluster reports its own name as the cluster's.
    const isAlone = !info?.cluster || info.cluster === info.server_name;
    // A monitoring tool that subscribes to all subjects turns "no responders" into a timeout.
    const isSilent =
      hasName(error, 'NoResponders') || (hasName(error, 'TimeoutError') && !this.domain);
    const hasNone = !info?.jetstream && isAlone && this.responseCount === 0;
    if (!isSilent || !hasNone || !this.#wire.isOpen) throw error;
    throw new NoJetStreamError(
      this.domain
        ? `the NATS server has no JetStream, and can't reach the domain "${this.domain}" of the NATS context`
        : 'the NATS server has no JetStream (on a leaf node, set jetstream_domain in the NATS context)',
    );
  };
}
