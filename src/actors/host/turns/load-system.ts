import type { AnyMachineSnapshot, AnyStateMachine } from 'xstate';
import type { ActorCommand } from '../../requests/actor-requests.ts';
import { assertNoLostActions } from '../../migration/discards.ts';
import { migrateActor, prepareActorRetry } from '../../migration/migrate.ts';
import { decodePayload } from '../../values/serialization.ts';
import { ActorSystem } from '../../system/actor-system.ts';
import type { PersistedActor } from '../../state/persisted-actor.ts';
import type { ActorSystemHost } from '../../system/effects/side-effects.ts';
import { parseStatePath } from '../../state/states.ts';
import type { TimerContexts } from '../../system/effects/timer-scheduler.ts';
import type { HostEnvironment } from '../environment/host-environment.ts';
import { logRateLimited } from '../environment/rate-limited-log.ts';

/** Creates the system of a new actor. It counts as changed only if a `start` command creates it. */
export function createSystem(
  host: ActorSystemHost,
  { machine, now }: HostEnvironment,
  start: Extract<ActorCommand, { type: 'start' }> | undefined,
): ActorSystem {
  const system = start?.at
    ? ActorSystem.createInState(host, now(), parseState(machine, start.at))
    : ActorSystem.create(
        host,
        { at: now(), input: start && decodePayload(start) },
        start?.hasJournal,
      );
  system.hasChanged = start !== undefined;
  return system;
}

function parseState(machine: AnyStateMachine, packed: string) {
  const { value, context = {} } = decodePayload({ packed }) as AnyMachineSnapshot;
  // The key of a top-level state can contain a dot, so it must not be parsed as a path.
  const isKey = typeof value === 'string' && Object.hasOwn(machine.states, value);
  return { value: isKey ? value : parseStatePath(machine, value), context };
}

/**
 * Restores the system of a stored actor, and migrates it if necessary.
 *
 * @throws MigrationBlockedError if the actor cannot run on this machine version
 */
export function restoreSystem(
  host: ActorSystemHost,
  { name, machine, module, state, now, logActor }: HostEnvironment,
  stored: PersistedActor,
  isRetried: boolean,
  timerContexts?: TimerContexts,
): ActorSystem {
  const onDiscard = (description: string) =>
    logRateLimited({ logActor, now }, host.id, `Discarding ${description}`, 'warning');
  const target = { name, machine, module, charts: state().charts, onDiscard };
  const next = isRetried ? prepareActorRetry(stored, target) : migrateActor(stored, target);
  const isUnchanged = next.persistedActor === stored;
  const system = ActorSystem.restore(host, next.persistedActor, isUnchanged ? timerContexts : []);
  if (next.entering) system.enter(now(), next.entering);
  // A retry resumes from the record before the failure, if there is one.
  const resumed = isRetried ? (stored.before ?? stored) : stored;
  assertNoLostActions(machine, resumed, system.lostTaskIds);
  if (isUnchanged) return system;
  system.hasChanged = true;
  // Record only this event in the history, even if a state was reentered.
  const type = isRetried ? 'maelstate.retry' : 'maelstate.migrate';
  system.historyEvents.splice(0, Infinity, { type });
  return system;
}
