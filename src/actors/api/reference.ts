import type {
  ActorRef,
  ActorRefFrom,
  AnyActorRef,
  AnyStateMachine,
  EventObject,
  Snapshot,
} from 'xstate';
import { hasActorMembers } from '../../node/xstate/actor-internals.ts';
import { createNoopActorRef } from '../../node/xstate/internals.ts';

/**
 * A serializable reference to a durable actor. Without `sessionId`, it targets whichever actor
 * currently has the ID.
 */
export interface Reference {
  /** The ID of the actor's machine. */
  machine: string;
  id: string;
  /**
   * Targets one specific instance of the actor, or one of its child machines. `self` is serialized
   * with this field.
   */
  sessionId?: string;
}

/** The XState actor ref type for a machine type or for a union of accepted events. */
export type RefTo<T extends AnyStateMachine | EventObject> = T extends AnyStateMachine
  ? ActorRefFrom<T>
  : T extends EventObject
    ? ActorRef<Snapshot<unknown>, T>
    : never;

/**
 * Creates a reference to a durable actor of any machine, for use with `sendTo`. The value is the
 * plain data `{ machine, id }`, typed as an XState actor ref.
 *
 * @param machine The ID of the actor's machine.
 * @example
 * sendTo(({ context }) => actorRef<typeof warehouse>('warehouse', context.city), { type: 'reserve' })
 */
export function actorRef(machine: string, id: string): AnyActorRef;
export function actorRef<T extends AnyStateMachine | EventObject>(
  machine: string,
  id: string,
): RefTo<T>;
export function actorRef(machine: string, id: string): AnyActorRef {
  // In plain XState, such as in a unit test, events sent to it are discarded.
  return createNoopActorRef({ machine, id });
}

const isNonEmptyString = (value: unknown) => typeof value === 'string' && value !== '';

/**
 * Returns a `sendTo` target as a durable actor reference, or `undefined` if it is anything else,
 * such as an XState actor.
 */
export function parseActorReference(target: unknown): Reference | undefined {
  if (typeof target !== 'object' || target === null || hasActorMembers(target)) return undefined;
  const { machine, id, sessionId } = target as Partial<Reference>;
  if (!isNonEmptyString(machine) || !isNonEmptyString(id)) return undefined;
  if (sessionId !== undefined && !isNonEmptyString(sessionId)) return undefined;
  return { machine, id, ...(sessionId !== undefined && { sessionId }) } as Reference;
}

/** Returns the session ID of the root actor, given its own session ID or a child machine's. */
export const getRootActorSessionId = (sessionId: string): string =>
  sessionId.split(':', 1)[0] as string;
