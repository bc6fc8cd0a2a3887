import type { AnyStateMachine } from 'xstate';
import type { VersionedMap } from '../../replication/collections/versioned-map.ts';
import { getErrorMessage } from '../masking/describe-error.ts';
import type { PersistedActor } from '../state/persisted-actor.ts';
import { assertStateExists } from '../requests/errors.ts';
import { getActorStatus, isWaitingAfterError } from '../state/states.ts';
import { clip } from '../../node/wire/quote.ts';
import { withDisplayLimit } from '../values/display.ts';
import { toActorDetails } from './actor-view.ts';
import type { ActorDetails } from '../api/follow-actor.ts';
import { forEachChunked } from './for-each-chunked.ts';
import { createFilter, createStateFilter, type ActorFilter, isStuck } from './actor-filter.ts';
import { maskUrls } from '../masking/mask-text.ts';

export interface ListOptions extends ActorFilter {
  after?: string;
  limit?: number;
  /** `context` adds each actor's context, and `excerpt` the beginning of it. */
  with?: string;
}

type Entry = [id: string, actor: PersistedActor];

/** Actors in ID order, either in memory or as pages from a database. */
export type ListedActors = Iterable<Entry> | AsyncIterable<Entry[]>;

type ListedCallback = (id: string, actor: PersistedActor) => void;

export const DEFAULT_LIST_LIMIT = 100;

/** Length of the excerpt of a context, in characters. */
const EXCERPT_LENGTH = 100;

/**
 * Approximate size limit, in characters, for the contexts and `waits` fields of a page. NATS limits
 * messages to 1 MB.
 */
const MAX_PAGE_LENGTH = 500_000;

/** With `ignoresErrorWaits`, a page ends once it has skipped this many more actors than its limit. */
const MAX_SKIPPED = 1000;

/** Yields the actors whose IDs sort after `after`, in order. */
export function* listAfter<Actor>(actors: VersionedMap<string, Actor>, after = '') {
  for (const part of actors.parts()) {
    if ((part.at(-1)?.[0] ?? '') > after) yield* part.filter(([id]) => id > after);
  }
}

/**
 * Returns one page of actors. Failed actors include their error, waiting actors their reason, and
 * stuck actors their running promises.
 *
 * @param actors The actors after the previous page, sorted by ID.
 * @param onListed Called for each actor of the page, and for each one that was skipped because it
 *   waits after an error, so that the caller can wake them.
 * @throws RpcError if the state filter matches neither the machine nor any actor. Actors of an
 *   older version may be in a removed state.
 */
export async function listActors(
  machine: AnyStateMachine,
  actors: ListedActors,
  options: ListOptions,
  now: number,
  onListed?: ListedCallback,
): Promise<object> {
  const { entries, hasMore } = await selectPage(machine, actors, options, now, onListed);
  for (const [id, actor] of entries) onListed?.(id, actor);
  const describePage = () =>
    entries.map((entry) => describeListedActor(machine, entry, options.with, now));
  // Excerpts are truncated immediately, so each one gets its own display limit.
  const page = options.with === 'excerpt' ? describePage() : withDisplayLimit(describePage);
  return hasMore ? { actors: page, next: page.at(-1)?.id } : { actors: page };
}

/** Collects the actors that match the filter, until the page is full. */
async function selectPage(
  machine: AnyStateMachine,
  actors: ListedActors,
  { after, limit = DEFAULT_LIST_LIMIT, with: include, ...filter }: ListOptions,
  now: number,
  onSkipped: ListedCallback | undefined,
): Promise<{ entries: Entry[]; hasMore: boolean }> {
  const { state, ignoresErrorWaits } = filter;
  const matchesFilter = createFilter(machine, filter, now);
  const isInWantedState = createStateFilter(machine, state);
  const entries: Entry[] = [];
  let pageLength = 0;
  let skippedCount = 0;
  /** Adds or skips a matching actor. Returns `false` if the page has no room for it. */
  const offer = (id: string, actor: PersistedActor): boolean => {
    // This actor may stay waiting, so it must not take the place of a later one that can resume.
    if (ignoresErrorWaits && isWaitingAfterError(actor)) {
      onSkipped?.(id, actor);
      skippedCount++;
      return skippedCount <= limit + MAX_SKIPPED;
    }
    if (entries.length >= limit || pageLength >= MAX_PAGE_LENGTH) return false;
    entries.push([id, actor]);
    if (include === 'context') pageLength += actor.text.length;
    pageLength += actor.waits?.length ?? 0;
    return true;
  };

  let wasStateSeen = false;
  let hasMore = false;
  const batches = Symbol.iterator in actors ? [actors] : actors;
  for await (const batch of batches) {
    await forEachChunked(batch, ([id, actor]) => {
      wasStateSeen ||= isInWantedState(actor.value);
      if (matchesFilter(actor)) hasMore = !offer(id, actor);
      return !hasMore;
    });
    if (hasMore) break;
  }
  // Validate only on the first page, because matching actors may have been on earlier pages.
  if (state !== undefined && !wasStateSeen && after === undefined)
    assertStateExists(machine, state);
  return { entries, hasMore };
}

/** Formats one actor of a page. It deserializes the actor only if the result needs its details. */
function describeListedActor(
  machine: AnyStateMachine,
  [id, actor]: Entry,
  include: ListOptions['with'],
  now: number,
) {
  const { value, waits } = actor;
  const status = getActorStatus(machine, actor);
  const hasFailed = status === 'error';
  const isActorStuck = isStuck(actor, now);
  let details: Partial<ActorDetails> = {};
  try {
    if (include || hasFailed || isActorStuck) details = toActorDetails(machine, actor);
  } catch (error) {
    return { id, value, status, error: `Cannot read the stored actor: ${getErrorMessage(error)}` };
  }
  const { context, beganAt, changedAt, error, running } = details;
  return {
    id,
    value,
    status,
    ...(include === 'excerpt' && {
      changedAt,
      excerpt: clip(JSON.stringify(context), EXCERPT_LENGTH),
    }),
    ...(include === 'context' && { beganAt, changedAt, context }),
    ...(status === 'waiting' && { waits: waits && maskUrls(waits) }),
    ...(hasFailed && { error }),
    ...(isActorStuck && { running }),
  };
}
