import type { Body } from '../../../node/wire/message.ts';
import { LONG_POLL_MS } from '../../api/follow-actor.ts';
import { getClientAddress } from '../../requests/reply-address.ts';
import { getShardIndex } from '../tables/layout.ts';
import { concat, isError } from './routes.ts';

/** The `since` field of a `latest` request: the watched actors, with the versions that the client has. */
type Since = [id: string, version: number][];

/** A `latest` request to one shard. */
interface Poll {
  /** Set when `done` resolves. */
  response?: Body;
  done: Promise<void>;
}

type SendToShard = (index: number, source: string, body: Body) => Promise<Body>;

const hasChanges = ({ changes, gone }: Body) => [changes, gone].flat().some(Boolean);

/**
 * Serves `latest` requests, which wait for any of several actors to change, with one poll per shard.
 *
 * A request returns as soon as one shard responds. The polls of the other shards continue, and the
 * client's next request picks them up, so that a busy shard cannot hide the changes of a slower one.
 */
export class ShardPolls {
  readonly #shardCount: number;
  readonly #send: SendToShard;
  /** The polls whose results no client has received yet, by client and actor versions. */
  readonly #pending = new Map<string, Poll>();

  constructor(shardCount: number, send: SendToShard) {
    this.#shardCount = shardCount;
    this.#send = send;
  }

  async handle(source: string, body: Body): Promise<Body> {
    const polls = new Map<string, Poll>();
    for (const [index, since] of this.#groupByShard(body['since'] as Since)) {
      const key = JSON.stringify([getClientAddress(source), body['machine'], since]);
      polls.set(key, this.#pending.get(key) ?? this.#start(key, index, source, { ...body, since }));
    }
    const listResponses = () => [...polls.values()].flatMap(({ response }) => response ?? []);
    if (!listResponses().some(hasChanges))
      await Promise.race(Array.from(polls.values(), ({ done }) => done));
    for (const [key, { response }] of polls) if (response) this.#pending.delete(key);
    return combineResponses(listResponses());
  }

  /** A request without actors goes to the first shard. */
  #groupByShard(since: Since): Map<number, Since> {
    if (since.length === 0) return new Map([[0, []]]);
    const groups = new Map<number, Since>();
    for (const watched of since) {
      const [id] = watched;
      const index = getShardIndex(id, this.#shardCount);
      const group = groups.get(index) ?? [];
      group.push(watched);
      groups.set(index, group);
    }
    return groups;
  }

  #start(key: string, index: number, source: string, body: Body): Poll {
    const forget = () => {
      if (this.#pending.get(key) === poll) this.#pending.delete(key);
    };
    const poll: Poll = {
      done: this.#send(index, source, body).then((response) => {
        poll.response = response;
        // Only changes are worth keeping for the client's next request, which may never come.
        if (hasChanges(response)) setTimeout(forget, LONG_POLL_MS).unref();
        else forget();
      }),
    };
    this.#pending.set(key, poll);
    return poll;
  }
}

/** One shard's error must not hide another shard's changes. */
function combineResponses(responses: Body[]): Body {
  const error = responses.find(isError);
  if (error && !responses.some(hasChanges)) return error;
  return {
    type: 'latest_ok',
    changes: concat(responses, 'changes'),
    gone: concat(responses, 'gone'),
  } as Body;
}
