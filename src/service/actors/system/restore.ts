import { getErrorMessage } from './side-effects.ts';
import { getChildActors, type SystemActor, type PersistedActorSnapshot } from './system-actor.ts';

/**
 * Thrown when an actor cannot run on the current machine version. The actor's status becomes
 * `waiting`.
 */
export class MigrationBlockedError extends Error {}

/** Returns an actor and all of its descendants as `[sessionId, actor]` pairs. */
export function flattenActorTree(actor: SystemActor): [string, SystemActor][] {
  const actors: [string, SystemActor][] = [[actor.sessionId, actor]];
  for (const child of getChildActors(actor).values())
    if (child) actors.push(...flattenActorTree(child));
  return actors;
}

/**
 * Puts the persisted contexts and inputs, with their actor refs, into a restored actor and its
 * descendants.
 *
 * @throws MigrationBlockedError if the machine cannot restore an active child
 */
export function restoreActorRefs(
  actor: SystemActor | undefined,
  persistedSnapshot: PersistedActorSnapshot,
  name = '',
): void {
  const { status, context, input, children } = persistedSnapshot;
  const snapshot = actor?.getSnapshot() ?? { status: 'error' };
  if (status === 'active' && snapshot.status === 'error') {
    const reason = actor ? `: ${getErrorMessage(snapshot.error)}` : '';
    throw new MigrationBlockedError(
      `Waiting for a machine version that can resume actor "${name}"${reason}`,
    );
  }
  if ('context' in snapshot) snapshot.context = context;
  if ('input' in snapshot) snapshot.input = input;
  for (const [id, { src, snapshot: child }] of Object.entries(children ?? {})) {
    restoreActorRefs(snapshot.children?.[id], child, typeof src === 'string' ? src : id);
  }
}
