import { useEffect, useState } from 'preact/hooks';
import { flattenChartStates } from '../../../node/statechart/chart.ts';
import { formatStateValue } from '../../../node/statechart/state-value.ts';
import type {
  ActorCounts,
  ActorDetails,
  ConsoleData,
  UndeliveredEvent,
} from '../../../service/http/console-data.ts';
import { StatechartViewer } from '../../shared/statechart/statechart-viewer.tsx';
import type { ChartNotes } from '../../shared/statechart/chart-notes.ts';
import { ActorList, StatusBadge } from '../components/actor-list.tsx';
import { UndeliveredEventList } from '../components/deliveries.tsx';
import { FailureList, useFailedActors } from '../components/failure-list.tsx';
import { buildActorUrl, fetchServiceJson, postServiceRequest, usePolling } from '../data/api.ts';
import { ANY_CONTEXT_PATH, formatRouteLink, type ConsoleRoute } from '../use-route.ts';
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
  const { name, layout } = data;
  const [latest] = usePolling<ActorCounts>(`${buildActorUrl(name)}?count=state`);
  const { states = {}, statuses = {}, stuck = 0 }: Partial<ActorCounts> = latest?.value ?? {};
  const { id: _, at: __, after: ___, ...filters } = route;
  const { state: selectedState, status, [ANY_CONTEXT_PATH]: text } = route;
  const isFiltered = Object.keys(route).length > 0;
  /**
   * Returns whether no filter other than `filter` is set. The server's counts cover all actors, so
   * they would be misleading next to a filtered list.
   */
  const hasNoFilterExcept = (filter: string) => Object.keys(filters).every((key) => key === filter);
  const showsFailures = !isFiltered || status === 'error';
  const failures = useFailedActors(name, showsFailures ? route : undefined, retrying);
  const [undelivered, refreshUndelivered] = usePolling(
    isFiltered ? undefined : 'undelivered',
    (type) =>
      postServiceRequest<{ events: UndeliveredEvent[] }>(type, { limit: CONSOLE_PAGE_SIZE }),
  );
  const counts: Record<string, number> = { ...statuses, stuck };
  // The counts and the failure list are polled separately. Use the list's length so that the two
  // numbers agree.
  if (!isFiltered && failures.actors && !failures.hasMore) counts['error'] = failures.actors.length;
  const hasOtherProblems =
    !isFiltered &&
    (Object.keys(ATTENTION_REASONS).some((key) => (counts[key] ?? 0) > 0) ||
      (undelivered?.value?.events ?? []).some(({ problem }) => problem !== undefined));
  const formattedCounts = Object.entries(states).map(([path, count]) => [
    path,
    count.toLocaleString('en'),
  ]);
  const notes: ChartNotes = Object.fromEntries(formattedCounts);
  /**
   * Returns the route that filters by a state, or that clears the filter if the state is already
   * selected.
   */
  const getStateToggleRoute = (state: string): ConsoleRoute => {
    return { ...filters, state: state === selectedState ? '' : state };
  };
  const drawnPaths = new Set(layout?.states.map(({ state }) => state.path));
  const undrawnStates = sortStateCounts(data, states).filter(([path]) => !drawnPaths.has(path));
  return (
    <>
      <h1 class="visually-hidden">{name}</h1>
      {latest?.problem && (
        <p class="problem" role="alert">
          {latest.problem}
        </p>
      )}
      {hasNoFilterExcept('status') && (
        <nav class="buttons statuses" aria-label="Actors that need attention">
          {['error', ...Object.keys(ATTENTION_REASONS)].map((attentionStatus) => {
            const count = counts[attentionStatus] ?? 0;
            if (count === 0) return null;
            return (
              <a
                key={attentionStatus}
                href={formatRouteLink({ status: attentionStatus })}
                aria-current={attentionStatus === status}
              >
                <StatusBadge status={attentionStatus} count={count} />
              </a>
            );
          })}
        </nav>
      )}
      {text !== undefined && <MatchingIdLink key={text} data={data} id={text} />}
      {showsFailures && (
        <FailureList
          key={formatRouteLink(route)}
          data={data}
          filters={filters}
          failures={failures}
          retrying={retrying}
          hasOtherProblems={hasOtherProblems}
        />
      )}
      {!isFiltered &&
        Object.entries(ATTENTION_REASONS).map(([attentionStatus, reason]) => {
          const count = counts[attentionStatus] ?? 0;
          if (count === 0) return null;
          return (
            <ActorList
              key={attentionStatus}
              data={data}
              title={`${formatActorCount(count, name)} ${reason}`}
              filters={{ status: attentionStatus }}
              limit={PREVIEW_SIZE}
              moreUrl={formatRouteLink({ status: attentionStatus })}
            />
          );
        })}
      {!isFiltered && undelivered?.value && (
        <UndeliveredEventList
          data={data}
          events={undelivered.value.events}
          now={undelivered.at}
          onDone={refreshUndelivered}
        />
      )}
      {layout && (
        <StatechartViewer
          title={`Statechart of ${name}${hasNoFilterExcept('state') ? ', with the number of actors in each state' : ''}`}
          layout={layout}
          active={new Set(selectedState === undefined ? [] : [selectedState])}
          taken={[]}
          notes={hasNoFilterExcept('state') ? notes : {}}
          onSelectState={(state) => onNavigate(getStateToggleRoute(state))}
        />
      )}
      {hasNoFilterExcept('state') && undrawnStates.length > 0 && (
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
