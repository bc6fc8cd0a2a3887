import type { EndpointId } from 'maelstate';
import { getOwnProperty } from '../../state/get-own-property.ts';
import { isSelfVoter, getVotingFollowers } from '../../state/members.ts';
import type { FollowerState } from '../../state/leader-state.ts';
import type { RaftState } from '../../state/raft-state.ts';
import { getFollowerIds, updateReplicators } from '../replicators.ts';
import type { RaftStep } from '../step.ts';
import {
  getQuorumTime,
  getWallClockOffset,
  MIN_CLOCK_LAG_MS,
  TOLERANCE_MS,
} from './cluster-time.ts';

/* The leader's comparison of the voters' clocks with cluster time. `cluster-time.ts` defines the terms. */

/**
 * After the settling period, cluster time runs at most this fraction faster while it catches up
 * with the clocks.
 */
const MAX_SLEW_RATE = 0.1;

/**
 * Interval between clock comparisons, in milliseconds. It is shorter during the settling period,
 * because the first voters may have wrong clocks.
 */
const CLOCK_CHECK_INTERVAL_MS = 1000;
const SETTLING_CHECK_INTERVAL_MS = 100;

/**
 * Number of consecutive failed comparisons before a clock is reported as wrong. One isn't enough,
 * because a leader that was paused reads stale responses first.
 */
const WRONG_CLOCK_THRESHOLD = 3;

/**
 * Returns the bounds for a follower's clock offset after it responded to a round.
 *
 * The follower read its clock before the response arrived, which gives a lower bound. If the leader
 * timed the round, the follower also read it after the round started, which gives an upper bound.
 */
export function measureClock(
  { timedRound, maxClock }: FollowerState,
  round: number,
  reportedTime: number,
  now: number,
): Pick<FollowerState, 'clock' | 'maxClock'> {
  const isTimed = timedRound !== undefined && round >= timedRound.round;
  return { clock: reportedTime - now, maxClock: isTimed ? reportedTime - timedRound.at : maxClock };
}

/** The bounds of a wall clock's offset, in milliseconds. Message delays widen the range. */
interface OffsetRange {
  min: number;
  max: number;
}

interface ClockRange extends OffsetRange {
  id: EndpointId;
}

/** Returns the clock range of each voter. It is unbounded until the voter responds. */
function getClockRanges(state: RaftState): ClockRange[] {
  const offset = getWallClockOffset(state);
  const followerRanges = getVotingFollowers(state).map(
    ([id, { clock = offset, maxClock = Infinity, lastContact }]) => {
      if (lastContact === 0) return { id, min: -Infinity, max: Infinity };
      return { id, min: clock, max: Math.max(clock, maxClock) };
    },
  );
  return isSelfVoter(state)
    ? [{ id: state.nodeId, min: offset, max: offset }, ...followerRanges]
    : followerRanges;
}

const hasResponded = ({ min }: ClockRange) => min > -Infinity;

/** Returns the part of a clock's lead over cluster time that message delays can't explain. */
const getClockError = ({ min, max }: ClockRange, clusterOffset: number) =>
  Math.round(Math.min(Math.max(clusterOffset, min), max) - clusterOffset);

/** Returns the offset of cluster time on a leader, where `initLeaderTime` has set it. */
const getLeaderOffset = ({ timeLag }: RaftState) => timeLag as number;

/**
 * Returns how far each responding voter's clock is ahead of cluster time, in milliseconds. Call
 * this only on the leader.
 */
export function getClockOffsets(state: RaftState): Record<EndpointId, number> {
  const clocks = getClockRanges(state).filter(hasResponded);
  return Object.fromEntries(
    clocks.map((range) => [range.id, getClockError(range, getLeaderOffset(state))]),
  );
}

/**
 * Compares the voters' clocks if a comparison is due. Moves cluster time toward the time that a
 * majority of them have reached, and logs wrong clocks.
 *
 * @returns Whether the clock lag changed. If so, the leader must append an entry to record it.
 */
export function adjustClusterTime(step: RaftStep): boolean {
  const { state } = step;
  const { timeSetAt, settlesAt } = step.leader;
  const now = state.now();
  const intervalMs = now < settlesAt ? SETTLING_CHECK_INTERVAL_MS : CLOCK_CHECK_INTERVAL_MS;
  if (now - timeSetAt < intervalMs) return false;
  const clocks = getClockRanges(state);
  const majority = getMajorityRange(clocks, step.quorumSize);
  slewClusterTime(step, majority, now);
  logWrongClocks(step, clocks, majority);
  if (!state.wallClock) return false;
  logCatchingUp(step, majority);
  remeasureSuspectClocks(step, clocks);
  return updateClockLag(step, majority);
}

