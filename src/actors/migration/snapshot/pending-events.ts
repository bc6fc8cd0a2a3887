import type { AnyStateMachine } from 'xstate';
import { isWildcard, isXStateEvent } from '../../../node/statechart/events.ts';
import type { Renamed } from '../../api/machine-module.ts';
import { type Reference, getRootActorSessionId } from '../../api/reference.ts';
import { parseDurableTarget } from '../../system/effects/durable-target.ts';
import type { Timer } from '../../state/persisted-actor.ts';
import {
  createIdentityChange,
  getChildChange,
  type MachineChange,
  MigrationMismatchError,
} from '../versions/machine-change.ts';
import { UNCONFIRMED } from '../versions/reused-names.ts';
import { getMachineOutline } from '../outline/machine-outline.ts';
import { handlesEvent } from '../outline/names.ts';

/*
 * A pending event was created by one version of a machine and is processed by another: a delayed `raise`, a delayed
 * `sendTo`, or a queued delivery. In `renamed`, the event type `credit` is called `events.credit`.
 */

/**
 * Returns the type that a pending event has in the next version of the machine that receives it.
 *
 * @returns `null` if `renamed` discards the event, or a `MigrationMismatchError` if the next version would no longer handle it
 */
function migrateEventType(
  type: string,
  change: MachineChange,
): string | null | MigrationMismatchError {
  const { old, next, oldPrefix, nextPrefix, renames } = change;
  const name = `${oldPrefix}events.${type}`;
  const isMapped = renames.mentions(name);
  // A catch-all transition would hide the loss of a specific transition.
  const hadOwnTransition = handlesEvent(old, type, { ignoreCatchAll: true });
  const isHandled = handlesEvent(next, type, { ignoreCatchAll: hadOwnTransition });
  if (isHandled && !isMapped) return type;

  const newName = renames.follow(name);
  if (newName === null) return null;
  const prefix = `${nextPrefix}events.`;
  const newType = newName.startsWith(prefix) ? newName.slice(prefix.length) : type;
  const requirement = `handles the pending event "${type}"`;
  if (newName.endsWith(UNCONFIRMED)) return new MigrationMismatchError(name, requirement);
  if ((isMapped || newType !== type) && handlesEvent(next, newType)) return newType;

  // If a stored outline doesn't list its events, assume that the event mattered.
  const wasHandled = old.events === undefined || handlesEvent(old, type);
  if ((isHandled && newType === type) || !wasHandled) return type;
  const added = (next.events ?? []).filter((eventType) => !old.events?.includes(eventType));
  const candidates = added
    .filter((eventType) => !isWildcard(eventType))
    .map((eventType) => prefix + eventType);
  return new MigrationMismatchError(name, requirement, old.events && candidates);
}

/** Returns the changes of all child machines in `setup({ actors })`, at any depth. */
function getChildChanges(change: MachineChange): MachineChange[] {
  return Object.keys(change.old.actors ?? {}).flatMap((src) => {
    const child = getChildChange(src, change);
    return child ? [child, ...getChildChanges(child)] : [];
  });
}

const isChildReference = ({ sessionId }: { sessionId?: string | undefined }) =>
  sessionId !== undefined && getRootActorSessionId(sessionId) !== sessionId;

/**
 * Like `migrateEventType`, for an event addressed to another durable actor of the same machine.
 *
 * A reference to a child doesn't say which machine the child runs, so every child machine that handled the event is
 * considered, and the event is only mapped if they all agree.
 */
export function migrateSentEventType(
  type: string,
  to: Reference,
  change: MachineChange,
): string | null | MigrationMismatchError {
  if (!isChildReference(to)) return migrateEventType(type, change);
  const results = getChildChanges(change)
    .filter(({ old }) => handlesEvent(old, type))
    .map((child) => migrateEventType(type, child));
  const [first = type] = results;
  const mismatch = results.find((result) => result instanceof MigrationMismatchError);
  return mismatch ?? (results.every((result) => result === first) ? first : type);
}

/**
 * Applies `renamed` to the events of delayed `raise` and `sendTo` actions.
 *
 * @param root the `sessionId` of the root actor
 * @param changes the change of each running machine, by `sessionId`
 * @returns the new timers, and the first event that the next version would no longer handle
 */
export function migrateDelayedEvents(
  before: readonly Timer[],
  root: string,
  machineName: string,
  changes: ReadonlyMap<string, MachineChange>,
): { timers: Timer[]; unhandled: MigrationMismatchError | undefined } {
  const getNewType = (type: string, target: string) => {
    const durableRoute = parseDurableTarget(target);
    const change = changes.get(durableRoute ? root : target);
    if (!change || isXStateEvent(type)) return type;
    if (!durableRoute) return migrateEventType(type, change);
    const { to } = durableRoute;
    return to.machine === machineName ? migrateSentEventType(type, to, change) : type;
  };
  let unhandled: MigrationMismatchError | undefined;
  const timers = before.flatMap((timer) => {
    const { id, source = root, target = source, event = { type: id } } = timer;
    const type = getNewType(event.type, target);
    if (type === null) return [];
    if (type instanceof MigrationMismatchError) unhandled ??= type;
    else if (type !== event.type) return { ...timer, event: { ...event, type } };
    return timer;
  });
  return { timers, unhandled };
}

/**
 * Applies `renamed` to an event that another durable actor sent. A delivery doesn't say which version of the receiver
 * it was written for, so only types that the receiver no longer handles are mapped.
 *
 * @returns the current event type, or `null` if `renamed` discards the event
 */
export function renameDeliveredEvent(
  type: string,
  to: { sessionId?: string | undefined },
  machine: AnyStateMachine,
  renamed: Renamed | undefined,
): string | null {
  if (renamed === undefined) return type;
  const root = createIdentityChange(getMachineOutline(machine));
  const receivers = isChildReference(to) ? getChildChanges(root) : [root];
  if (receivers.some(({ next }) => handlesEvent(next, type, { ignoreCatchAll: true }))) return type;
  const renames = root.renames.with(renamed);
  for (const { nextPrefix, next: outline } of receivers) {
    const prefix = `${nextPrefix}events.`;
    const newName = renames.follow(prefix + type);
    if (newName === null) return null;
    const newType = newName.slice(prefix.length);
    if (newName.startsWith(prefix) && newType !== type && handlesEvent(outline, newType)) {
      return newType;
    }
  }
  return type;
}

/** Returns the event types of an actor's delayed `raise` and `sendTo` actions. */
export function getDelayedEventTypes({ timers }: { timers: readonly Timer[] }): string[] {
  return timers.map(({ id, event }) => event?.type ?? id).filter((type) => !isXStateEvent(type));
}
