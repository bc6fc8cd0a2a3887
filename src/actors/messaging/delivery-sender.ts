import { isRpcError, RpcError } from '../../node/api/rpc-error.ts';
import type { Body } from '../../node/wire/message.ts';
import { getErrorMessage } from '../masking/describe-error.ts';
import type { DeliveryResponse } from '../host/commands/receive.ts';
import type { Delivery } from '../store/deliveries.ts';
import { getBlockerKeys } from './blockers.ts';
import { RequestTooLargeError } from './service-registry.ts';

/** Errors that usually affect every delivery to a service. Other errors affect only one delivery. */
const SERVICE_ERRORS = [
  'temporarily-unavailable',
  'timeout',
  'node-not-found',
  'not-supported',
  'malformed-request',
] as const;

/** A failed attempt that will be retried. */
export interface Failure {
  problem: string;
  /**
   * The key of the blocker that other queues should wait for, or `undefined` if they can proceed.
   */
  blockerKey?: string;
}

/** The services that a `DeliverySender` gets from the owner node. */
export interface SenderEnvironment {
  /** Sends a request to the service that runs the receiver. */
  ask(machine: string, body: Body): Promise<object>;
  /** The name of the senders' machine. */
  machine: string;
}

/** Sends one delivery to the receiver's service, and classifies the outcome of each attempt. */
export class DeliverySender {
  readonly #environment: SenderEnvironment;
  readonly #senderId: string;
  readonly #delivery: Delivery;
  /** Whether an earlier attempt failed with one of `SERVICE_ERRORS`. */
  #hasFailed = false;
  /** Whether the service responded to a probe after the previous attempt failed. */
  #wasReachable = false;

  constructor(environment: SenderEnvironment, senderId: string, delivery: Delivery) {
    this.#environment = environment;
    this.#senderId = senderId;
    this.#delivery = delivery;
  }

  /** Sends the delivery once. A permanent failure becomes a rejection. */
  async attempt(): Promise<{ response: DeliveryResponse } | Failure> {
    const { service, definition, actor } = getBlockerKeys(this.#delivery);
    const wasReachable = this.#wasReachable;
    this.#wasReachable = false;
    try {
      const response = await this.#send();
      return response.waits === undefined
        ? { response }
        : { problem: response.waits, blockerKey: response.isDefinitionLater ? definition : actor };
    } catch (error) {
      const problem = getErrorMessage(error);
      if (error instanceof RequestTooLargeError) return { response: { refused: problem } };
      if (!SERVICE_ERRORS.some((name) => isRpcError(error, name))) return { problem };
      // If a delivery keeps failing while the service responds to probes, the delivery is at fault.
      this.#wasReachable = this.#hasFailed && (await this.#probe());
      this.#hasFailed = true;
      if (!this.#wasReachable) return { problem, blockerKey: service };
      // Require a successful probe before and after the attempt, in case the service just recovered.
      const isPermanent = wasReachable && isRpcError(error, 'malformed-request');
      return isPermanent ? { response: { refused: problem } } : { problem };
    }
  }

  /** @throws RpcError when the request fails, or the response does not acknowledge this delivery */
  async #send(): Promise<DeliveryResponse> {
    const { to, from, event: packed, key, stream, number, hops, definition } = this.#delivery;
    const sender = { machine: this.#environment.machine, id: this.#senderId, sessionId: from };
    const request = { type: 'receive', ...to, from: sender, packed, key, stream, number, hops };
    const response: DeliveryResponse & { delivery?: unknown } = await this.#environment.ask(
      to.machine,
      definition ? { ...request, definition: { ...definition } } : request,
    );
    if (response.delivery === key) return response;
    const text = `The response from the service for machine "${to.machine}" does not acknowledge this delivery. Check its address in the "remotes" option.`;
    throw new RpcError('not-supported', text);
  }

  /**
   * Checks with a small read-only request that the service is up and runs the receiving machine. The
   * request needs the same authorization as a delivery.
   */
  async #probe(): Promise<boolean> {
    const { machine } = this.#delivery.to;
    try {
      const reply = await this.#environment.ask(machine, {
        type: 'undelivered',
        machine,
        delivery: this.#delivery.key,
      });
      return 'events' in reply && Array.isArray(reply.events);
    } catch {
      return false;
    }
  }
}
