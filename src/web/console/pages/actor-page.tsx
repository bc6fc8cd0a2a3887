import { useState } from 'preact/hooks';
import type { ActorDetails, ConsoleData, HistoryEntry } from '../../../actors/http/console-data.ts';
import { EventsView } from '../../inspect/records/events-view.tsx';
import { emptyRecordFilters, useFilteredPositions } from '../../inspect/records/filters.ts';
import { JsonText } from '../../shared/context/json-text.tsx';
import { CopyButton } from '../../shared/copy-button.tsx';
import { StatechartViewer } from '../../shared/statechart/statechart-viewer.tsx';
import { getActivePaths, formatStateValue } from '../../../node/statechart/state-value.ts';
import { TimeControls } from '../../shared/time-controls.tsx';
import { useKeyboardShortcuts } from '../../shared/use-keyboard-shortcuts.ts';
import { ActorActions, SendEventForm } from '../components/actor-actions.tsx';
import { ActorList, StatusBadge } from '../components/actor-list.tsx';
import {
  describeRecordEvents,
  findLastEventOfType,
  getEntryTime,
  useActorHistory,
} from '../data/use-actor-history.ts';
import { RelatedActors, UndeliveredEventList } from '../components/deliveries.tsx';
import { CONSOLE_PAGE_SIZE } from './actor-overview.tsx';
import { buildActorUrl, fetchServiceText, usePolling } from '../data/api.ts';
import { ANY_CONTEXT_PATH } from '../use-route.ts';
import { describeActorTiming } from '../actor-timing.ts';
import { filterHandledEvents, formatTimeSpan, formatActorListTitle } from '../format.ts';

interface ActorPageProps {
  data: ConsoleData;
  id: string;
  /** The actor version to show, or `undefined` for the latest. */
  at: string | undefined;
  onSelectVersion: (at?: string) => void;
}

/**
 * Shows an actor's state, timers, invocations, and context, either now or after any event in its
 * history.
 */
export function ActorPage({ data, id, at, onSelectVersion }: ActorPageProps) {
  const address = buildActorUrl(data.name, id);
  const [latest, refresh] = usePolling<ActorDetails>(address);
  const { entries, isWhole, recording } = useActorHistory(address, latest);
  const [filters, setFilters] = useState(emptyRecordFilters);
  const describe = (position: number) => describeRecordEvents(data.chart, recording, position);
  const visiblePositions = useFilteredPositions(recording, filters, describe);
  const { position, lastPosition, isLatest, seek } = useHistoryPosition(
    entries,
    at,
    onSelectVersion,
  );
  const entry = entries[position];
  const nextEntry = entries[position + 1];
  const actor = isLatest ? latest?.value : entry;
  const isNotFound = latest?.isRejected && !actor;
  const problem = latest?.problem !== undefined && (
    <p class={isNotFound ? 'muted' : 'problem'} role={isNotFound ? 'status' : 'alert'}>
      {latest.problem}
    </p>
  );
  if (!latest || !actor) {
    const contextFilter = { [ANY_CONTEXT_PATH]: id };
    return (
      <>
        <h1>{id}</h1>
        {isNotFound && (
          <ActorList
            data={data}
            title={formatActorListTitle(data.name, contextFilter)}
            filters={contextFilter}
            limit={CONSOLE_PAGE_SIZE}
          />
        )}
        {problem}
      </>
    );
  }
  const active = getActivePaths(actor.value);
  const entryTime = entry ? getEntryTime(entry) : 0;
  const timing = describeActorTiming(data.chart, actor, isLatest ? latest.at : entryTime);
  if (nextEntry) {
    const gapMs = getEntryTime(nextEntry) - entryTime;
    timing.rows.unshift(['time until next event', formatTimeSpan(gapMs)]);
  }
  const { layout } = data;
  return (
    <>
      <h1>
        {id} <span>{formatStateValue(actor.value)}</span> <StatusBadge status={actor.status} />
      </h1>
      {problem}
      {actor.error !== undefined && <p class="problem">{actor.error}</p>}
      {actor.waits !== undefined && <p class="waits">{actor.waits}</p>}
      <RelatedActors data={data} entries={entries} />
      {isLatest && <ActorActions id={id} address={address} actor={actor} onDone={refresh} />}
      {isLatest && actor.undelivered && (
        <UndeliveredEventList
          data={data}
          events={actor.undelivered}
          now={latest.at}
          onDone={refresh}
        />
      )}
      <div class="time">
        <TimeControls
          position={position}
          first={0}
          last={lastPosition}
          timeLabel={isLatest ? 'now' : recording.formatTimeAt(position)}
          onStep={(offset) => seek(position + offset)}
          onSeek={seek}
        >
          <button type="button" onClick={() => seek(lastPosition)}>
            Now <kbd>End</kbd>
          </button>
        </TimeControls>
      </div>
      <div class={`sides ${layout && entry ? '' : 'alone'}`}>
        {layout && (
          <StatechartViewer
            title={`Statechart of ${id}`}
            layout={layout}
            active={active}
            taken={entry?.transitions ?? []}
            earlierTransitions={entries
              .slice(0, position)
              .flatMap(({ transitions }) => transitions)}
            notes={timing.notes}
          />
        )}
        {entry && (
          <EventsView
            recording={recording}
            describe={describe}
            visiblePositions={visiblePositions}
            position={position}
            isPaused
            isContextExpanded
            filters={filters}
            onFiltersChange={setFilters}
            onSelect={seek}
          />
        )}
        <div class="about">
          <div>
            {entry && !isWhole && <p class="muted">Older events are no longer retained.</p>}
            {isLatest && actor.status === 'active' && (
              <SendEventForm
                address={address}
                events={filterHandledEvents(data.chart, active, data.events).map((type) =>
                  JSON.stringify(findLastEventOfType(recording, type) ?? { type }),
                )}
                onDone={refresh}
              />
            )}
            {!isLatest && (
              <p class="muted">You are viewing a past state. Press Now to send events.</p>
            )}
            {entry && (
              <CopyButton
                label="Copy events as a test"
                text={() => fetchServiceText(`${address}/history?as=test`)}
              />
            )}
          </div>
          <ActorDetailsPanel rows={timing.rows} actor={actor} hasHistory={entry !== undefined} />
        </div>
      </div>
    </>
  );
}

