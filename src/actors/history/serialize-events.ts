import type { AnyStateMachine } from 'xstate';
import { MAX_BATCH_LENGTH } from '../state/change-size.ts';
import { type ActorHistoryEvent, CHILD_ID_KEY, DELAYED_KEY } from '../system/history-events.ts';
import { deserializeActorState, serializeActorState } from '../state/persisted-actor.ts';
import { getBuiltInTag, isObject } from '../values/properties.ts';
import { getBehaviorDigest } from './behavior-digest.ts';
import type { RecordedTransitions } from './recorded-transitions.ts';
import { copyMembers } from '../masking/copy-members.ts';
import { maskUrls } from '../masking/mask-text.ts';
import { UNDELIVERED } from '../api/undelivered-event.ts';
import { redactProperties } from './redact.ts';

/**
 * Replaces each class instance that is one value in JSON, such as a decimal, with that value. Other
 * instances stay out of the history, because an HTTP client's response holds credentials.
 */
function replaceScalarInstances<T>(value: T): T {
  const copies = new Map<unknown, unknown>();
  const replace = (part: unknown): unknown => {
    const copy = copyMembers(part, copies, replace);
    if (copy !== part || !isObject(part) || ['Date', 'URL'].includes(getBuiltInTag(part)))
      return copy;
    const json = (part as { toJSON?(): unknown }).toJSON?.() ?? part;
    return isObject(json) ? part : json;
  };
  return replace(value) as T;
}

/** Masks the URLs in the reason for which a receiver rejected an event. */
export const maskReason = (event: ActorHistoryEvent): ActorHistoryEvent =>
  event.type === UNDELIVERED && typeof event['reason'] === 'string'
    ? { ...event, reason: maskUrls(event['reason']) }
    : event;

/** Serializes events for the history, with the listed properties redacted. */
export function serializeHistoryEvents(
  machine: AnyStateMachine,
  pastEvents: ActorHistoryEvent[],
  taken: RecordedTransitions,
  redactedNames: readonly string[] = [],
): string {
  const digest = getBehaviorDigest(machine);
  const store = (events: ActorHistoryEvent[], onLoss?: () => void) => {
    const shown = redactedNames.length > 0 ? redactProperties(events, redactedNames) : events;
    const entry = { events: shown, digest, taken };
    return serializeActorState(machine, entry, 'an event', false, onLoss);
  };
  const serialize = (events: ActorHistoryEvent[]) => {
    let isLossy = false;
    const text = store(events.map(maskReason), () => (isLossy = true));
    if (!isLossy || redactedNames.length === 0) return text;
    // Redaction skips class instances. Serialization turned the instances inside errors into plain
    // objects, so redact again.
    return store(Object(deserializeActorState(machine, text)).events);
  };
  try {
    return serialize(pastEvents);
  } catch {
    // An event can't be serialized exactly.
  }
  try {
    const text = serialize(replaceScalarInstances(pastEvents));
    // A large result must not make its step too large to store.
    if (text.length <= MAX_BATCH_LENGTH) return text;
  } catch {
    // The events are recorded without payloads.
  }
  const events = pastEvents.map(({ type, [CHILD_ID_KEY]: child, [DELAYED_KEY]: isDelayed }) => {
    return { type, [CHILD_ID_KEY]: child, [DELAYED_KEY]: isDelayed };
  });
  return JSON.stringify({ events, digest, taken });
}
