import type { Body } from '../../../node/wire/message.ts';
import type { ActorRequestBody } from '../../requests/actor-requests.ts';
import type { Traffic } from '../../queries/traffic.ts';
import type { ActorCounts } from '../../queries/count-actors.ts';
import type { UndeliveredEvent } from '../../api/follow-actor.ts';

/** A request that goes to every shard. */
export interface Broadcast {
  /** Returns the payload of the response, given the successful responses of all shards. */
  combine(responses: Body[], request: Body): object;
  /** Whether a request that has an `id` goes only to the shard of that actor. */
  byActorIfId?: true;
}

/**
 * - `byActor`: the shard of the actor whose `id` the request has.
 * - `anyShard`: one shard, because all would give the same response.
 * - `poll`: the shards of the watched actors. See `ShardPolls`.
 */
export type Route = 'byActor' | 'anyShard' | 'poll' | Broadcast;

/** Which shards serve each type of request. */
const ROUTES: Record<ActorRequestBody['type'], Route> = {
  send: 'byActor',
  start: 'byActor',
  receive: 'byActor',
  retry: 'byActor',
  end: 'byActor',
  wake: 'byActor',
  audit: 'byActor',
  get: 'byActor',
  history: 'byActor',
  watch: 'byActor',
  latest: 'poll',
  list: 'anyShard', // The actors of all shards are in one table.
  events: 'anyShard',
  chart: 'anyShard',
  count: { combine: combineCounts },
  erase: { combine: () => ({}) },
  undelivered: { combine: combineUndelivered, byActorIfId: true },
  resend: {
    combine: (responses) => ({
      events: sum(responses, 'events'),
      ...(responses.some(({ isInProgress }) => isInProgress) && { isInProgress: true }),
    }),
    byActorIfId: true,
  },
  drop: { combine: (responses) => ({ events: sum(responses, 'events') }), byActorIfId: true },
};

/** Any shard can reject a request that is not for actors. */
export const getRoute = (type: string): Route =>
  Object.hasOwn(ROUTES, type) ? ROUTES[type as keyof typeof ROUTES] : 'anyShard';

export const isError = ({ type }: Body) => type === 'error';

/** Returns the items of an array field of all responses. */
export const concat = <Item>(responses: Body[], field: string) =>
  responses.flatMap((response) => (response[field] ?? []) as unknown as Item[]);

const sum = (responses: Body[], field: string) =>
  responses.reduce((total, response) => total + Number(response[field]), 0);

function combineUndelivered(responses: Body[], { limit = 100 }: Body) {
  const events = concat<UndeliveredEvent>(responses, 'events')
    .toSorted((a, b) => Date.parse(a.sentAt) - Date.parse(b.sentAt))
    .slice(0, Number(limit));
  return { events };
}

function combineCounts(responses: Body[]): Omit<ActorCounts, 'activeStates'> {
  const traffic = sumTraffic(concat(responses, 'traffic'));
  return {
    statuses: sumByName(concat(responses, 'statuses')),
    states: sumByName(concat(responses, 'states')),
    stuck: sum(responses, 'stuck'),
    ...(traffic.length > 0 && { traffic }),
  };
}

function sumByName(counts: readonly Record<string, number>[]): Record<string, number> {
  const sums = new Map<string, number>();
  for (const [name, count] of counts.flatMap((part) => Object.entries(part)))
    sums.set(name, (sums.get(name) ?? 0) + count);
  return Object.fromEntries(sums);
}

function sumTraffic(counts: readonly Traffic[]): Traffic[] {
  const sums = new Map<string, Traffic>();
  for (const traffic of counts) {
    const key = JSON.stringify([traffic.way, traffic.machine, traffic.event]);
    sums.set(key, { ...traffic, count: traffic.count + (sums.get(key)?.count ?? 0) });
  }
  return [...sums.keys()].toSorted().map((key) => sums.get(key) as Traffic);
}
