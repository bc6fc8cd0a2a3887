import { useEffect, useState } from 'preact/hooks';
import { flattenChartStates } from '../../../node/statechart/chart.ts';
import { formatStateValue } from '../../../node/statechart/state-value.ts';
import type {
  ActorCounts,
  ActorDetails,
  ConsoleData,
  UndeliveredEvent,
} from '../../../actors/http/console-data.ts';
import { StatechartViewer } from '../../shared/statechart/statechart-viewer.tsx';
import type { ChartNotes } from '../../shared/statechart/chart-notes.ts';
import { ActorList, StatusBadge } from '../components/actor-list.tsx';
import { UndeliveredEventList } from '../components/deliveries.tsx';
import { FailureList, useFailedActors } from '../components/failure-list.tsx';
import { buildActorUrl, fetchServiceJson, postServiceRequest, usePolling } from '../data/api.ts';
import {
  ANY_CONTEXT_PATH,
  formatRouteLink,
  getRouteFilters,
  type ConsoleRoute,
} from '../use-route.ts';
import type { BulkRetryController } from '../data/use-bulk-retry.ts';
import { formatActorCount, formatActorListTitle } from '../format.ts';

/** Number of actors shown in the overview's lists of stuck and waiting actors. */
const PREVIEW_SIZE = 5;
/** Number of rows on one page of a console list. */
export const CONSOLE_PAGE_SIZE = 50;

/** The statuses other than `error` that need attention, each with the text for its heading. */
const ATTENTION_REASONS = {
  stuck: 'stuck: an invocation has run for 10 minutes or reached its fifth attempt',
  waiting: 'waiting: cannot continue on this version of the machine',
};

/** The number of actors with each status. */
type StatusCounts = Record<string, number>;

interface ActorOverviewProps {
  data: ConsoleData;
  route: ConsoleRoute;
  onNavigate: (route: ConsoleRoute) => void;
  retrying: BulkRetryController;
}

/**
 * Shows the actors that need attention, then the number of actors in each state, then a list of
 * actors.
 */
export function ActorOverview({ data, route, onNavigate, retrying }: ActorOverviewProps) {
  const { name } = data;
  const [latest] = usePolling<ActorCounts>(`${buildActorUrl(name)}?count=state`);
  const { states = {}, statuses = {}, stuck = 0 }: Partial<ActorCounts> = latest?.value ?? {};
  const { status, [ANY_CONTEXT_PATH]: searchText } = route;
  const isFiltered = Object.keys(route).length > 0;
  const showsFailures = !isFiltered || status === 'error';
  const failures = useFailedActors(name, showsFailures ? route : undefined, retrying);
  const [undelivered, refreshUndelivered] = usePolling(
    isFiltered ? undefined : 'undelivered',
    (type) =>
      postServiceRequest<{ events: UndeliveredEvent[] }>(type, { limit: CONSOLE_PAGE_SIZE }),
  );
  const counts: StatusCounts = { ...statuses, stuck };
  // The counts and the failure list are polled separately. Use the list's length so that the two
  // numbers agree.
  if (!isFiltered && failures.actors && !failures.hasMore) counts['error'] = failures.actors.length;
  const hasBlockedActors = Object.keys(ATTENTION_REASONS).some((key) => counts[key]);
  const undeliveredEvents = undelivered?.value?.events ?? [];
  const hasFailedDeliveries = undeliveredEvents.some(({ problem }) => problem !== undefined);
  return (
    <>
      <h1 class="visually-hidden">{name}</h1>
      {latest?.problem && (
        <p class="problem" role="alert">
          {latest.problem}
        </p>
      )}
      {hasNoFilterExcept(route, 'status') && <AttentionSummary counts={counts} selected={status} />}
      {searchText !== undefined && <MatchingIdLink key={searchText} data={data} id={searchText} />}
      {showsFailures && (
        <FailureList
          key={formatRouteLink(route)}
          data={data}
          filters={getRouteFilters(route)}
          failures={failures}
          retrying={retrying}
          hasOtherProblems={!isFiltered && (hasBlockedActors || hasFailedDeliveries)}
        />
      )}
      {!isFiltered && <BlockedActorLists data={data} counts={counts} />}
      {!isFiltered && undelivered?.value && (
        <UndeliveredEventList
          data={data}
          events={undeliveredEvents}
          now={undelivered.at}
          onDone={refreshUndelivered}
        />
      )}
      <StateCounts data={data} states={states} route={route} onNavigate={onNavigate} />
      {status !== 'error' && (
        <ActorList
          data={data}
          title={formatActorListTitle(name, route)}
          filters={route}
          limit={CONSOLE_PAGE_SIZE}
        />
      )}
    </>
  );
}

