import type { EndpointId } from 'maelstate';
import type { RaftMessageEvent } from '../messages.ts';
import { getOwnProperty } from '../state/get-own-property.ts';
import type { Entry, Proposal } from '../state/log.ts';
import { isSelfVoter, getCurrentMembers, getVotingFollowers } from '../state/members.ts';
import type { FollowerState, LeaderState } from '../state/leader-state.ts';
import type { RaftState } from '../state/raft-state.ts';
import { getFollowerIds, updateReplicators } from './replicators.ts';
import type { RaftStep } from './step.ts';

/*
 * Cluster time. The leader timestamps each entry, so that all nodes apply it with the same time.
 * Cluster time follows the latest time that a majority of the members' clocks have reached, which
 * tolerates a minority of wrong clocks. Invariant: cluster time never decreases.
 *
 * While the cluster is running, cluster time advances with the monotonic clock, so changes to a
 * wall clock don't make it jump and leases keep their duration. Followers learn the time from new
 * entries, and a new leader continues from there. After a full cluster restart, only the wall
 * clocks can measure the downtime. They may be corrected shortly after boot, so the leader follows
 * them without a rate limit for a settling period.
 *
 * Because cluster time never decreases, it stays ahead of clocks that were fast and then corrected.
 * Entries record the difference as `clockLag`, so that downtime can still be measured after a full
 * restart.
 */

/**
 * How long a leader follows the wall clocks without a rate limit if it didn't learn the time from a
 * previous leader, in milliseconds.
 */
const SETTLING_PERIOD_MS = 10 * 60_000;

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

/** Clock offset above which a warning is logged, in milliseconds. */
const TOLERANCE_MS = 5000;

/**
 * Number of consecutive failed comparisons before a clock is reported as wrong. One isn't enough,
 * because a leader that was paused reads stale responses first.
 */
const WRONG_CLOCK_THRESHOLD = 3;

/** A restarted single node warns that many alarms may be due if its data is older than this. */
const DAY_MS = 24 * 3_600_000;

/** The smallest clock lag that entries record, and the smallest change that gets an entry of its own, in milliseconds. */
const MIN_CLOCK_LAG_MS = 1000;

/**
 * Limits for trusting a recorded clock lag after a restart, in milliseconds. See
 * `getLagAfterRestart`.
 */
const SMALL_CLOCK_LAG_MS = 60_000;
const MAX_DOWNTIME_MS = 30 * DAY_MS;

/** Maximum age of the last entry's timestamp for a read to use it, in milliseconds. */
const MAX_AGE_MS = 100;

/** Minimum alarm timer delay, which rate-limits an alarm that is still due after it fires. */
const MIN_ALARM_MS = 20;

/** Maximum alarm timer delay, so that a forward jump in time is noticed within this period. */
const MAX_ALARM_MS = 60_000;

/** Returns the offset of the local wall clock from the monotonic `now()`, in milliseconds. */
const getWallClockOffset = ({ wallClock, now }: RaftState): number =>
  wallClock ? wallClock() - now() : 0;

/**
 * Returns the offset of cluster time from `now()`, in milliseconds. Falls back to the local wall
 * clock if cluster time is unknown.
 */
function getClusterTimeOffset(state: RaftState): number {
  const { timeLag } = state;
  if (timeLag === null) return getWallClockOffset(state);
  return getCurrentMembers(state).length === 1
    ? Math.max(timeLag, getWallClockOffset(state))
    : timeLag;
}

/** Returns this node's estimate of cluster time, in milliseconds since the Unix epoch. */
export function getClusterTime(state: RaftState): number {
  const { timeLag, wallClock, now } = state;
  return Math.floor(
    timeLag === null && wallClock ? wallClock() : now() + getClusterTimeOffset(state),
  );
}

/** Returns the latest time that at least `count` clocks have reached. */
function getQuorumTime(clocks: readonly number[], count: number): number {
  return clocks.toSorted((a, b) => b - a)[count - 1] ?? -Infinity;
}

/**
 * Updates a follower's cluster time from the last entry in an AppendEntries message. Only an
 * uncommitted entry from the leader's current term is recent enough to use.
 */
export function syncTimeFromLeader(
  { state }: RaftStep,
  { term, prevLogIndex, entries, leaderCommit }: RaftMessageEvent<'append_entries'>['body'],
): void {
  const last = entries.at(-1);
  const isNew = last?.term === term && prevLogIndex + entries.length > leaderCommit;
  if (isNew && last.now !== undefined) state.timeLag = last.now - state.now();
}

/**
 * Initializes a new leader's cluster time from the previous leader or, if that time is unknown,
 * from the voters' clocks. Cluster time never starts earlier than the last entry in the log.
 */
