import { setTimeout as delay } from 'node:timers/promises';
import { raceTasks } from '../common/any-signal.ts';
import { listReports, type NodeReport } from '../nats/node-report.ts';
import { hasObserver } from '../nats/peer-reports.ts';
import type { GossipNode } from './gossip-node.ts';
import { LOOKUP_INTERVAL_MS, lookUpMembers, routeAround } from './member-lookups.ts';
import { ISOLATION_TIMEOUT_MS, Sources } from './sources.ts';

/** How often a node that waits for JetStream looks for a ready peer. */
const LATE_PEER_INTERVAL_MS = 1000;

const sendSources = ({ notify }: GossipNode, sources: Sources | undefined) =>
  notify({ type: 'sources.changed', sources: sources && Object.fromEntries(sources.entries) });

/** Returns `true` when the node has the data of a source, or gives up with a warning when none is left. */
export async function catchUp(node: GossipNode, sources: Sources, signal: AbortSignal) {
  sendSources(node, sources);
  const hasData = await raceTasks(signal, (stop) => [
    node.progress.waitFor(({ isCaughtUp }) => isCaughtUp, stop).then(() => true),
    watchSources(node, sources, stop).then(() => false),
  ]);
  if (hasData) return true;
  const text = `${node.id} has not reached any peer that is ready, so it is ready without having caught up. Its reads may be incomplete.`;
  node.log(text, 'warning');
  sendSources(node, undefined);
  return false;
}

/** Resolves when the node has loaded the stream, or with its sources if a ready peer appears first. */
export const loadStream = (node: GossipNode, signal: AbortSignal) =>
  raceTasks(signal, (stop) => [
    node.stream!.load().then(() => undefined),
    findLatePeers(node, stop),
  ]);

/** Tells the node about its sources and its stopped peers. Resolves when no source is left. */
async function watchSources(node: GossipNode, sources: Sources, signal: AbortSignal) {
  /** How long the node has been online without a source, in rounds of lookups. */
  let isolatedRounds = 0;
  for await (const lookups of lookUpMembers(node, signal)) {
    const { peers, isNewRound } = lookups;
    const hasForgottenAllPeers = peers.length === 0 && sources.hadReports;
    if (signal.aborted || hasForgottenAllPeers) return;
    const hasHope =
      !node.wire.isOpen || sources.isAnyConnected(lookups, node.getStatus().unreached);
    isolatedRounds = hasHope ? 0 : isolatedRounds + Number(isNewRound);
    if (isolatedRounds * LOOKUP_INTERVAL_MS > ISOLATION_TIMEOUT_MS) return;
    // A silent hub may be preparing this node's data, and the next hub may be behind too.
    routeAround(node, lookups, ['stopped']);
    if (!isNewRound) continue;
    sendSources(node, sources);
    void sources.update(node.wire);
  }
}

/** Resolves when the stream can't be loaded, and a ready peer has data. */
async function findLatePeers({ id, wire, stream, getStatus }: GossipNode, signal: AbortSignal) {
  // An empty peer may be ready only because it doesn't wait for JetStream.
  const hasData = ({ node: peer, gossip }: NodeReport) =>
    gossip?.entries && getStatus().members.includes(peer);
  for (;;) {
    await delay(LATE_PEER_INTERVAL_MS, undefined, { signal, ref: false });
    if (!wire.isOpen || !stream!.isFailing) continue;
    const reports = (await listReports(wire, LATE_PEER_INTERVAL_MS)).filter(hasData);
    if (reports.length === 0) continue;
    const sources = new Sources(id, reports, await hasObserver(wire, id).catch(() => true));
    if (sources.entries.size > 0) return sources;
  }
}
