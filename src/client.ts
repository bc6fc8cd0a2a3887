// The `maelstate/client` entry point.
import type { AnyStateMachine } from 'xstate';
import {
  type ActorChange,
  type ActorClient,
  type ActorState,
  createActorClient,
  type ListedActor,
} from './actors/client/actor-client.ts';
import { ServiceClient, type ClientOptions } from './service/client/service-client.ts';
import {
  type AskedService,
  type Client,
  createTypedClient,
  type RequestSpecs,
} from './service/client/create-client.ts';

export type { AskedService, Client };
export type { Migrate, MigrationSteps, Renamed, Samples } from './actors/api/machine-module.ts';
export { actorRef, type RefTo } from './actors/api/reference.ts';
export type { Undelivered } from './actors/api/undelivered-event.ts';
export type { LiveActor, LiveSnapshot } from './actors/client/live-actors.ts';
export type { ActorChange, ActorClient, ActorState, ClientOptions, ListedActor };

/**
 * Connects over HTTP or NATS to a running service, such as one started with `maelstate run`.
 *
 * The client retries failed requests automatically, and the service deduplicates the retries. The
 * client fails over to another node over NATS, or if `address` lists several URLs. After
 * `totalTimeoutMs`, the call rejects with an `RpcError`. If the error's `isDefinite` property is
 * `false`, the request may or may not have taken effect.
 *
 * @param machine The name of the machine whose actors the service runs. For a service created with
 *   `defineService`, pass its definition instead.
 * @example
 * const client = await connect(locks, { nats: 'nats://127.0.0.1:4222', cluster: 'prod' });
 * await client.acquire({ lock: 'a', owner: 'me' });
 *
 * const orders = await connect<typeof order>('order'); // after: import type order from './order.ts'
 * await orders.send('42', { type: 'add', item: 'tea' });
 */
export async function connect<M extends AnyStateMachine>(
  machine: string,
  options?: ClientOptions,
): Promise<ActorClient<M>>;
/** Connects to a running `sharedMap` or `sharedCounters`. */
export async function connect<Methods>(
  service: { createMethods(send: never): Methods },
  options?: ClientOptions,
): Promise<Methods & { close(): Promise<void> }>;
/**
 * Connects to a running service that was created with `defineService`. The client has one method
 * for each request type.
 */
export async function connect<const R extends RequestSpecs>(
  service: AskedService<R>,
  options?: ClientOptions,
): Promise<Client<R>>;
export async function connect(
  service: string | object,
  options: ClientOptions = {},
): Promise<unknown> {
  const client = await ServiceClient.connect(options);
  return typeof service === 'string'
    ? createActorClient(service, client)
    : createTypedClient(service as AskedService<RequestSpecs>, client);
}
