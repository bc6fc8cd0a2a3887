import type { AnyActorRef } from 'xstate';

// Only a node's host sends the requests that `rpc` emits, and it sees only its own actor system.
// These keys are global because the host and the node's bundle can have separate copies of this module.
const NODE_SYSTEM = Symbol.for('maelstate.nodeSystem');
const UNSENT_RPC_LISTENER = Symbol.for('maelstate.unsentRpcListener');
// oxlint-disable-next-line no-restricted-globals -- An actor in another system has no path to the host.
const shared = globalThis as { [UNSENT_RPC_LISTENER]?: () => void };

/** Records that a node's host runs the actor's system. */
export function markNodeSystem({ system }: AnyActorRef): void {
  Reflect.set(system, NODE_SYSTEM, true);
}

/** Returns whether an actor is the root actor of a node or one of its descendants. */
export function isNodeActor({ system }: AnyActorRef): boolean {
  return NODE_SYSTEM in Object(system);
}

/** Sets the function that warns the node whose code is running. Plain XState tests have none. */
export function setUnsentRpcListener(listener: () => void): void {
  shared[UNSENT_RPC_LISTENER] = listener;
}

export function reportUnsentRpc(): void {
  shared[UNSENT_RPC_LISTENER]?.();
}
