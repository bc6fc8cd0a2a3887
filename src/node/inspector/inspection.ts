import type { AnyActorRef, InspectionEvent } from 'xstate';
import type { Message } from '../wire/message.ts';

/** The hooks that a node's host calls to report activity to an inspector. */
export interface Inspection {
  /** Receives every XState inspection event from the node's actors. */
  observe(event: InspectionEvent): void;
  /**
   * Called before the host handles an emitted event. Messages sent next are attributed to `actor`.
   */
  emitting?(actor: AnyActorRef): void;
  /** Called for every message that the node sends. */
  sent(message: Message): void;
  /**
   * Called after the host has handled a message that the root actor doesn't get, such as a reply or
   * a rejected message.
   */
  received?(message: Message): void;
  /** Called when the node stops. `failure` is the error message if the node failed. */
  stop(failure?: string): void;
}
