import { getCurrentMembers } from '../../state/members.ts';
import type { Applied } from '../../state/applied.ts';
import {
  addStateSummaries,
  computeStateDiff,
  emptyStateSummary,
  scanStateDiff,
} from '../../state/size/state-summary.ts';
import { isStateFull, updateStateLimit, logStateSizeChange } from './state-limit.ts';
import type { RaftStep } from '../step.ts';

/*
 * State scans. Each node tracks the size and digest of its service state by scanning the values
 * that changed. A large scan, such as the full scan after a restart, runs in slices so that the
 * node keeps handling events.
 */

/** Delay between slices, in milliseconds, which leaves most of the time for other work. */
const SLICE_DELAY_MS = 10;

/**
 * Delay per member before a follower starts a full scan for a divergence check, in milliseconds. It
 * prevents all nodes from scanning at the same time.
 */
const STAGGER_MS = 1000;

/**
 * A state that needs a full scan is rescanned when the entries applied since the last scan exceed
 * both this fraction of its length and `FULL_SCAN_MIN_LENGTH` characters.
 */
const FULL_SCAN_FRACTION = 0.1;
const FULL_SCAN_MIN_LENGTH = 1000;

/**
 * Entries to wait before the next scan, per value that the last scan visited needlessly (unchanged
 * values, or all values in a full scan). This amortizes the cost of a scan.
 */
const ENTRIES_PER_VISITED_VALUE = 0.1;

/** Maximum number of entries between incremental scans. */
const MAX_INTERVAL = 1000;
/**
 * Maximum total length of the entries between incremental scans, in characters. The values that
 * those entries replaced stay in memory until the next scan.
 */
const MAX_UNSCANNED_LENGTH = 1_000_000;

/**
 * Maximum number of closely spaced entries to batch into one scan while the state is far below its
 * limit.
 */
const MAX_BATCHED_ENTRIES = 16;

/**
 * Records that entries totaling `length` characters were applied, and starts a scan if one is due.
 */
export function trackAppliedEntries(step: RaftStep, before: Applied, length: number): void {
  const { state } = step;
  const { size, applied } = state;
  const unreadLength = size.unreadLength + length;
  const unreadEntries = size.unreadEntries + applied.index - before.index;
  state.size = { ...size, unreadLength, unreadEntries };
  const canDefer =
    state.disk.isCommitDue && // That timer runs the deferred scan.
    unreadEntries < MAX_BATCHED_ENTRIES &&
    size.length < size.limit / 2 &&
    unreadLength < size.limit / 4;
  if (canDefer) return;
  if (isStateScanDue(step)) startStateScan(step, false);
  else if (isStateFull(state)) {
    // Count deletions now, so that writes can resume immediately.
    state.size.length += computeStateDiff(
      before.state,
      applied.state,
      step.service.hasCustomSave,
    ).length;
    logStateSizeChange(step);
  }
}

/** Returns whether enough has been applied since the last scan to start another. */
export function isStateScanDue({ state, service }: RaftStep): boolean {
  const { unreadEntries, unreadLength, interval, length } = state.size;
  if (unreadEntries === 0) return false;
  return service.isReadable(state.applied.state)
    ? unreadEntries >= interval || unreadLength > MAX_UNSCANNED_LENGTH || isStateFull(state)
    : unreadLength > Math.max(FULL_SCAN_FRACTION * length, FULL_SCAN_MIN_LENGTH);
}

/**
 * Starts a scan of the current state.
 *
 * @param isDivergenceCheck Whether all nodes scan at this index in order to compare digests.
 * @returns `false` if another scan is still in progress.
 */
export function startStateScan(step: RaftStep, isDivergenceCheck: boolean): boolean {
  const { state, service } = step;
  const { size } = state;
  if (size.reading) return false;
  // Copy these now, because `applied` is mutated during a batch.
  const { index, state: currentState } = state.applied;
  const isReadable = service.isReadable(currentState);
  const baseline = isReadable ? size.read : null;
  const steps = isReadable
    ? scanStateDiff(baseline?.state, currentState)
    : scanSavedState(() => service.save(currentState));
  state.size = {
    ...size,
    reading: {
      state: currentState,
      index,
      from: baseline?.sum ?? emptyStateSummary,
      steps,
      isNamed: isDivergenceCheck,
    },
    unreadLength: 0,
    unreadEntries: 0,
  };
  const memberPosition = getCurrentMembers(state).indexOf(state.nodeId) + 1;
  if (isReadable || !isDivergenceCheck || state.leaderState) scanNextSlice(step);
  else scheduleNextSlice(step, memberPosition * STAGGER_MS);
  return true;
}

/**
 * Discards the previous scan results and starts a full scan. Call this after a snapshot replaces
 * the state.
 */
export function restartStateScan(step: RaftStep): void {
  step.state.size = { ...step.state.size, read: null, reading: null };
  startStateScan(step, false);
}

function* scanSavedState(save: () => unknown): ReturnType<typeof scanStateDiff> {
  return yield* scanStateDiff(undefined, save());
}

function scheduleNextSlice(step: RaftStep, delay: number): void {
  step.queue((enqueue) => enqueue.raise({ type: 'state.read' }, { delay }));
}

/**
 * Scans the next slice of the state. After the last slice, updates the size, the size limit, and
 * the digest.
 */
export function scanNextSlice(step: RaftStep): void {
  const { state, service } = step;
  const { size, comparison } = state;
  const { reading: scan } = size;
  if (!scan) return; // A snapshot canceled the scan.
  const { done, value: change } = scan.steps.next();
  if (!done) return scheduleNextSlice(step, SLICE_DELAY_MS);
  const summary = addStateSummaries(scan.from, change);
  const isReadable = service.isReadable(scan.state);
  const interval = (isReadable ? change.unchanged : change.members) * ENTRIES_PER_VISITED_VALUE;
  state.size = {
    ...size,
    length: summary.length,
    read: isReadable ? { state: scan.state, sum: summary } : null,
    reading: null,
    interval: isReadable ? Math.min(interval, MAX_INTERVAL) : interval,
  };
  updateStateLimit(step, summary);
  if (!scan.isNamed) return;
  const ownDigest = { index: scan.index, value: summary.digest };
  state.comparison = { ...comparison, own: ownDigest };
}
