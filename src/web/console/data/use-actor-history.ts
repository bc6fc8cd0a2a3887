import { useEffect, useMemo, useState } from 'preact/hooks';
import type { Chart } from '../../../node/statechart/chart.ts';
import { getRootSessionId, type SnapshotRecord } from '../../../node/inspector/inspection-event.ts';
import type {
  ActorDetails,
  ActorHistory,
  HistoryEntry,
} from '../../../actors/http/console-data.ts';
import { Recording } from '../../inspect/recording/recording.ts';
import { formatEventType } from '../../inspect/records/event-labels.ts';
import { formatLocalTime } from '../../shared/format.ts';
import { fetchServiceJson, type PollResult } from './api.ts';

/** The entries of an actor's history that have been loaded so far. */
export interface LoadedHistory extends ActorHistory {
  /** The same entries, at the same positions, in the form that the inspector's event list renders. */
  recording: Recording;
}

/**
 * Loads an actor's history. The result is updated in place as entries arrive.
 *
 * @param latest The most recent poll of the actor. New entries are fetched when its version
 *   increases.
 */
export function useActorHistory(
  address: string,
  latest: PollResult<ActorDetails> | undefined,
): LoadedHistory {
  const history = useMemo(() => createEmptyHistory(address), [address]);
  const [, setEntryCount] = useState(0); // Setting it triggers a render.
  const version = latest?.value?.version ?? 0;
  useEffect(() => {
    const sinceVersion = getLatestVersion(history);
    if (version <= sinceVersion) return;
    const appendEntries = ({ value }: PollResult<ActorHistory>) => {
      if (sinceVersion === 0) history.isWhole = value?.isWhole ?? true;
      for (const entry of value?.entries ?? []) {
        if (entry.version <= getLatestVersion(history)) continue;
        history.recording.add(toSnapshotRecord(address, entry));
        history.entries.push(entry);
      }
      setEntryCount(history.entries.length);
    };
    // Errors are ignored: the page works without history, and the actor poll reports connection
    // failures.
    fetchServiceJson<ActorHistory>(`${address}/history?since=${sinceVersion}`).then(
      appendEntries,
      () => {},
    );
  }, [history, latest]);
  return history;
}

function createEmptyHistory(address: string): LoadedHistory {
  const recording = new Recording({ formatTime: (timeMs) => formatLocalTime(new Date(timeMs)) });
  recording.trackRootActor(address);
  return { entries: [], isWhole: true, recording };
}

const getLatestVersion = ({ entries }: ActorHistory) => entries.at(-1)?.version ?? 0;

/** Returns the time of an entry, in milliseconds since the Unix epoch. */
export const getEntryTime = ({ changedAt }: HistoryEntry): number => Date.parse(changedAt ?? '');

/**
 * Returns the events in a record. A record can have several, such as `xstate.init` and the event
 * that created the actor.
 */
function getRecordEvents({ event }: SnapshotRecord): SnapshotRecord['event'][] {
  return (event['events'] as SnapshotRecord['event'][] | undefined) ?? [event];
}

/** Returns the most recent event of the given type, including its payload. */
export function findLastEventOfType(recording: Recording, type: string): unknown {
  const records = recording.records as SnapshotRecord[];
  return records.flatMap(getRecordEvents).findLast((event) => event.type === type);
}

/** Returns the display names of a record's events, separated by commas. */
export function describeRecordEvents(chart: Chart, recording: Recording, position: number): string {
  return getRecordEvents(recording.at(position) as SnapshotRecord)
    .map(({ type }) => formatEventType(type, chart))
    .join(', ');
}

/**
 * Converts a history entry to the snapshot record format that the inspector's components render.
 */
function toSnapshotRecord(node: string, entry: HistoryEntry): SnapshotRecord {
  const { events, transitions, emitted, ...details } = entry;
  const [event, ...otherEvents] = events;
  const type = events.map((entryEvent) => entryEvent.type).join(', ');
  return {
    type: '@xstate.snapshot',
    _version: '1',
    id: String(details.version),
    node,
    sessionId: getRootSessionId(node),
    rootId: getRootSessionId(node),
    createdAt: details.changedAt ?? '',
    at: getEntryTime(entry),
    event: otherEvents.length > 0 ? { type, events } : { ...event, type },
    snapshot: details as unknown as SnapshotRecord['snapshot'],
    transitions,
    emitted,
    sent: [],
    known: null,
  };
}