/** Finds the selected version in the history, and binds the keys that move through the history. */
function useHistoryPosition(
  entries: readonly HistoryEntry[],
  selectedVersion: string | undefined,
  onSelectVersion: (version?: string) => void,
) {
  const versions = entries.map(({ version }) => String(version));
  const lastPosition = versions.length - 1;
  const selectedPosition = versions.findIndex((version) => version === selectedVersion);
  const isLatest = selectedPosition === -1;
  const position = isLatest ? lastPosition : selectedPosition;
  const seek = (target: number) =>
    onSelectVersion(target >= lastPosition ? undefined : versions[Math.max(0, target)]);
  useKeyboardShortcuts({
    ArrowLeft: () => seek(position - 1),
    ArrowRight: () => seek(position + 1),
    End: () => seek(lastPosition),
    '/': () => document.querySelector<HTMLInputElement>('input[type=search]')?.focus(),
  });
  return { position, lastPosition, isLatest, seek };
}

interface ActorDetailsPanelProps {
  actor: ActorDetails;
  rows: readonly (readonly [what: string, when: string])[];
  hasHistory: boolean;
}

/**
 * Shows an actor's timers, invocations, child actors, and output. Also shows its context if there
 * is no history to show it in.
 */
function ActorDetailsPanel({ actor, rows, hasHistory }: ActorDetailsPanelProps) {
  return (
    <div>
      {!hasHistory && (
        <section>
          <h2>Context</h2>
          <JsonText value={actor.context} />
        </section>
      )}
      {rows.length > 0 && (
        <section>
          <h2>Timing</h2>
          <dl class="changes">
            {rows.map(([label, timeText]) => (
              <div key={`${label} ${timeText}`}>
                <dt>{label}</dt>
                <dd>{timeText}</dd>
              </div>
            ))}
          </dl>
        </section>
      )}
      {actor.children?.map(({ id, value, status, context }) => (
        <section key={id}>
          <h2>
            {id} {formatStateValue(value)} <StatusBadge status={status} />
          </h2>
          <JsonText value={context} />
        </section>
      ))}
      {actor.output !== undefined && (
        <section>
          <h2>Output</h2>
          <JsonText value={actor.output} />
        </section>
      )}
    </div>
  );
}
