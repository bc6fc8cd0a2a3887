import type { DigestEntry } from '../../state/log.ts';
import { getSupportedVersions } from '../../service/versions.ts';
import { getCurrentMembers } from '../../state/members.ts';
import { scanNextSlice, startStateScan } from './state-scan.ts';
import type { RaftStep } from '../step.ts';

/*
 * Divergence check. If `apply` is nondeterministic (for example, if it reads the system clock), the
 * replicas diverge silently. The leader therefore periodically appends an entry at which every node
 * computes a digest of its state. It then publishes its own digest in a second entry, and each
 * follower compares the two digests.
 */

/** The digest of a state depends on the engine version. */
const isUpgradingEngine = ({ state, latestService }: RaftStep) =>
  state.applied.versions.engine < getSupportedVersions(latestService).engine;

/** Starts a divergence check if this node is the leader and a check is due. */
export function startDivergenceCheckIfDue(step: RaftStep): void {
  const { leaderState, applied } = step.state;
  if (
    !leaderState ||
    applied.index < leaderState.compareAt ||
    getCurrentMembers(step.state).length === 1
  )
    return;
  if (isUpgradingEngine(step)) return;
  step.updateLeader({ compareAt: Infinity });
  scheduleProposal(step, { stateDigest: null });
}

/** Applies a `DigestEntry`: either starts computing this node's digest or records the leader's. */
export function applyDigestEntry(
  step: RaftStep,
  { stateDigest, of: digestIndex = 0 }: DigestEntry,
): void {
  const { state, tunables } = step;
  const { reading } = state.size;
  if (isUpgradingEngine(step)) return;
  if (stateDigest !== null) {
    // While a large state is being scanned, ignore the leader's digests for other indexes.
    if (reading?.isNamed && reading.index !== digestIndex) return;
    state.comparison = { ...state.comparison, leaders: { index: digestIndex, value: stateDigest } };
  } else if (!startStateScan(step, true) && state.leaderState) {
    step.updateLeader({ compareAt: state.applied.index + tunables.comparedEntries });
  }
  finishDivergenceCheck(step);
}

/**
 * Scans the next slice of a large state, and completes the divergence check if the digest is ready.
 */
export function continueStateScan(step: RaftStep): void {
  scanNextSlice(step);
  finishDivergenceCheck(step);
}

/**
 * On the leader, publishes the computed digest. On a follower, compares it with the leader's digest
 * and requests a repair if they differ.
 */
function finishDivergenceCheck(step: RaftStep): void {
  const { state, tunables } = step;
  const { comparison, size, applied } = state;
  const { own: ownDigest, leaders: leaderDigest } = comparison;
  if (!ownDigest) return;
  if (state.leaderState) {
    state.comparison = { ...comparison, own: null };
    const entries = Math.max(tunables.comparedEntries, size.interval);
    step.updateLeader({ compareAt: applied.index + entries });
    scheduleProposal(step, { stateDigest: ownDigest.value, of: ownDigest.index });
    return;
  }
  if (ownDigest.index !== leaderDigest?.index) return;
  const differs = ownDigest.value !== leaderDigest.value;
  const divergences = comparison.divergences + Number(differs);
  state.comparison = {
    own: null,
    leaders: null,
    divergences,
    ...(differs && { repair: comparison.repair ?? { term: 0, index: 0, text: '' } }),
  };
  if (!differs) return;
  step.log(
    `State divergence: ${state.nodeId} has a different state than the leader at log index ${ownDigest.index}, and is replacing it with the leader's. ` +
      'Check that `apply` depends only on its arguments, and not on a clock or random numbers.',
    'error',
  );
}

/** Proposes a digest entry in a later step, after the current entries have been applied. */
function scheduleProposal(step: RaftStep, proposal: Omit<DigestEntry, 'term' | 'now'>): void {
  step.queue((enqueue) => enqueue.raise({ type: 'entry.due', proposal }, { delay: 1 }));
}
