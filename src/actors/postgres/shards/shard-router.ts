import { errorCodes, isDefinite } from '../../../node/wire/error-codes.ts';
import type { Body } from '../../../node/wire/message.ts';
import { getShardIndex } from '../tables/layout.ts';
import { type Broadcast, getRoute, isError } from './routes.ts';
import { ShardPolls } from './shard-polls.ts';

/** One shard, wherever it runs. */
export interface RoutedShard {
  /** Serves a request, or forwards it to the shard's owner. */
  handle(source: string, body: Body): Promise<Body>;
  /** Whether this process is the owner. */
  readonly isLocal: boolean;
  readonly isAvailable: boolean;
}

/** Sends a request to the shard of its actor, or to every shard, and combines the responses. */
export class ShardRouter {
  readonly #shards: readonly RoutedShard[];
  readonly #polls: ShardPolls;

  constructor(shards: readonly RoutedShard[]) {
    this.#shards = shards;
    this.#polls = new ShardPolls(shards.length, (index, source, body) =>
      this.#getShard(index).handle(source, body),
    );
  }

  handle(source: string, body: Body): Promise<Body> {
    if (this.#shards.length === 1) return this.#getShard(0).handle(source, body);
    const route = getRoute(body.type);
    if (route === 'poll') return this.#polls.handle(source, body);
    if (route === 'anyShard') return this.#pickAnyShard().handle(source, body);
    if (route === 'byActor' || (route.byActorIfId && body['id'])) {
      const index = getShardIndex(body['id'] as string, this.#shards.length);
      return this.#getShard(index).handle(source, body);
    }
    return this.#broadcast(source, body, route);
  }

  #getShard(index: number): RoutedShard {
    return this.#shards[index] as RoutedShard;
  }

  /** Prefers a shard that needs no forwarding. If no shard is available, the first one reports why. */
  #pickAnyShard(): RoutedShard {
    return (
      this.#shards.find(({ isLocal }) => isLocal) ??
      this.#shards.find(({ isAvailable }) => isAvailable) ??
      this.#getShard(0)
    );
  }

  async #broadcast(source: string, body: Body, { combine }: Broadcast): Promise<Body> {
    const responses = await Promise.all(
      this.#shards.map((shard) => shard.handle(source, { ...body })),
    );
    const error = responses.find(isError);
    if (error) {
      // If another shard may have resent or dropped events, the error must not be definite.
      const isMisleading = !mayHaveHadEffect(error) && responses.some(mayHaveHadEffect);
      return isMisleading ? { ...error, code: errorCodes.timeout } : error;
    }
    return { type: `${body.type}_ok`, ...combine(responses, body) };
  }
}

function mayHaveHadEffect(response: Body): boolean {
  const { code, events } = response;
  return isError(response) ? !isDefinite(code as number) : typeof events === 'number' && events > 0;
}