/** Returns the bounds of the offset that a majority of the clocks have reached. */
function getMajorityRange(clocks: readonly ClockRange[], quorumSize: number): OffsetRange {
  const lowerBounds = clocks.map(({ min }) => min);
  const upperBounds = clocks.map(({ max }) => max);
  return {
    min: getQuorumTime(lowerBounds, quorumSize),
    max: getQuorumTime(upperBounds, quorumSize),
  };
}

/** Moves cluster time forward toward the majority, at a limited rate after the settling period. */
function slewClusterTime(step: RaftStep, majority: OffsetRange, now: number): void {
  const { timeSetAt, settlesAt } = step.leader;
  const maxAdjustment = now < settlesAt ? Infinity : (now - timeSetAt) * MAX_SLEW_RATE;
  const offset = getLeaderOffset(step.state);
  step.state.timeLag = offset + Math.max(0, Math.min(majority.min - offset, maxAdjustment));
  step.updateLeader({ timeSetAt: now });
}

/** Logs each clock that is wrong in several consecutive comparisons. */
function logWrongClocks(
  step: RaftStep,
  clocks: readonly ClockRange[],
  majority: OffsetRange,
): void {
  const counts: [EndpointId, number][] = [];
  for (const clock of clocks) {
    const { id, min } = clock;
    const errorMs = getClockError(clock, getLeaderOffset(step.state));
    // A clock that agrees with the majority isn't wrong just because cluster time is catching up.
    const isAhead = errorMs > TOLERANCE_MS && min - majority.max > TOLERANCE_MS;
    if (!isAhead && errorMs >= -TOLERANCE_MS) continue;
    const count = (getOwnProperty(step.leader.wrongClocks, id) ?? 0) + 1;
    counts.push([id, count]);
    if (count !== WRONG_CLOCK_THRESHOLD) continue;
    const seconds = Math.round(Math.abs(errorMs) / 1000);
    const direction = isAhead ? 'ahead of' : 'behind';
    step.log(
      `The clock of ${id} is ${seconds} s ${direction} cluster time. Synchronize it, for example with NTP.`,
    );
  }
  step.updateLeader({ wrongClocks: Object.fromEntries(counts) });
}

/** Logs once each time that cluster time falls behind the majority. */
function logCatchingUp(step: RaftStep, majority: OffsetRange): void {
  const behindMs = majority.min - getLeaderOffset(step.state);
  const isCatchingUp = behindMs > TOLERANCE_MS;
  if (isCatchingUp === step.leader.isCatchingUp) return;
  if (isCatchingUp) {
    const seconds = Math.round(behindMs / 1000);
    step.log(
      `Cluster time is ${seconds} s behind the clocks of a majority and is catching up. ` +
        "Either those clocks were set forward, or the previous leader's messages were delayed.",
    );
  }
  step.updateLeader({ isCatchingUp });
}

/** Starts a timed round to tell a slow network from a wrong clock. Heartbeats aren't timed. */
function remeasureSuspectClocks(step: RaftStep, clocks: readonly ClockRange[]): void {
  const offset = getLeaderOffset(step.state);
  const isSuspect = (clock: ClockRange) =>
    hasResponded(clock) && Math.abs(clock.min - offset) > TOLERANCE_MS;
  if (!clocks.some(isSuspect)) return;
  step.updateLeader({ round: step.leader.round + 1 });
  updateReplicators(step, getFollowerIds(step), true);
}

/** Records how far the majority is behind cluster time. Returns whether the recorded lag changed. */
function updateClockLag(step: RaftStep, majority: OffsetRange): boolean {
  const offset = getLeaderOffset(step.state);
  // Without an upper bound, the lower bound can still show that the lag is negligible.
  const isMeasured = majority.max < Infinity || offset - majority.min < MIN_CLOCK_LAG_MS;
  const clockLag = Math.max(0, Math.floor(offset - majority.max));
  if (!isMeasured || Math.abs(clockLag - step.leader.clockLag) < MIN_CLOCK_LAG_MS) return false;
  step.updateLeader({ clockLag });
  return true;
}