/**
 * Returns whether no filter other than `filter` is set. The server's counts cover all actors, so
 * they would be misleading next to a filtered list.
 */
function hasNoFilterExcept(route: ConsoleRoute, filter: keyof ConsoleRoute): boolean {
  return Object.keys(getRouteFilters(route)).every((key) => key === filter);
}

/** Links to the failed, stuck, and waiting actors, with the number of each. */
function AttentionSummary({
  counts,
  selected,
}: {
  counts: StatusCounts;
  selected: string | undefined;
}) {
  return (
    <nav class="buttons statuses" aria-label="Actors that need attention">
      {['error', ...Object.keys(ATTENTION_REASONS)].map((status) => {
        const count = counts[status];
        if (!count) return null;
        return (
          <a key={status} href={formatRouteLink({ status })} aria-current={status === selected}>
            <StatusBadge status={status} count={count} />
          </a>
        );
      })}
    </nav>
  );
}

/** Lists the first few stuck and waiting actors. */
function BlockedActorLists({ data, counts }: { data: ConsoleData; counts: StatusCounts }) {
  return (
    <>
      {Object.entries(ATTENTION_REASONS).map(([status, reason]) => {
        const count = counts[status];
        if (!count) return null;
        return (
          <ActorList
            key={status}
            data={data}
            title={`${formatActorCount(count, data.name)} ${reason}`}
            filters={{ status }}
            limit={PREVIEW_SIZE}
            moreUrl={formatRouteLink({ status })}
          />
        );
      })}
    </>
  );
}

interface StateCountsProps extends Omit<ActorOverviewProps, 'retrying'> {
  states: ActorCounts['states'];
}

/** Shows the number of actors in each state: on the statechart if possible, or else as a link. */
function StateCounts({ data, states, route, onNavigate }: StateCountsProps) {
  const { name, layout } = data;
  const selectedState = route.state;
  const showsCounts = hasNoFilterExcept(route, 'state');
  const notes: ChartNotes = Object.fromEntries(
    Object.entries(states).map(([path, count]) => [path, count.toLocaleString('en')]),
  );
  /** Returns the route that filters by a state, or clears the filter if the state is selected. */
  const getStateToggleRoute = (state: string): ConsoleRoute => ({
    ...getRouteFilters(route),
    state: state === selectedState ? '' : state,
  });
  const drawnPaths = new Set(layout?.states.map(({ state }) => state.path));
  const undrawnStates = sortStateCounts(data, states).filter(([path]) => !drawnPaths.has(path));
  return (
    <>
      {layout && (
        <StatechartViewer
          title={`Statechart of ${name}${showsCounts ? ', with the number of actors in each state' : ''}`}
          layout={layout}
          active={new Set(selectedState === undefined ? [] : [selectedState])}
          taken={[]}
          notes={showsCounts ? notes : {}}
          onSelectState={(state) => onNavigate(getStateToggleRoute(state))}
        />
      )}
      {showsCounts && undrawnStates.length > 0 && (
        <nav class="buttons counts" aria-label="States">
          {undrawnStates.map(([path, count]) => (
            <a
              key={path}
              href={formatRouteLink(getStateToggleRoute(path))}
              aria-current={path === selectedState}
            >
              {path} <b>{count.toLocaleString('en')}</b>
            </a>
          ))}
        </nav>
      )}
    </>
  );
}

/**
 * Links to the actor whose ID equals the search text, if it exists. A context search wouldn't
 * necessarily find that actor.
 */
function MatchingIdLink({ data, id }: { data: ConsoleData; id: string }) {
  const [actor, setActor] = useState<ActorDetails | undefined>(undefined);
  useEffect(() => {
    fetchServiceJson<ActorDetails>(buildActorUrl(data.name, id)).then(
      ({ value }) => setActor(value),
      () => {}, // usually no actor has this ID
    );
  }, []);
  if (!actor) return null;
  return (
    <p>
      Matching ID: {data.name} <a href={formatRouteLink({ id })}>{id}</a>:{' '}
      {formatStateValue(actor.value)} <StatusBadge status={actor.status} />
    </p>
  );
}

/**
 * Sorts state counts in the machine's definition order. States that the machine no longer defines,
 * where actors wait for a migration, come first.
 */
function sortStateCounts(
  { chart }: ConsoleData,
  states: ActorCounts['states'],
): [string, number][] {
  const paths = flattenChartStates(chart.root).map(({ path }) => path);
  return Object.entries(states).toSorted(([a], [b]) => paths.indexOf(a) - paths.indexOf(b));
}
