import type { EndpointId } from '../../../node/wire/message.ts';
import { type HarnessClock, NANOSECONDS_PER_MS } from '../time/clock.ts';
import { PausableClock } from '../time/pausable-clock.ts';
import type { Network } from '../network/network.ts';
import { quote } from '../../../node/wire/quote.ts';
import { type Finding, createHintFinding, addExplanation } from '../../checkers/finding.ts';
import type { Random } from '../time/random.ts';
import type { MaelstromService } from './service.ts';
import { maelstromServices } from './services.ts';

/**
 * Attaches Maelstrom's built-in services, such as `lin-kv`, to a test's network and dispatches
 * requests to them.
 */
export class MaelstromServiceHost {
  readonly #services: MaelstromService[] = [];
  readonly #unknownRequestHint = createHintFinding(
    'unknown request',
    'Some nodes sent unsupported request types to services and received no reply.',
  );
  readonly #clocks = new Map<EndpointId, PausableClock>();
  /** The number of requests that arrived while their service was paused. */
  delayedRequestCount = 0;

  /** @param maxTimeMs Each request waits for a random time up to this limit before it is served. */
  constructor(network: Network, clock: HarnessClock, random: Random, maxTimeMs = 0) {
    for (const [name, createService] of Object.entries(maelstromServices)) {
      const service = createService(random.fork());
      this.#services.push(service);
      const serviceClock = new PausableClock(clock);
      this.#clocks.set(name, serviceClock);
      let lastDueAt = 0;
      const schedule = (serve: () => void) => {
        if (maxTimeMs === 0) return serviceClock.whenRunning(serve);
        // As in Maelstrom, a service handles its requests in the order of their arrival.
        const now = clock.now();
        lastDueAt = Math.max(lastDueAt, now + random.index(maxTimeMs * NANOSECONDS_PER_MS));
        serviceClock.setTimeout(serve, (lastDueAt - now) / NANOSECONDS_PER_MS);
      };
      network.attach(name, ({ src, body }) => {
        if (serviceClock.isPaused) this.delayedRequestCount++;
        schedule(() => {
          const reply = service.serve(src, body);
          // Echo the request's `msg_id` regardless of its type, or `null` if it is missing.
          const in_reply_to = (body.msg_id ?? null) as number;
          if (reply) return network.send(name, src, { ...reply, in_reply_to });
          const supportedTypes = name === 'lin-tso' ? 'ts' : 'read, write, and cas';
          const explanation = `${src} sent ${quote(body)} to ${name}, which supports only ${supportedTypes}`;
          addExplanation(this.#unknownRequestHint, explanation);
        });
      });
    }
  }

  /**
   * Findings about legal service behavior that node authors may not expect, such as ignored request
   * types.
   */
  get hints(): Finding[] {
    return [this.#unknownRequestHint, ...this.#services.flatMap(({ hint }) => hint ?? [])];
  }

  /** Pauses services and queues their requests. Each call needs a matching call to `resume`. */
  pause(names: readonly EndpointId[]): void {
    for (const name of names) this.#clocks.get(name)?.pause();
  }

  resume(names: readonly EndpointId[]): void {
    for (const name of names) this.#clocks.get(name)?.resume();
  }
}
