import { errorCodes } from '../../../node/wire/error-codes.ts';
import type { Body } from '../../../node/wire/message.ts';
import { LONG_POLL_MS } from '../../actors/queries/follow-actor.ts';
import { getClientAddress } from '../../actors/reply-address.ts';
import { getShardIndex } from './layout.ts';
import { type Broadcast, concat, getRoute } from './routes.ts';

/** One shard, wherever it runs. */
export interface RoutedShard {
  /** Serves a request, or forwards it to the shard's owner. */
  handle(source: string, body: Body): Promise<Body>;
  /** Whether this process is the owner. */
  readonly isLocal: boolean;
  readonly isAvailable: boolean;
}

/** A `latest` request to one shard. */
interface Poll {
  response?: Body;
  done: Promise<unknown>;
}

const isError = ({ type }: Body) => type === 'error';
const hasChanges = ({ changes, gone }: Body) => [changes, gone].flat().some(Boolean);

/** Sends a request to the shard of its actor, or to every shard, and combines the responses. */
export class ShardRouter {
  readonly #shards: readonly RoutedShard[];
  /** The polls whose results no client has received yet, by client and actor versions. */
  readonly #polls = new Map<string, Poll>();

  constructor(shards: readonly RoutedShard[]) {
    this.#shards = shards;
  }

  handle(source: string, body: Body): Promise<Body> {
    const shards = this.#shards;
    if (shards.length === 1) return (shards[0] as RoutedShard).handle(source, body);
    const { type, id } = body;
    const route = getRoute(type);
    if (route === 'poll') return this.#poll(source, body);
    if (typeof route === 'object' && !(route.byActorIfId && id))
      return this.#broadcast(source, body, route);
    const shard =
      route === 'anyShard'
        ? (shards.find(({ isLocal }) => isLocal) ?? shards.find(({ isAvailable }) => isAvailable))
        : shards[getShardIndex(id as string, shards.length)];
    return (shard ?? (shards[0] as RoutedShard)).handle(source, body);
  }

  async #broadcast(source: string, body: Body, { combine }: Broadcast): Promise<Body> {
    const responses = await Promise.all(
      this.#shards.map((shard) => shard.handle(source, { ...body })),
    );
    const error = responses.find(isError);
    if (error) {
      // If another shard has already resent or dropped events, the error must not be definite.
      const hadEffect = responses.some(({ events }) => typeof events === 'number' && events > 0);
      return hadEffect ? { ...error, code: errorCodes.timeout } : error;
    }
    return { type: `${body.type}_ok`, ...combine(responses, body) };
  }

  /**
   * Responds as soon as one shard reports a change. The polls of the other shards continue, and the
   * client's next request picks them up, so that a busy shard cannot hide the changes of a slower one.
   */
  async #poll(source: string, body: Body): Promise<Body> {
    const since = body['since'] as [id: string, version: number][];
    const indexes = since.map(([id]) => getShardIndex(id, this.#shards.length));
    const polls = new Map<string, Poll>();
    for (const index of new Set(indexes.length > 0 ? indexes : [0])) {
      const part = { ...body, since: since.filter((_, position) => indexes[position] === index) };
      const key = JSON.stringify([getClientAddress(source), body['machine'], part.since]);
      polls.set(key, this.#polls.get(key) ?? this.#startPoll(key, index, source, part));
    }
    const listResponses = () => [...polls.values()].flatMap(({ response }) => response ?? []);
    if (!listResponses().some(hasChanges))
      await Promise.race(Array.from(polls.values(), ({ done }) => done));
    for (const [key, { response }] of polls) if (response) this.#polls.delete(key);
    const responses = listResponses();
    const error = responses.some(hasChanges) ? undefined : responses.find(isError);
    const [changes, gone] = [concat(responses, 'changes'), concat(responses, 'gone')];
    return error ?? ({ type: 'latest_ok', changes, gone } as Body);
  }

  #startPoll(key: string, index: number, source: string, body: Body): Poll {
    const forget = () => this.#polls.get(key) === poll && this.#polls.delete(key);
    const poll: Poll = {
      done: this.#shards[index]?.handle(source, body).then((response) => {
        poll.response = response;
        if (hasChanges(response)) setTimeout(forget, LONG_POLL_MS).unref();
        else forget();
      }) as Promise<unknown>,
    };
    this.#polls.set(key, poll);
    return poll;
  }
}
