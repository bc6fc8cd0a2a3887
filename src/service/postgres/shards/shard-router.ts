import { errorCodes } from '../../../node/wire/error-codes.ts';
import type { Body } from '../../../node/wire/message.ts';
import type { Traffic } from '../../actors/messaging/traffic.ts';
import { LONG_POLL_MS, type UndeliveredEvent } from '../../actors/queries/follow-actor.ts';
import { getShardIndex } from './layout.ts';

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
const concat = <Item>(responses: Body[], field: string) =>
  responses.flatMap((response) => (response[field] ?? []) as unknown as Item[]);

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
    const { type, id } = body;
    if (shards.length === 1) return (shards[0] as RoutedShard).handle(source, body);
    if (type === 'latest') return this.#poll(source, body);
    if (/^(count|erase)$/.test(type) || (/^(undelivered|resend|drop)$/.test(type) && !id))
      return this.#broadcast(source, body);
    // Any shard can list the actors, because they are in one table.
    const shard =
      typeof id === 'string'
        ? shards[getShardIndex(id, shards.length)]
        : (shards.find(({ isLocal }) => isLocal) ?? shards.find(({ isAvailable }) => isAvailable));
    return (shard ?? (shards[0] as RoutedShard)).handle(source, body);
  }

  async #broadcast(source: string, body: Body): Promise<Body> {
    const responses = await Promise.all(
      this.#shards.map((shard) => shard.handle(source, { ...body })),
    );
    const error = responses.find(isError);
    if (error) {
      const hadEffect = responses.some(({ events }) => typeof events === 'number' && events > 0);
      return hadEffect ? { ...error, code: errorCodes.timeout } : error;
    }
    const combined: Record<string, unknown> = responses.reduce<object>(addCounts, {}) as Body;
    if (body.type === 'undelivered') {
      combined['events'] = concat<UndeliveredEvent>(responses, 'events')
        .toSorted((a, b) => Date.parse(a.sentAt) - Date.parse(b.sentAt))
        .slice(0, Number(body['limit'] ?? 100));
    }
    if (combined['traffic']) combined['traffic'] = addTraffic(concat(responses, 'traffic'));
    return combined as Body;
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
      const key = JSON.stringify([source, body['machine'], part.since]);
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

/** Adds the numbers in two responses, at any depth. Of other values, it keeps the second. */
function addCounts(sum: object, next: object): object {
  const members = new Map<string, unknown>(Object.entries(sum));
  for (const [name, value] of Object.entries(next)) {
    const earlier = members.get(name);
    if (typeof earlier === 'number') members.set(name, earlier + value);
    else if (typeof earlier !== 'object' || Array.isArray(value)) members.set(name, value);
    else members.set(name, addCounts(earlier as object, value));
  }
  return Object.fromEntries(members);
}

function addTraffic(counts: readonly Traffic[]): Traffic[] {
  const sums = new Map<string, Traffic>();
  for (const traffic of counts) {
    const key = JSON.stringify([traffic.way, traffic.machine, traffic.event]);
    sums.set(key, { ...traffic, count: traffic.count + (sums.get(key)?.count ?? 0) });
  }
  return [...sums.keys()].toSorted().map((key) => sums.get(key) as Traffic);
}
