import type { AnyActorRef } from 'xstate';
import { hasActorMembers } from '../../node/xstate/actor-internals.ts';
import { isError, isPlainObject } from './properties.ts';

/** Returns whether a value is an XState actor, including a placeholder for a stopped actor. */
export function isActor<Actor extends AnyActorRef>(value: unknown): value is Actor {
  if (typeof value !== 'object' || value === null) return false;
  // A decoded error inherits the methods of its class, which could include `send`.
  return hasActorMembers(value) && !isPlainObject(value) && !isError(value);
}
