import { useEffect, useRef, useState } from 'preact/hooks';
import { formatCountedNoun, formatWordList } from '../../../harness/utils/format.ts';
import { formatStateValue } from '../../../node/statechart/state-value.ts';
import type { ConsoleActor, ConsoleData } from '../../../actors/http/console-data.ts';
import { type ActorListResponse, ActorRows } from './actor-list.tsx';
import { type FailureGroup, groupFailures } from '../data/group-failures.ts';
import { buildActorUrl, fetchServiceJson, type PollResult, usePolling } from '../data/api.ts';
import { formatRouteLink, getRouteFilters, type ConsoleRoute } from '../use-route.ts';
import type { BulkRetry, BulkRetryController } from '../data/use-bulk-retry.ts';
import { formatActorCount, formatTimeSpan, formatActorListTitle } from '../format.ts';

/** The largest page of actors that the server returns. */
const MAX_PAGE_SIZE = 1000;
/** Maximum number of failed actors that the console loads. */
const MAX_FAILED_ACTORS = 10_000;
/** Number of actor links shown in a collapsed group. */
const COLLAPSED_LINK_COUNT = 5;
/** Number of rows added each time a group is expanded. */
const ROWS_PER_EXPANSION = 50;

/** The result of polling for failed actors. */
export interface FailedActors {
  /** The failed actors, or `undefined` until the first response arrives. */
  actors: readonly ConsoleActor[] | undefined;
  /** Whether the list was truncated at `MAX_FAILED_ACTORS`. */
  hasMore: boolean;
  problem: string | undefined;
  /** The server's current time, in milliseconds since the Unix epoch. */
  now: number;
}

/**
 * Polls for failed actors. Failures that were just retried are excluded, because the latest
 * response may predate the retry.
 *
 * @param filters Additional filters. Pass `undefined` to disable polling.
 */
export function useFailedActors(
  name: string,
  filters: ConsoleRoute | undefined,
  { last, isRetried }: BulkRetryController,
): FailedActors {
  const criteria = getRouteFilters(filters ?? {});
  const query = new URLSearchParams({ ...criteria, status: 'error', with: 'excerpt' });
  const [latest, refresh] = usePolling(filters && `${buildActorUrl(name)}?${query}`, fetchAllPages);
  useEffect(refresh, [last?.isRunning]);
  const { value, problem, at: now = 0 }: Partial<NonNullable<typeof latest>> = latest ?? {};
  const actors = value?.actors.filter((actor) => !isRetried(actor));
  return { actors, hasMore: value?.hasMore ?? false, problem, now };
}

interface FailureListProps {
  data: ConsoleData;
  /** Filters applied in addition to `status=error`. */
  filters: ConsoleRoute;
  failures: FailedActors;
  retrying: BulkRetryController;
  /** Whether something else needs attention. If so, an empty list must not look like an all-clear. */
  hasOtherProblems: boolean;
}

/**
 * Lists failed actors grouped by error, most recent failure first. The order is frozen while the
 * list has hover or focus, and after a retry, so that a button can't move under the pointer and
 * retry the wrong group.
 */
export function FailureList({
  data,
  filters,
  failures,
  retrying,
  hasOtherProblems,
}: FailureListProps) {
  const { actors = [], hasMore, problem, now } = failures;
  const { last, hasFailedAgain, retryAll } = retrying;
  const list = useRef<HTMLUListElement>(null);
  const renderedGroups = useRef<FailureGroup[]>([]);
  const { status: _, ...otherFilters } = filters;
  const address = formatRouteLink(otherFilters);
  const isOrderFrozen = last?.list === address || list.current?.matches(':hover, :focus-within');
  const groups = groupFailures(actors, isOrderFrozen ? renderedGroups.current : []);
  renderedGroups.current = groups;
  const isUnfiltered = Object.keys(otherFilters).length === 0;
  const title = formatActorListTitle(data.name, { ...otherFilters, status: 'error' });
  const errorCount = groups.filter(({ isCleared }) => !isCleared).length;
  const count = isUnfiltered
    ? formatActorCount(actors.length, data.name)
    : actors.length.toLocaleString('en');
  const text = `${hasMore ? 'More than ' : ''}${count}${isUnfiltered ? ' failed' : ''} (${formatCountedNoun(errorCount, 'distinct error')})`;
  const emptyText = isUnfiltered ? `No failed ${data.name} actors` : 'none';
  const hidesHeading = hasOtherProblems && errorCount === 0;
  if (hidesHeading && groups.length === 0 && !problem && !last) return null;
  return (
    <section class="failures" aria-label="Failures">
      {problem && <p class="problem">{problem}</p>}
      {failures.actors && !hidesHeading && (
        <h2>
          {!isUnfiltered && `${title}: `}
          {errorCount === 0 ? emptyText : text}
        </h2>
      )}
      <p role="status" class={last?.problem === undefined ? '' : 'problem'}>
        {last &&
          (isUnfiltered || last.isRunning || last.list === address) && // another list may not show the actors that failed again
          describeRetry(last, actors.filter(hasFailedAgain).length, data.name)}
      </p>
      <ul ref={list}>
        {groups.map((group) => (
          <FailureGroupItem
            key={group.pattern}
            data={data}
            group={group}
            now={now}
            isBusy={last?.isRunning ?? false}
            onRetry={() => void retryAll(group.actors, address)}
          />
        ))}
      </ul>
    </section>
  );
}