export function initLeaderTime(
  step: RaftStep,
): Pick<LeaderState, 'settlesAt' | 'timeSetAt' | 'wrongClocks' | 'clockLag' | 'isCatchingUp'> {
  const { state, quorumSize } = step;
  const { timeLag, persistent, applied, election } = state;
  const { log } = persistent;
  let latest = applied.now;
  for (let index = applied.index + 1; index <= log.last; index++) {
    latest = Math.max(latest, log.at(index)?.now ?? 0);
  }
  const now = state.now();
  const clocks = [getClusterTime(state), ...Object.values(election.clocks)];
  if (timeLag === null && latest > 0 && getCurrentMembers(state).length === 1)
    warnAboutClockGap(step, latest);
  const quorumTime = getQuorumTime(clocks, quorumSize);
  // A voter that knows the cluster's time reports that instead of its clock, and its report already includes the lag.
  const clock = Math.min(quorumTime, getClusterTime(state));
  const { clockLag: recordedLag = 0 } = log.at(log.last) ?? applied;
  const clockLag = timeLag === null ? getLagAfterRestart(clock, latest, recordedLag) : recordedLag;
  const estimatedOffset = timeLag ?? Math.max(quorumTime, clock + clockLag) - now;
  state.election = { ...election, clocks: {} };
  state.timeLag = Math.max(estimatedOffset, Math.ceil(latest - now));
  const settlesAt = timeLag === null ? now + SETTLING_PERIOD_MS : 0;
  return { settlesAt, timeSetAt: now, wrongClocks: {}, clockLag, isCatchingUp: false };
}

/**
 * Returns how much to add to the clock after all nodes were stopped, so that the downtime counts.
 *
 * A lag is also recorded while a clock is wrongly behind, such as after a boot without NTP. If that clock is corrected
 * during the downtime, adding the lag would move the time ahead permanently and fire timers early. So a large lag is
 * dropped if the clock has caught up with the log, or if the downtime would be implausibly long.
 *
 * @param latest the time of the last log entry
 */
function getLagAfterRestart(clock: number, latest: number, recordedLag: number): number {
  if (recordedLag <= SMALL_CLOCK_LAG_MS) return recordedLag;
  const downtime = clock + recordedLag - latest;
  return clock < latest && downtime <= MAX_DOWNTIME_MS ? recordedLag : 0;
}

/**
 * Logs a warning when a single node restarts with a clock that is more than a day ahead of its last
 * entry, or behind that entry.
 */
function warnAboutClockGap(step: RaftStep, latest: number): void {
  const { state } = step;
  const elapsedMs = getClusterTime(state) - latest;
  if (elapsedMs > DAY_MS) {
    const days = Math.round(elapsedMs / DAY_MS);
    step.log(
      `The last log entry is ${days} ${days === 1 ? 'day' : 'days'} old according to the clock of ${state.nodeId}. Timers that expired since then will fire now.`,
    );
  } else if (elapsedMs < -TOLERANCE_MS) {
    const seconds = Math.round(-elapsedMs / 1000);
    const text = `The clock of ${state.nodeId} is ${seconds} s behind its last log entry, so it is wrong now or was wrong then`;
    step.log(`${text}. Cluster time continues from the time of that entry.`);
  }
}

/**
 * Returns the bounds for a follower's clock offset after it responded to a round.
 *
 * The follower read its clock before the answer arrived, which gives a lower bound. If the leader timed the round, the
 * follower also read its clock after the round began, which gives an upper bound.
 */
export function measureClock(
  { timedRound, maxClock }: FollowerState,
  round: number,
  clock: number,
  now: number,
): Pick<FollowerState, 'clock' | 'maxClock'> {
  const isTimed = timedRound !== undefined && round >= timedRound.round;
  return { clock: clock - now, maxClock: isTimed ? clock - timedRound.at : maxClock };
}

/** How far a member's clock is ahead of the leader's `now`, in milliseconds. Message delays widen the range. */
interface ClockRange {
  id: EndpointId;
  min: number;
  max: number;
}

/** Returns the clock range of each voting member. The range is unbounded for members that have not responded yet. */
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

/** Returns the part of a clock's offset from the cluster's time that message delays can't explain. */
const getClockError = ({ min, max }: ClockRange, timeLag: number) =>
  Math.round(Math.min(Math.max(timeLag, min), max) - timeLag);

/**
 * Returns the offset of each responding voter's clock from cluster time, in milliseconds. Call this
 * only on the leader.
 */
export function getClockOffsets(state: RaftState): Record<EndpointId, number> {
  const clocks = getClockRanges(state).filter(hasResponded);
  return Object.fromEntries(
    clocks.map((range) => [range.id, getClockError(range, state.timeLag as number)]),
  );
}

/**
 * Moves the cluster's time forward toward the time that a majority of the clocks have reached, and logs wrong clocks.
 *
 * @returns whether the clock lag changed, in which case the leader must append an entry to record it
 */
