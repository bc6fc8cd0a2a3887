import { setTimeout as delay } from 'node:timers/promises';
import type { EndpointId } from '../../node/wire/message.ts';
import { raceTasks } from '../common/any-signal.ts';
import { listReports } from '../nats/node-report.ts';
import { REPORT_TIMEOUT_MS } from '../nats/peer-reports.ts';
import { RECONNECT_WAIT_MS } from './connection-machine.ts';
import type { GossipNode } from './gossip-node.ts';
import { LOOKUP_INTERVAL_MS, lookUpMembers, type Lookups, routeAround } from './member-lookups.ts';

/**
 * How long a handover can fail to advance. With the 5 seconds for clients, a stop without a peer then
 * fits into the 10 seconds that Docker allows. If NATS hangs, a reconnect starts this wait once more.
 */
const HANDOVER_TIMEOUT_MS = 3000;

/** The upload of a large entry counts as an advance in steps of this size. A batch is smaller. */
const UPLOAD_STEP_BYTES = 2 * 1024 * 1024;

/** Returns a value that changes when a peer receives more of the log, or NATS more of a large entry. */
const measureHandover = ({ progress, wire }: GossipNode) =>
  `${progress.current.handoverSteps ?? 0} ${Math.floor(wire.session.unconfirmedBytes / UPLOAD_STEP_BYTES)}`;

/** Returns whether the connection is open, but NATS doesn't respond to a ping within a round. */
async function isClogged({ wire }: GossipNode): Promise<boolean> {
  if (!wire.isOpen) return false;
  const response = wire.connection.flush().catch(() => {});
  return (await Promise.race([response, delay(LOOKUP_INTERVAL_MS, true, { ref: false })])) === true;
}

/**
 * Waits for a stopping node's peers to have its log, as long as that advances or a peer may return.
 * Returns whether a peer has confirmed that it has the log.
 */
export async function handOver(node: GossipNode, signal: AbortSignal): Promise<boolean> {
  const { wire, membership, hasDisk, progress, stream, isSettled } = node;
  /** The peers that have reported since the handover started, and that weren't stopping too. */
  let stayingPeers: EndpointId[] | undefined;
  let [mark, stalledMs, hasReconnected] = ['', 0, false];
  const isStored = () => hasDisk || stream?.missingCount === 0;

  function needsPeerThatMayReturn({ peers }: Lookups): boolean {
    if (isStored()) return false;
    if (!isSettled() || !stayingPeers) return true;
    // Of two stopping processes that confirm each other's entries, at least one knows that the other stops.
    if (peers.some(({ id, presence }) => presence === 'running' && stayingPeers!.includes(id)))
      return false;
    // An open member announces its departure. In a fixed list, a stop looks like a disconnect.
    return membership?.expectsPeers ?? stalledMs < RECONNECT_WAIT_MS;
  }

  /** Resolves when the handover has to end, and returns whether a peer may still be connected. */
  async function requestConfirmations(stop: AbortSignal): Promise<boolean> {
    for await (const lookups of lookUpMembers(node, stop)) {
      const { peers, isNewRound } = lookups;
      // The peers' responses can be queued behind a large message, which a new connection drops.
      const isLastRound = isNewRound && stalledMs + LOOKUP_INTERVAL_MS >= HANDOVER_TIMEOUT_MS;
      if (isLastRound && !hasReconnected && !isStored() && (await isClogged(node))) {
        if (!stop.aborted) node.reconnect();
        [mark, hasReconnected] = ['', true];
      }
      const previous = mark;
      mark = measureHandover(node);
      stalledMs = mark === previous ? stalledMs + Number(isNewRound) * LOOKUP_INTERVAL_MS : 0;
      if (stop.aborted || stalledMs >= HANDOVER_TIMEOUT_MS || (hasDisk && !wire.isOpen)) break;
      const waitsForAll = needsPeerThatMayReturn(lookups);
      if (!waitsForAll && peers.every(({ presence }) => presence === 'stopped')) return false;
      if (isNewRound && wire.isOpen) {
        membership?.announce(); // A peer that has forgotten this process would reject its entries.
        node.notify({ type: 'handover.start' });
      }
      if (!waitsForAll) routeAround(node, lookups, ['silent', 'stopped']);
    }
    return true;
  }

  const mayHavePeer = await raceTasks(signal, (stop) => {
    const confirmed = progress.waitFor(({ handover }) => handover === 'complete', stop);
    const lastOrConfirmed = listReports(wire, REPORT_TIMEOUT_MS).then((reports) => {
      const staying = reports.filter(({ state }) => state !== 'leaving' && state !== 'ending');
      stayingPeers = staying.map((report) => report.node);
      return isSettled() && membership?.expectsPeers === false ? undefined : confirmed;
    });
    return [
      Promise.race([confirmed, lastOrConfirmed]).then(() => true),
      requestConfirmations(stop),
    ];
  });
  // The confirmation of a peer that has stopped since then doesn't count.
  const { handover } = progress.current;
  return handover === 'complete' || (handover === 'partial' && mayHavePeer);
}
