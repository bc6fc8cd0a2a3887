import type { AnyStateMachine } from 'xstate';
import type { ActorSource } from '../host/environment/host-environment.ts';
import { noDeliveries } from '../store/deliveries.ts';
import type { HostedActorsState } from '../state/stored-state.ts';
import { deserializeActorState } from '../state/persisted-actor.ts';
import { getRootActorSessionId } from '../api/reference.ts';
import type { OutboxSelector } from './undelivered.ts';

/*
 * An orphan is an undelivered event whose sender was deleted. It stays in the outbox under the
 * sender's ID, which may now belong to another user.
 */

type Outbox = HostedActorsState & { hasOrphans?: true };

/** Returns a state in which this ID has only the undelivered events of its current actor. */
export function omitOrphans(
  machine: AnyStateMachine,
  state: HostedActorsState,
  id: string,
): Outbox {
  const deliveries = state.sent.get(id);
  if (!deliveries) return state;
  const actor = state.actors.get(id);
  const sessionId = actor && deserializeActorState(machine, actor.text).snapshot.sessionId;
  const own = deliveries.filter(({ from }) => getRootActorSessionId(from) === sessionId);
  if (own.length === deliveries.length) return state;
  return { ...state, sent: noDeliveries.sent.set(id, own), hasOrphans: true };
}

/** Performs a linearizable read of the outbox that a request may select from. */
export function readOutbox(
  machine: AnyStateMachine,
  store: { latest(): Promise<HostedActorsState>; source?: ActorSource },
  { id, omitsOrphans }: OutboxSelector,
): Promise<Outbox> {
  if (id === undefined || !omitsOrphans) return store.latest();
  const read = async () => omitOrphans(machine, await store.latest(), id);
  return store.source?.hold([id], read) ?? read();
}
