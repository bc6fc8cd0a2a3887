import { covers, type Origin, type VersionVector } from '../crdts/replicated-log.ts';
import type { CrashDetector, LinkState } from './link-state.ts';

/*
 * A hub that crashes on some entry, or on sending a state, responds to probes between its crashes. So
 * a link also counts the restarts of an upstream peer. From the second, the peer is on _probation_,
 * and the link probes it regularly. From the third, it counts as lost. The link still exchanges
 * entries with it, because only that shows its recovery.
 */

const PROBATION_RESTARTS = 2;
const MAX_RESTARTS = 3;

export const isOnProbation = ({ crashes }: LinkState): boolean =>
  crashes.restarts >= PROBATION_RESTARTS;

/** A handover needs no other route, and would have to wait for the end of the probation. */
export const isCrashing = ({ crashes, isHandingOver }: LinkState): boolean =>
  crashes.restarts === MAX_RESTARTS && !isHandingOver;

/** Returns whether the peer has listed entries that this node is still missing. */
export const isOwedEntries = ({ crashes: { goal }, sender }: LinkState): boolean =>
  goal !== undefined && !covers(sender.log, goal);

/**
 * Records that the peer has a new process. That counts twice if the old one owed entries, because a
 * hub without a disk can pass its probation before it has loaded the state that it crashes on.
 */
export function recordRestart(state: LinkState): CrashDetector {
  const restarts = Math.min(state.crashes.restarts + (isOwedEntries(state) ? 2 : 1), MAX_RESTARTS);
  return { restarts, restartedAt: state.settings.now() };
}

/**
 * Records the peer's version vector. The peer passes its probation if both nodes have reached the goal,
 * and it has run for as long as a disk may stall. By then, it has also relayed the entries.
 */
export function recordPeerVersion(state: LinkState, version: VersionVector): CrashDetector {
  const { crashes, sender, settings, isPeerVersionUnknown } = state;
  if (!settings.isUpstream || !settings.detectsFailure) return crashes;
  const isMissing = ([origin, count]: [Origin, number]) => (version[origin] ?? 0) < count;
  if (isOwedEntries(state) || Object.entries(crashes.goal ?? {}).some(isMissing)) return crashes;

  const missing = Object.entries(sender.log.version()).filter(isMissing);
  const goal = { ...version, ...Object.fromEntries(missing) };
  if (!isOnProbation(state) || !crashes.goal) return { ...crashes, goal };
  const hasLasted = settings.now() - crashes.restartedAt >= settings.timing.maxProbeTimeoutMs;
  // The link reports a recovery only when it stops asking.
  return hasLasted && isPeerVersionUnknown ? { ...crashes, restarts: 1, goal } : crashes;
}
