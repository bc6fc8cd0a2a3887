import type { EndpointId } from 'maelstate';
import { countBeyond, type ReplicatedLog, type VersionVector } from '../crdts/replicated-log.ts';
import type { Incoming } from '../protocol/messages.ts';
import type { Peer, Routes } from '../routing/plan-routes.ts';

/*
 * Before a graceful stop, a node waits until its peers' own version vectors count its entries. A
 * link's `assumedVersion` would also count the entries in flight.
 *
 * Invariant: the target has every entry that a stopping peer has sent to this node. Such a peer
 * sends its entries with a sync request, and leaves when the response counts them. So each sync
 * request advances the target. Following every other write too would never finish under load.
 */

/** The state of a node that is stopping. */
export interface Handover {
  /** The entries that the peers must have. It is set from the start of the handover. */
  handoverTarget?: VersionVector;
  /** For each peer, how much of the target, and of a state that it is receiving, it last reported. */
  peerPositions?: Readonly<Record<EndpointId, string>>;
  /** The number of changes of `peerPositions`. */
  handoverSteps?: number;
  /** The members that the service has found stopped or silent, by asking NATS. */
  absentPeers?: readonly EndpointId[];
}

/** Returns the fields with which a handover starts. */
export const createHandover = ({ peers, latestLog }: Routes & { latestLog: ReplicatedLog }) => ({
  handoverTarget: latestLog.version(),
  // A peer may have restarted empty since its last vector.
  peers: peers.map((peer) => ({ ...peer, version: undefined })),
});

/**
 * Returns the changes that a peer's message makes to a handover.
 *
 * @param latestLog The log that has the message's entries.
 */
export function advanceHandover(
  { handoverTarget: target, peerPositions, handoverSteps = 0 }: Handover,
  { src, body: { ask, has, map } }: Incoming,
  latestLog: ReplicatedLog,
): Handover | undefined {
  if (!target) return undefined;
  const extension = ask ? { handoverTarget: latestLog.version() } : undefined;
  if (!has) return extension;
  const position = `${countBeyond(target) - countBeyond(target, has)} ${map?.staged?.count}`;
  if (position === peerPositions?.[src]) return extension;
  return {
    ...extension,
    peerPositions: { ...peerPositions, [src]: position },
    handoverSteps: handoverSteps + 1,
  };
}

/** Returns whether a peer has the target. A lost peer may have stopped, so it doesn't count. */
export const hasConfirmed = ({ status, version }: Peer, target: VersionVector): boolean =>
  version !== undefined && status !== 'lost' && countBeyond(target, version) === 0;

/**
 * Returns whether one peer, and every other peer that isn't absent, has confirmed. A lost link
 * excuses no peer. After an outage, two stopping nodes could find each other first, and both leave.
 */
export function hasHandedOver(context: Handover & Routes): boolean {
  const { handoverTarget, absentPeers = [], peers } = context;
  const isConfirmed = (peer: Peer) => hasConfirmed(peer, handoverTarget!);
  const isSettled = (peer: Peer) => isConfirmed(peer) || absentPeers.includes(peer.id);
  return peers.some(isConfirmed) && peers.every(isSettled);
}
