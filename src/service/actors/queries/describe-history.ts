import { type AnyEventObject, type AnyStateMachine, initialTransition } from 'xstate';
import { toTakenTransition } from '../../../node/statechart/taken-transition.ts';
import type { Json } from '../../../node/wire/json/json-value.ts';
import { decodeSentEvent } from '../state/delivery.ts';
import { toActorDetails, toDisplayJson } from './actor-view.ts';
import type { ActorHistory, HistoryEntry } from '../api/follow-actor.ts';
import { deserializeActorState } from '../state/persisted-actor.ts';
import {
  CHILD_ID_KEY,
  copyEvent,
  type ActorHistoryEvent,
  TIMER_FIRED,
  withVisibleType,
} from '../system/history-events.ts';
import { runAtTime } from '../system/deterministic.ts';
import { replayTransitions } from '../history/replay-transitions.ts';
import type { PersistedActorSnapshot } from '../state/system-actor.ts';
import { getBehaviorDigest } from '../history/behavior-digest.ts';
import type { HistoryRecord } from '../history/history-store.ts';
import { maskEmitted } from '../history/mask-emitted.ts';
import { maskNestedErrors, maskRecordedErrors } from '../masking/mask-errors.ts';
import { maskReason } from '../history/serialize-events.ts';
import { decodeTransitions, type RecordedTransitions } from '../history/recorded-transitions.ts';

/** The contents of `HistoryRecord.events`. */
interface StoredEvents {
  events: ActorHistoryEvent[];
  /**
   * The behavior digest of the machine that processed the events. A stored entry can omit it.
   */
  digest?: string;
  /** The transitions that the root took. A stored entry can omit them, and a reader can ignore them. */
  taken?: RecordedTransitions;
}

const parseEvents = (machine: AnyStateMachine, { events }: HistoryRecord) =>
  deserializeActorState(machine, events) as unknown as StoredEvents;

/** Returns the events of a history record. */
export function parseHistoryEvents(
  machine: AnyStateMachine,
  record: HistoryRecord,
): ActorHistoryEvent[] {
  return parseEvents(machine, record).events;
}

/** Masks the errors that a record's step received. Stored errors can contain URL credentials. */
export function maskHistoryRecord(machine: AnyStateMachine, record: HistoryRecord): HistoryRecord {
  const events = maskRecordedErrors(record.events);
  if (events === record.events) return record;
  const { emitted } = record;
  const masked =
    emitted &&
    maskEmitted(emitted as AnyEventObject[], emitted, parseHistoryEvents(machine, record));
  return { ...record, events, emitted: masked ?? emitted };
}

/**
 * Converts stored history records to the history that clients receive.
 *
 * @param records the records, oldest first. A record beyond `limit` only supplies the state before
 *   the first returned entry.
 * @param limit the maximum number of entries
 * @param since only entries with a higher actor version are returned
 */
export function describeHistory(
  machine: AnyStateMachine,
  records: readonly HistoryRecord[],
  limit: number,
  since = 0,
): ActorHistory {
  const excessCount = Math.max(0, records.length - limit);
  // XState caches transitions by event type for as long as a machine exists, and senders choose the
  // types that a wildcard matches.
  let disposableMachine: AnyStateMachine | undefined;
  const entries = records.flatMap((record, index): HistoryEntry[] => {
    const { actor, emitted, from, sent } = record;
    if (index < excessCount || actor.version <= since) return [];
    const { events, digest, taken } = parseEvents(machine, record);
    const isSameMachine = digest === undefined || digest === getBehaviorDigest(machine);
    const getTransitions = () => {
      if (taken) return decodeTransitions(machine, taken);
      const before = records[index - 1]?.actor.text;
      disposableMachine ??= machine.provide({});
      return findTransitions(disposableMachine, before, events, actor.changedAt);
    };
    return [
      {
        ...toActorDetails(machine, actor),
        events: toDisplayJson(events.map(formatEvent)) as unknown as HistoryEntry['events'],
        transitions: isSameMachine ? getTransitions() : [],
        ...(emitted !== undefined && { emitted: emitted as Json[] }),
        ...(from && { from: formatSender(from) }),
        ...(sent && { sent: sent.map(formatSentEvent) }),
      },
    ];
  });
  const first = records[excessCount];
  return {
    isWhole: first !== undefined && isInitEvent(parseHistoryEvents(machine, first)[0]),
    entries,
  };
}

const formatSender = ({ key: delivery, ...from }: NonNullable<HistoryRecord['from']>) => ({
  ...from,
  delivery,
});

const formatSentEvent = ({ key: delivery, to, event }: NonNullable<HistoryRecord['sent']>[0]) => {
  const masked = maskNestedErrors(decodeSentEvent({ event }), []);
  return { delivery, to, event: toDisplayJson(withVisibleType(masked)) };
};

function formatEvent(event: ActorHistoryEvent) {
  const child = event[CHILD_ID_KEY];
  return {
    ...copyEvent(maskReason(event)),
    ...(child !== undefined && { to: child }),
  };
}

/** Event types that only appear in the history. Replaying one would wrongly trigger a `*` transition. */
const markers = new Set([TIMER_FIRED, 'maelstate.migrate', 'maelstate.retry']);

const isInitEvent = (event?: AnyEventObject) => event?.type === 'xstate.init';

/**
 * Replays the events of an entry that has no recorded transitions. Returns an empty list if the
 * previous state is unknown or the replay fails.
 */
function findTransitions(
  machine: AnyStateMachine,
  before: string | undefined,
  events: readonly AnyEventObject[],
  time = 0,
): HistoryEntry['transitions'] {
  const [first, ...laterEvents] = events;
  const isNew = isInitEvent(first);
  if (before === undefined && !isNew) return [];
  try {
    return runAtTime(time, () => {
      const [initial] = isNew ? initialTransition(machine, first?.['input']) : [];
      const snapshot = initial
        ? machine.getPersistedSnapshot(initial)
        : deserializeActorState(machine, before as string).snapshot;
      const rootEvents = (isNew ? laterEvents : events).filter(
        (event) => event[CHILD_ID_KEY] === undefined && !markers.has(event.type),
      );
      return replayTransitions(machine, snapshot as PersistedActorSnapshot, rootEvents).map(
        toTakenTransition,
      );
    });
  } catch {
    return [];
  }
}
