import type { ActorStore, ReaderSettings } from './actor-reader.ts';
import type { OwnerRequest } from '../requests/actor-requests.ts';
import { ActorHost } from '../host/actor-host.ts';
import { createActorWriter } from '../host/environment/actor-writer.ts';
import type { HostOptions } from '../host/environment/host-environment.ts';
import type { HostedActorsState, PersistedChange } from '../state/stored-state.ts';
import type { ServiceAddress } from '../messaging/addresses.ts';
import { decodeSentEvent } from '../state/delivery.ts';
import { readOutbox } from '../messaging/orphans.ts';
import { OutboxDispatcher } from '../messaging/outbox-dispatcher.ts';
import type { ServiceRegistry } from '../messaging/service-registry.ts';
import { listUndelivered } from '../messaging/undelivered.ts';
import type { OutboxUpdate } from '../store/deliveries.ts';
import { maskUrls } from '../masking/mask-text.ts';
import type { SenderEnvironment } from '../messaging/delivery-sender.ts';
import { sleep, waitAtMost } from '../../service/common/sleep.ts';

/** How long `commitExit` waits. After that, the next owner recovers as it does after a crash. */
const EXIT_TIMEOUT_MS = 3000;

/** How long a graceful stop waits for the work in progress. */
const GRACE_MS = 300;
const GRACE_POLL_MS = 20;

/** Resolves when `isDone` returns `true`, or after `GRACE_MS`. */
export async function waitBriefly(isDone: () => boolean): Promise<void> {
  for (let waitedMs = 0; waitedMs < GRACE_MS && !isDone(); waitedMs += GRACE_POLL_MS)
    await sleep(GRACE_POLL_MS);
}

/** `setTimeout` doesn't count the time for which the host is suspended, so timers can be this late. */
const OVERDUE_CHECK_MS = 5000;

/** Settings that come from the machine module and the command line. */
export interface ServiceSettings
  extends ReaderSettings, Pick<HostOptions, 'retentionMs' | 'promiseMetrics'> {
  /** Locates the services that run other machines. */
  registry: ServiceRegistry;
  /** The services in other processes. */
  addresses: ReadonlyMap<string, ServiceAddress>;
}

type SessionSettings = ServiceSettings &
  Pick<
    HostOptions,
    'keep' | 'log' | 'directory' | 'sharedLimits' | 'definitions' | 'isShuttingDown'
  >;

/** The actor host and the outbox dispatcher, which run only while this node is the owner. */
export class OwnerSession {
  /** The fencing token that this session writes with. */
  readonly token: number;
  readonly host: ActorHost;
  readonly dispatcher: OutboxDispatcher;
  readonly #settings: SessionSettings;
  readonly #store: ActorStore;
  readonly #overdueCheck: NodeJS.Timeout | undefined;
  #exitCommitted: Promise<unknown> | undefined;

  constructor(
    settings: SessionSettings,
    store: ActorStore,
    token: number,
    ask: SenderEnvironment['ask'],
  ) {
    const { keep, log } = settings;
    this.token = token;
    this.#settings = settings;
    this.#store = store;
    let delayStart = -Infinity;
    this.host = new ActorHost({
      ...settings,
      source: store.source,
      gracefulExits: store.gracefulExits,
      state: () => store.state as HostedActorsState,
      isFull: () => store.isFull,
      version: () => store.version,
      clock: { setTimeout, clearTimeout },
      now: () => store.now(),
      // The lag can shrink, but timers with equal delays must stay in order.
      getDelayStart: () =>
        (delayStart = Math.max(delayStart, store.now() + (store.getMaxLagMs?.() ?? 0))),
    });
    if (store.getMaxLagMs)
      this.#overdueCheck = setInterval(() => this.host.wakeOverdue(), OVERDUE_CHECK_MS).unref();
    const writer = createActorWriter(keep);
    this.dispatcher = new OutboxDispatcher({
      machine: settings.name,
      ask,
      settle: async (id, delivery, problem) => {
        if (problem === undefined) {
          await writer.recordDeliveries({ settled: [{ id, key: delivery.key }] });
          return true;
        }
        log(
          `${id}: Event "${decodeSentEvent(delivery).type}" was not delivered: ${maskUrls(problem)}`,
          'warning',
        );
        const result = await this.host.serve({ type: 'refused', id, delivery, problem });
        return (result as { isOver: boolean }).isOver;
      },
      log,
    });
    for (const [id, deliveries] of store.state?.sent ?? []) {
      for (const delivery of deliveries) this.dispatcher.add(id, delivery);
    }
  }

  serve(request: OwnerRequest): Promise<object> {
    if (request.type !== 'undelivered') return this.host.serve(request);
    const { limit = 100 } = request;
    return readOutbox(this.#settings.machine, this.#store, request).then((state) => ({
      events: listUndelivered(state, request, limit, this.dispatcher),
      ...(state.hasOrphans && { hasOrphans: true }),
    }));
  }

  /** Updates the dispatcher's queues after a commit. */
  updateOutbox(changes: readonly PersistedChange[], settled?: readonly OutboxUpdate[]): void {
    const { state } = this.#store;
    for (const { id, sent = [] } of changes) {
      for (const delivery of sent) {
        this.dispatcher.add(id, delivery);
        if (delivery.problem !== undefined) this.#settings.log(delivery.problem, 'error');
      }
    }
    if (settled && state) this.dispatcher.applySettled(settled, state.sent);
  }

  /** Starts no more deliveries, and waits briefly for the steps and deliveries in progress. */
  finishSteps(): Promise<void> {
    this.dispatcher.pause();
    return waitBriefly(() => !this.host.isBusy && !this.dispatcher.isSending);
  }

  /** Commits what only this owner knows: which events were accepted, and that it isn't crashing. */
  commitExit(): Promise<unknown> {
    if (this.#exitCommitted) return this.#exitCommitted;
    const commits = Promise.allSettled([this.host.recordGracefulExit(), this.dispatcher.flush()]);
    return (this.#exitCommitted = waitAtMost<unknown>(commits, EXIT_TIMEOUT_MS, () => {}));
  }

  stop(): void {
    clearInterval(this.#overdueCheck);
    this.host.stop();
    this.dispatcher.stop();
  }
}