export function adjustClusterTime(step: RaftStep): boolean {
  const { state, quorumSize } = step;
  const { timeSetAt, settlesAt, clockLag, round } = step.leader;
  const now = state.now();
  const intervalMs = now < settlesAt ? SETTLING_CHECK_INTERVAL_MS : CLOCK_CHECK_INTERVAL_MS;
  if (now - timeSetAt < intervalMs) return false;
  const clocks = getClockRanges(state);
  const reachedAtLeast = getQuorumTime(
    clocks.map(({ min }) => min),
    quorumSize,
  );
  const reachedAtMost = getQuorumTime(
    clocks.map(({ max }) => max),
    quorumSize,
  );
  const maxAdjustment = now < settlesAt ? Infinity : (now - timeSetAt) * MAX_SLEW_RATE;
  const lagBefore = state.timeLag as number;
  const timeLag = lagBefore + Math.max(0, Math.min(reachedAtLeast - lagBefore, maxAdjustment));
  state.timeLag = timeLag;
  step.updateLeader({ timeSetAt: now });
  logWrongClocks(step, clocks, reachedAtMost);
  if (!state.wallClock) return false;

  const isCatchingUp = reachedAtLeast - timeLag > TOLERANCE_MS;
  if (isCatchingUp && !step.leader.isCatchingUp) {
    const seconds = Math.round((reachedAtLeast - timeLag) / 1000);
    step.log(
      `Cluster time is ${seconds} s behind the clocks of a majority and is catching up. ` +
        "Either those clocks were set forward, or the previous leader's messages were delayed.",
    );
  }
  if (isCatchingUp !== step.leader.isCatchingUp) step.updateLeader({ isCatchingUp });

  // Heartbeats aren't timed. Start a timed round to tell a slow network from a wrong clock.
  if (clocks.some((range) => hasResponded(range) && Math.abs(range.min - timeLag) > TOLERANCE_MS)) {
    step.updateLeader({ round: round + 1 });
    updateReplicators(step, getFollowerIds(step), true);
  }

  const isMeasured = reachedAtMost < Infinity || timeLag - reachedAtLeast < MIN_CLOCK_LAG_MS;
  const measuredLag = Math.max(0, Math.floor(timeLag - reachedAtMost));
  if (!isMeasured || Math.abs(measuredLag - clockLag) < MIN_CLOCK_LAG_MS) return false;
  step.updateLeader({ clockLag: measuredLag });
  return true;
}

/**
 * Logs each clock that is wrong in several consecutive comparisons.
 *
 * @param majorityClock the upper bound for the clock offset of a majority. A clock that agrees with the majority isn't
 *   wrong just because the cluster's time is still catching up.
 */
function logWrongClocks(
  step: RaftStep,
  clocks: readonly ClockRange[],
  majorityClock: number,
): void {
  const timeLag = step.state.timeLag as number;
  const counts: [EndpointId, number][] = [];
  for (const clock of clocks) {
    const { id, min } = clock;
    const offset = getClockError(clock, timeLag);
    const isAhead = offset > TOLERANCE_MS && min - majorityClock > TOLERANCE_MS;
    if (!isAhead && offset >= -TOLERANCE_MS) continue;
    const count = (getOwnProperty(step.leader.wrongClocks, id) ?? 0) + 1;
    counts.push([id, count]);
    if (count !== WRONG_CLOCK_THRESHOLD) continue;
    const seconds = `${Math.round(Math.abs(offset) / 1000)} s ${offset > 0 ? 'ahead of' : 'behind'}`;
    step.log(
      `The clock of ${id} is ${seconds} cluster time. Synchronize it, for example with NTP.`,
    );
  }
  step.updateLeader({ wrongClocks: Object.fromEntries(counts) });
}

/**
 * Returns the cluster time on the leader, and stores its offset so that the time can't decrease
 * later.
 */
export function readLeaderTime({ state }: RaftStep): number {
  state.timeLag = getClusterTimeOffset(state);
  return getClusterTime(state);
}

/** Turns a proposal into a log entry by adding the current term and cluster time. */
export function stampEntry(step: RaftStep, proposal: Proposal): Entry {
  const { state } = step;
  const now = readLeaderTime(step);
  const isAlone = state.wallClock !== undefined && getCurrentMembers(state).length === 1;
  const clockLag = isAlone
    ? Math.floor(getClusterTimeOffset(state) - getWallClockOffset(state))
    : step.leader.clockLag;
  const term = state.persistent.currentTerm;
  return { term, now, ...(clockLag >= MIN_CLOCK_LAG_MS && { clockLag }), ...proposal };
}

/**
 * Returns whether the last entry's timestamp is too old for a time-dependent read, in which case
 * the leader must append a no-op first.
 */
export function isLogTimeStale(step: RaftStep): boolean {
  const { log } = step.state.persistent;
  return readLeaderTime(step) - (log.at(log.last)?.now ?? 0) > MAX_AGE_MS;
}

/**
 * Starts the timer for the service's next alarm, if this node is the leader and no earlier alarm is
 * scheduled.
 */
export function scheduleAlarm(step: RaftStep): void {
  const { state, service } = step;
  const { leaderState, applied } = state;
  if (!leaderState || applied.versions.engine < 2) return;
  const alarmAt = Math.max(0, service.dueAt(applied.state));
  if (alarmAt >= leaderState.alarmAt) return;
  step.updateLeader({ alarmAt });
  const delay = Math.min(
    Math.max(Math.ceil(alarmAt - readLeaderTime(step)), MIN_ALARM_MS),
    MAX_ALARM_MS,
  );
  step.queue((enqueue) => enqueue.raise({ type: 'time.due', at: alarmAt }, { delay }));
}