/** Fetches every page of an actor list, up to `MAX_FAILED_ACTORS` actors. */
async function fetchAllPages(
  address: string,
): Promise<PollResult<{ actors: ConsoleActor[]; hasMore: boolean }>> {
  const actors: ConsoleActor[] = [];
  for (let after = ''; ;) {
    const page = `&limit=${MAX_PAGE_SIZE}${after && `&after=${encodeURIComponent(after)}`}`;
    const { value, at } = await fetchServiceJson<ActorListResponse>(address + page);
    actors.push(...value.actors);
    after = value.next ?? '';
    const hasMore = after !== '';
    if (!hasMore || actors.length >= MAX_FAILED_ACTORS) return { value: { actors, hasMore }, at };
  }
}

/** Summarizes the progress or result of a bulk retry. */
function describeRetry(retry: BulkRetry, failedAgainCount: number, name: string): string {
  const { isRunning, ids, resumed, rejections, problem } = retry;
  const attemptedCount = resumed + rejections.length;
  if (isRunning) return `Retrying ${formatActorCount(ids.size, name)}: ${attemptedCount} done`;
  const parts = [
    `${formatActorCount(resumed, name)} retried`,
    resumed > 0 &&
      (failedAgainCount > 0 ? `${failedAgainCount} failed again` : 'no new failures so far'),
    rejections.length > 0 && `${rejections.length} rejected: ${rejections[0]}`,
    problem !== undefined && `${ids.size - attemptedCount} not retried: ${problem}`,
  ];
  return parts.filter(Boolean).join('; ');
}

interface FailureGroupItemProps {
  data: ConsoleData;
  group: FailureGroup;
  /** The server's current time, in milliseconds since the Unix epoch. */
  now: number;
  isBusy: boolean;
  onRetry: () => void;
}

/** Renders a group of actors that failed with the same error, and a button that retries them. */
function FailureGroupItem({
  data,
  group: { error, actors, isCleared },
  now,
  isBusy,
  onRetry,
}: FailureGroupItemProps) {
  const [rowCount, setRowCount] = useState(0);
  const states = [...new Set(actors.map(({ value }) => formatStateValue(value)))].filter(Boolean);
  const [newest, oldest] = [actors[0], actors.at(-1)].map((actor) =>
    formatTimeSpan(now - Date.parse(actor?.changedAt ?? '')),
  );
  return (
    <li>
      <b class={`badge ${isCleared ? '' : 'error'}`}>
        {isCleared ? 0 : actors.length.toLocaleString('en')}
      </b>
      <div>
        <p class="problem">{error}</p>
        <p class="muted">
          {states.length > 0 && `in ${formatWordList(states)}, `}
          {newest === oldest ? `${newest} ago` : `latest ${newest} ago, earliest ${oldest} ago`}
        </p>
        {rowCount === 0 ? (
          <p class="named">
            {actors.slice(0, COLLAPSED_LINK_COUNT).map(({ id }) => (
              <a key={id} href={formatRouteLink({ id })}>
                {id}
              </a>
            ))}
            {actors.length > COLLAPSED_LINK_COUNT && (
              <button type="button" onClick={() => setRowCount(ROWS_PER_EXPANSION)}>
                {actors.length - COLLAPSED_LINK_COUNT} more
              </button>
            )}
          </p>
        ) : (
          <ActorRows
            data={data}
            actors={actors.slice(0, rowCount)}
            now={now}
            sharedReason={error}
          />
        )}
        {rowCount > 0 && rowCount < actors.length && (
          <button type="button" onClick={() => setRowCount(rowCount + ROWS_PER_EXPANSION)}>
            {actors.length - rowCount} more
          </button>
        )}
      </div>
      {isCleared ? (
        <span class="muted">cleared</span>
      ) : (
        <button type="button" class="main" disabled={isBusy} onClick={onRetry}>
          {actors.length === 1 ? 'Retry' : `Retry all ${actors.length.toLocaleString('en')}`}
        </button>
      )}
    </li>
  );
}
