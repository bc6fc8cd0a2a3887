import type { ConsoleData, ConsoleActor } from '../../../actors/http/console-data.ts';
import { formatStateValue } from '../../../node/statechart/state-value.ts';
import { buildActorUrl, usePolling } from '../data/api.ts';
import { formatRouteLink, getListParams, type ConsoleRoute } from '../use-route.ts';
import { describeActorTiming } from '../actor-timing.ts';
import { formatTimeSpan, actorStatusLabels } from '../format.ts';

interface ActorListProps {
  data: ConsoleData;
  title: string;
  filters: ConsoleRoute;
  limit: number;
  /** URL of the "More" link. Defaults to the next page of this list. */
  moreUrl?: string;
}

/** One page of the server's response to a request to list actors. */
export interface ActorListResponse {
  actors: ConsoleActor[];
  /** Pagination cursor: the last ID on this page. Absent on the last page. */
  next?: string;
}

/** Polls and renders one page of the actors that match the filters, ordered by ID. */
export function ActorList({ data, title, filters, limit, moreUrl }: ActorListProps) {
  const listParams = getListParams(filters);
  const query = new URLSearchParams({ ...listParams, with: 'excerpt', limit: String(limit) });
  const [latest] = usePolling<ActorListResponse>(`${buildActorUrl(data.name)}?${query}`);
  const { actors, next } = latest?.value ?? {};
  const reasons = new Set(actors?.map(({ waits }) => waits));
  const sharedReason = reasons.size === 1 ? actors?.[0]?.waits : undefined;
  return (
    <section>
      <h2>{title}</h2>
      {latest?.problem && <p class="problem">{latest.problem}</p>}
      {actors?.length === 0 && <p class="muted">No matching actors</p>}
      {sharedReason && <p class="waits">{sharedReason}</p>}
      {actors && (
        <ActorRows data={data} actors={actors} now={latest?.at ?? 0} sharedReason={sharedReason} />
      )}
      {next !== undefined && (
        <a href={moreUrl ?? formatRouteLink({ ...filters, after: next })}>More</a>
      )}
    </section>
  );
}

interface ActorRowsProps {
  data: ConsoleData;
  actors: readonly ConsoleActor[];
  /** The server's current time, in milliseconds since the Unix epoch. */
  now: number;
  /**
   * The error or blocking reason that all rows share. The caller displays it, so the rows omit it.
   */
  sharedReason?: string | undefined;
}

/** Renders one row for each actor, with its ID, state, status, error, and a context excerpt. */
export function ActorRows({ data, actors, now, sharedReason }: ActorRowsProps) {
  return (
    <ul class="actors">
      {actors.map(({ id, value, status, error, waits, running, changedAt, excerpt }) => (
        <li key={id}>
          <a href={formatRouteLink({ id })}>{id}</a>
          <span>{formatStateValue(value)}</span>
          {sharedReason === undefined && <StatusBadge status={running ? 'stuck' : status} />}
          {error && error !== sharedReason && <span class="problem">{error}</span>}
          {waits && waits !== sharedReason && <span>{waits}</span>}
          {running && (
            <span>{describeActorTiming(data.chart, { running }, now).rows.flat().join(' ')}</span>
          )}
          {changedAt && (
            <span class="muted">{formatTimeSpan(now - Date.parse(changedAt))} ago</span>
          )}
          <code class="muted">{excerpt}</code>
        </li>
      ))}
    </ul>
  );
}

/**
 * Renders an actor status as a badge. Renders nothing for `active` and `done`, because the actor's
 * state already shows those.
 *
 * @param count The number of actors with this status, shown before the label.
 */
export function StatusBadge({ status, count }: { status: string; count?: number }) {
  if (status === 'active' || status === 'done') return null;
  return (
    <span class={`badge ${status}`}>
      {count === undefined ? '' : `${count.toLocaleString('en')} `}
      {actorStatusLabels[status] ?? status}
    </span>
  );
}
