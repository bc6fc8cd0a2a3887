import { maskEmitted } from '../../history/mask-emitted.ts';
import { maskRecordedErrors } from '../../masking/mask-errors.ts';
import { encodeTransitions } from '../../history/recorded-transitions.ts';
import { serializeHistoryEvents } from '../../history/serialize-events.ts';
import { recordFormat } from '../../migration/steps/step-table.ts';
import { describeInlineCode } from '../../migration/snapshot/inline-code.ts';
import type { ActorSystem } from '../../system/actor-system.ts';
import { hasRunningWork, type PersistedActor } from '../../state/persisted-actor.ts';
import { keepsRestarts } from '../crash-loops/restart-records.ts';
import type { HostEnvironment } from '../environment/host-environment.ts';
import { copyData } from '../../values/copies/copy-data.ts';
import { getNextVersion, type PersistedChange } from '../../state/stored-state.ts';
import { toDisplayJson } from '../../values/display.ts';

const DAY_MS = 24 * 3600 * 1000;

/**
 * Builds the write for an actor that changed, and drains the system's pending history and emitted
 * events.
 *
 * @param before The currently stored record, or `undefined` for a new actor.
 */
export function buildPersistedChange(
  id: string,
  system: ActorSystem,
  before: PersistedActor | undefined,
  { machine, module, retentionMs = DAY_MS, now, state }: HostEnvironment,
): PersistedChange & { actor: PersistedActor } {
  const timestamp = system.stepTime ?? now();
  const baseVersion = Math.max(timestamp, state().lastGone ?? 0);
  const version = getNextVersion(before?.version ?? baseVersion, now());
  const beganAt = before ? before.beganAt : baseVersion;
  const chart = state().charts?.current;
  const actor: PersistedActor = {
    version,
    beganAt,
    changedAt: timestamp,
    chart,
    ...system.serialize(chart !== undefined),
  };
  recordFormat(actor, before, module);
  const inline = describeInlineCode(machine, system.configPaths);
  if (inline.length > 0) actor.inline = inline;
  if (before?.restarts && keepsRestarts(before, actor, timestamp)) actor.restarts = before.restarts;
  const redactedNames = module?.redact;
  actor.text = maskRecordedErrors(actor.text, redactedNames);
  if (actor.status === 'error') actor.before = before?.before ?? before;
  // To a test's final audit, a deleted actor would look lost.
  else if (actor.status !== 'active' && !system.hasJournal)
    actor.goesAt = before?.goesAt ?? timestamp + retentionMs;
  const [happened, emitted] = [system.historyEvents.splice(0), system.output.emitted.splice(0)];
  const taken = encodeTransitions(system.output.transitions.splice(0));
  const shown = emitted.length > 0 ? toDisplayJson(emitted) : undefined;
  const maskedEmitted = shown && maskEmitted(emitted, shown, happened, redactedNames);
  return {
    id,
    actor,
    ...(happened.length > 0 && {
      happened: maskRecordedErrors(
        serializeHistoryEvents(machine, happened, taken, redactedNames),
        redactedNames,
      ),
    }),
    emitted: copyData(shown),
    ...(maskedEmitted && { maskedEmitted }),
  };
}

/**
 * Returns the time at which a finished actor is deleted, unless one of its actions is unfinished.
 * Failed actors are never deleted automatically, even though store version 1 recorded a time for them.
 */
export const getDeletionTime = (actor: PersistedActor): number | undefined =>
  actor.status === 'error' || hasRunningWork(actor) ? undefined : actor.goesAt;
