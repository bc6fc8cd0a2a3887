import { getErrorMessage } from '../masking/describe-error.ts';
import { getPastState, restoreHistoryValue } from '../state/persisted-actor.ts';
import { getActorScope, getCurrentSnapshot } from '../../node/xstate/actor-internals.ts';
import {
  getChildActors,
  type SystemActor,
  type PersistedActorSnapshot,
} from '../state/system-actor.ts';

/**
 * Thrown when an actor cannot run on the current machine version. The actor's status becomes
 * `waiting`.
 */
export class MigrationBlockedError extends Error {}

/** Returns an actor and all of its descendants by `sessionId`, parents first. */
export function flattenActorTree(
  actor: SystemActor,
  actors = new Map<string, SystemActor>(),
): Map<string, SystemActor> {
  actors.set(actor.sessionId, actor);
  for (const child of getChildActors(actor).values()) if (child) flattenActorTree(child, actors);
  return actors;
}

/**
 * Puts the persisted contexts and inputs, with their actor refs, and the history values into a
 * restored actor and its descendants.
 *
 * @throws MigrationBlockedError if the machine cannot restore an active child
 */
export function restoreActorRefs(
  actor: SystemActor | undefined,
  persistedSnapshot: PersistedActorSnapshot,
  name = '',
  isParentRunning = true,
): void {
  const { status, value, context, input, historyValue, children } = persistedSnapshot;
  const snapshot = actor ? getCurrentSnapshot(actor) : { status: 'error' };
  const isRunning = isParentRunning && status === 'active';
  if (isRunning && snapshot.status === 'error') {
    const reason = actor ? `: ${getErrorMessage(snapshot.error)}` : '';
    throw new MigrationBlockedError(
      `Waiting for a machine version that can resume actor "${name}"${reason}`,
    );
  }
  if (!isRunning && snapshot.machine)
    Object.assign(snapshot, getPastState(snapshot.machine, value));
  if ('context' in snapshot) snapshot.context = context;
  if ('input' in snapshot) snapshot.input = input;
  if (historyValue && snapshot.machine)
    snapshot.historyValue = restoreHistoryValue(snapshot.machine, historyValue);
  for (const [id, { src, snapshot: child }] of Object.entries(children ?? {})) {
    restoreActorRefs(snapshot.children?.[id], child, typeof src === 'string' ? src : id, isRunning);
  }
}

/**
 * Gives a restored actor and its descendants the `children` that they had. XState starts only listed
 * children, so it restores all of them under their stored keys first.
 */
export function relistChildren(actor: SystemActor, { children }: PersistedActorSnapshot): void {
  const snapshot = getCurrentSnapshot(actor);
  if (!children || !snapshot.children) return;
  const listed: [string, SystemActor][] = [];
  for (const [key, { listedAs = key, snapshot: persistedChild }] of Object.entries(children)) {
    const child: SystemActor | undefined = snapshot.children[key];
    if (!child) continue;
    relistChildren(child, persistedChild);
    // XState restores an ended child as not yet started, so nothing would ever discard it.
    if (persistedChild.status !== 'active') getActorScope(actor).stopChild(child);
    if (listedAs !== null) listed.push([listedAs, child]);
  }
  snapshot.children = Object.fromEntries(listed);
}
