import { AsyncLocalStorage } from 'node:async_hooks';
import { RpcError } from '../../node/api/rpc-error.ts';
import type { Body } from '../../node/wire/message.ts';
import { ServiceClient } from '../../service/client/service-client.ts';
import type { ResponseCheck } from '../../service/client/transports/http-transport.ts';
import { getErrorMessage } from '../masking/describe-error.ts';
import type { ServiceAddress } from './addresses.ts';

/** Sends a request to the service that runs the actors of a machine. */
export type ServiceRequestSender = (body: Body) => Promise<object>;

/** A machine that was passed to `serve()`, and where its actors are stored. */
export interface Member {
  machine: string;
  /** The absolute data directory, or the result of `identifyDatabase`. `undefined` means in memory. */
  storage: unknown;
  schema: string | undefined;
  /** The machine's file in the `restore` option. */
  file?: string | undefined;
}

/** A service that runs actors in this process. */
interface LocalService {
  machine: string;
  /** The registry that added the service. Lookups prefer services from the same registry. */
  group: Pick<ServiceRegistry, 'members'>;
  ask: ServiceRequestSender;
}

/**
 * Key of the process-wide set of services. The set is global because frameworks may load this
 * module more than once.
 */
const LOCAL_SERVICES_KEY = Symbol.for('maelstate.actors');
const globals = globalThis as { [LOCAL_SERVICES_KEY]?: Set<LocalService> };

/**
 * Total timeout for a request to a remote service. The outbox dispatcher retries after a timeout.
 */
const REMOTE_TIMEOUT_MS = 5000;

/**
 * Routes requests to the service that runs a given machine, either in this process or at a
 * configured URL.
 */
export class ServiceRegistry {
  /** The machines of this registry's `serve()` call, whether or not they are running. */
  readonly members: Member[] = [];
  /** Every member with a data directory waits for this before it starts. */
  restoreCheck: Promise<void> | undefined;
  readonly #localServices: Set<LocalService>;
  readonly #clients = new Map<string, Promise<ServiceClient>>();

  /** @param running The set of local services. Defaults to the process-wide set. */
  constructor(running: Set<object> = (globals[LOCAL_SERVICES_KEY] ??= new Set())) {
    this.#localServices = running as Set<LocalService>;
  }

  /** Registers a local service. Returns a function that unregisters it. */
  add(machine: string, ask: ServiceRequestSender): () => void {
    // Run requests in this service's async context, so that it owns the timers they create.
    const runInContext = AsyncLocalStorage.snapshot();
    const running = { machine, group: this, ask: (body: Body) => runInContext(ask, body) };
    this.#localServices.add(running);
    return () => this.#localServices.delete(running);
  }

  /**
   * Sends a request to the service that runs `machine`. A configured address takes precedence over
   * a local service.
   *
   * @throws RpcError if no service, or more than one, runs the machine.
   */
  async ask(
    machine: string,
    addresses: ReadonlyMap<string, ServiceAddress>,
    body: Body,
  ): Promise<object> {
    const address = addresses.get(machine);
    if (address !== undefined) {
      const key = JSON.stringify(address);
      const client = this.#clients.get(key) ?? connect(address);
      this.#clients.set(key, client);
      client.catch(() => this.#clients.delete(key));
      return (await client).ask(body, true);
    }
    const candidates = [...this.#localServices].filter(
      (service) => service.machine === machine && this.#mayReceive(service),
    );
    const sameGroup = candidates.filter(({ group }) => group === this);
    const [service, ...more] = sameGroup.length > 0 ? sameGroup : candidates;
    if (service && more.length === 0) return service.ask(body);
    const text = service
      ? `Multiple services in this process run machine "${machine}". Pass related machines to the same serve() call.`
      : `No service found for machine "${machine}". Serve it in this process, or set its URL with the "remotes" option.`;
    throw new RpcError('temporarily-unavailable', text);
  }

  /**
   * While a member is starting or stopped, only a service with the same storage can receive its
   * events. Any other service has different actors, such as those of another tenant.
   */
  #mayReceive({ machine, group }: LocalService): boolean {
    const member = this.members.find((candidate) => candidate.machine === machine);
    if (!member || group === this) return true;
    if (member.storage === undefined) return false;
    return group.members.some(
      ({ storage, schema }) => storage === member.storage && schema === member.schema,
    );
  }

  /** Closes the connections to remote services. */
  async close(): Promise<void> {
    const clients = [...this.#clients.values()];
    this.#clients.clear();
    await Promise.allSettled(clients.map(async (client) => (await client).close()));
  }
}

/** The receiver, or a proxy in front of it, responded with HTTP 413. Retrying cannot succeed. */
export class RequestTooLargeError extends RpcError {
  constructor(text: string) {
    super('malformed-request', text);
  }
}

async function connect(address: ServiceAddress): Promise<ServiceClient> {
  const options = { ...address, totalTimeoutMs: REMOTE_TIMEOUT_MS };
  if ('address' in address) {
    const { createHttpTransport } =
      await import('../../service/client/transports/http-transport.ts');
    return new ServiceClient(createHttpTransport(address.address, checkResponse), options);
  }
  try {
    return await ServiceClient.connect(options);
  } catch (error) {
    throw new RpcError('temporarily-unavailable', getErrorMessage(error));
  }
}

/**
 * Rejects responses that did not come from a maelstate service. Afterward, `malformed-request` always
 * describes the request itself, and never a wrong address or a missing token.
 */
const checkResponse: ResponseCheck = ({ url, requestType, status, body }) => {
  if (status === 413) {
    throw new RequestTooLargeError(
      `The delivery is too large for ${url} (HTTP 413). Reduce the size of the event or the actor ID.`,
    );
  }
  if (status === 401 || status === 403) {
    const text = `${url} denied access (HTTP ${status}). Check the token in the "remotes" option.`;
    throw new RpcError('not-supported', text);
  }
  if (status < 400 && !(status < 300 && body?.type === `${requestType}_ok`)) {
    const text = `${url} responded with HTTP ${status}, but it is not a maelstate service. Check the address in the "remotes" option.`;
    throw new RpcError('not-supported', text);
  }
};
