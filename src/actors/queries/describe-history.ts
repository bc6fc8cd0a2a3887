import type { AnyEventObject, AnyStateMachine } from 'xstate';
import type { Json } from '../../node/wire/json/json-value.ts';
import { decodeSentEvent } from '../state/delivery.ts';
import { toActorDetails } from './actor-view.ts';
import type { ActorHistory, HistoryEntry } from '../api/follow-actor.ts';
import { deserializeActorState } from '../state/persisted-actor.ts';
import {
  CHILD_ID_KEY,
  copyEvent,
  type ActorHistoryEvent,
  withVisibleType,
} from '../system/history-events.ts';
import { getBehaviorDigest } from '../history/behavior-digest.ts';
import type { HistoryRecord } from '../history/history-store.ts';
import { maskEmitted } from '../history/mask-emitted.ts';
import { maskNestedErrors, maskRecordedErrors } from '../masking/mask-errors.ts';
import { maskReason } from '../history/serialize-events.ts';
import { decodeTransitions, type RecordedTransitions } from '../history/recorded-transitions.ts';
import { toDisplayJson } from '../values/display.ts';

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
export const parseHistoryEvents = (machine: AnyStateMachine, record: HistoryRecord) =>
  parseEvents(machine, record).events;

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
 * @param records the records, oldest first
 * @param since only entries with a higher actor version are returned
 */
export function describeHistory(
  machine: AnyStateMachine,
  records: readonly HistoryRecord[],
  since = 0,
): ActorHistory {
  const entries = records.flatMap((record): HistoryEntry[] => {
    const { actor, emitted, from, sent } = record;
    if (actor.version <= since) return [];
    const { events, digest, taken = [] } = parseEvents(machine, record);
    return [
      {
        ...toActorDetails(machine, actor),
        events: toDisplayJson(events.map(formatEvent)) as unknown as HistoryEntry['events'],
        transitions: digest === getBehaviorDigest(machine) ? decodeTransitions(machine, taken) : [],
        ...(emitted !== undefined && { emitted: emitted as Json[] }),
        ...(from && { from: formatSender(from) }),
        ...(sent && { sent: sent.map(formatSentEvent) }),
      },
    ];
  });
  const [first] = records[0] ? parseHistoryEvents(machine, records[0]) : [];
  return { isWhole: first?.type === 'xstate.init', entries };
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
  return { ...copyEvent(maskReason(event)), ...(child !== undefined && { to: child }) };
}
