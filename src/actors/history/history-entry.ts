import type { AnyStateMachine } from 'xstate';
import type { Log } from '../../node/api/log.ts';
import { quote } from '../../node/wire/quote.ts';
import type { PersistedChange } from '../state/stored-state.ts';
import { pack, unpack } from '../values/serialization.ts';
import type { PersistedActor } from '../state/persisted-actor.ts';
import { getErrorMessage } from '../masking/describe-error.ts';
import { maskNestedErrors, mayHoldError } from '../masking/mask-errors.ts';
import { redactProperties, redactSerializedActor } from './redact.ts';

/** Serializes one change of an actor as a history record, in two parts, because joining them copies the state. */
export type HistoryEncoder = (actor: PersistedActor, change: PersistedChange) => [string, string];

/**
 * Returns a function that serializes a history entry as three tab-separated JSON strings: metadata, events, and state.
 *
 * @param redactedNames names of the fields to redact
 */
export function createHistoryEncoder(
  machine: AnyStateMachine,
  redactedNames: readonly string[] = [],
): HistoryEncoder {
  const redacts = redactedNames.length > 0;
  const redact = <T>(value: T) =>
    redactProperties(maskNestedErrors(value, redactedNames), redactedNames);
  return ({ version, beganAt, changedAt, text }, change) => {
    const { happened, maskedEmitted: emitted = change.emitted, from, sent } = change;
    const events = sent?.map(({ key, to, event }) => ({
      key,
      to,
      event: redacts || mayHoldError(event) ? pack(redact(unpack(event))) : event,
    }));
    const metadata = JSON.stringify({
      version,
      beganAt,
      changedAt,
      emitted: redacts ? redact(emitted) : emitted,
      from,
      sent: events,
    });
    const state = redacts ? redactSerializedActor(machine, text, redactedNames) : text;
    return [`${metadata}\t${happened}\t`, state];
  };
}

/** Runs a function that stores a history entry. A failure is only logged, because a commit can include other actors. */
export function recordOrWarn(id: string, version: number, log: Log, record: () => void): void {
  try {
    record();
  } catch (error) {
    const text = `Cannot record version ${version} of actor ${quote(id)} in the history: ${getErrorMessage(error)}`;
    log(text, 'warning');
  }
}
