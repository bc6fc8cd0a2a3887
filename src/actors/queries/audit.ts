import { isDeepStrictEqual } from 'node:util';
import { formatTrigger } from '../../node/statechart/chart.ts';
import type { AnyStateMachine } from 'xstate';
import { RpcError } from '../../node/api/rpc-error.ts';
import { ActorSystem } from '../system/actor-system.ts';
import {
  deserializeActorState,
  type SystemInput,
  type PersistedActor,
} from '../state/persisted-actor.ts';
import { createInertHost } from '../system/effects/side-effects.ts';
import { listStatePaths } from '../../node/statechart/state-value.ts';
import { getStateNodesById } from '../../node/xstate/internals.ts';
import { toActorView } from './actor-view.ts';
import { toDisplayJson } from '../values/display.ts';

/**
 * Replays an actor's journal. Returns the journal, the stored and replayed states (which should be
 * equal), how overdue its timers are, and its coverage of states and timers (`reached` out of
 * `places`). If a second replay differs from the first, it is returned as `replayedAgain`.
 *
 * @throws RpcError if the actor was created without a journal.
 */
export function auditActor(
  machine: AnyStateMachine,
  id: string,
  actor: PersistedActor,
  now: number,
): object {
  const { journal, timers, snapshot } = deserializeActorState(machine, actor.text);
  if (!journal) {
    const text = `Cannot audit actor "${id}" because it has no journal. Start the actor with hasJournal: true.`;
    throw new RpcError('precondition-failed', text);
  }
  const [first, ...laterEntries] = journal as [SystemInput, ...SystemInput[]];
  const reached = new Set<string>();
  const replay = () => {
    const system = ActorSystem.create(createInertHost(id, machine), first, true);
    const recordActiveStates = () =>
      listStatePaths(system.snapshot.value).forEach((name) => reached.add(name));
    recordActiveStates();
    for (const entry of laterEntries) {
      system.replay(entry);
      recordActiveStates();
      for (const timer of entry.due ?? []) reached.add(timer.id);
    }
    return toActorView(machine, system.snapshot);
  };
  const [replayed, replayedAgain] = [replay(), replay()];
  const places = listCoverageTargets(machine);
  return {
    journal: toDisplayJson(journal),
    view: toActorView(machine, snapshot),
    replayed,
    ...(!isDeepStrictEqual(replayed, replayedAgain) && { replayedAgain }),
    overdueMs: Math.max(0, ...timers.map(({ at }) => now - at)),
    places: [...places.values()],
    reached: [...places].filter(([name]) => reached.has(name)).map(([, place]) => place),
  };
}

/**
 * Returns display names for a machine's states and timers, excluding history states and states with
 * eventless transitions.
 */
function listCoverageTargets(machine: AnyStateMachine): Map<string, string> {
  const places = new Map<string, string>();
  for (const { path, type, always, after } of getStateNodesById(machine).values()) {
    const name = path.join('.');
    if (name === '' || type === 'history') continue;
    if (!always?.length) places.set(name, name);
    for (const { eventType, delay } of after) {
      const trigger = formatTrigger(
        typeof delay === 'number' ? `after ${delay} ms` : `after ${delay}`,
      );
      places.set(eventType, `${trigger} in ${name}`);
    }
  }
  return places;
}
