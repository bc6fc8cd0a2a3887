import type { RaftMessageEvent } from '../../messages.ts';
import type { Entry, Proposal } from '../../state/log.ts';
import { getCurrentMembers } from '../../state/members.ts';
import type { LeaderState } from '../../state/leader-state.ts';
import type { RaftState } from '../../state/raft-state.ts';
import type { RaftStep } from '../step.ts';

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
 *
 * An offset is a time minus this node's monotonic `now()`, so it stays constant while both advance.
 * `state.timeLag` is the offset of cluster time.
 */

/**
 * How long a leader follows the wall clocks without a rate limit if it didn't learn the time from a
 * previous leader, in milliseconds.
 */
const SETTLING_PERIOD_MS = 10 * 60_000;

/** How far a clock can be from cluster time before a warning is logged, in milliseconds. */
export const TOLERANCE_MS = 5000;

const DAY_MS = 24 * 3_600_000;

/**
 * The smallest clock lag that entries record, and the smallest change that gets an entry of its
 * own, in milliseconds.
 */
export const MIN_CLOCK_LAG_MS = 1000;

/**
 * Limits for trusting a recorded clock lag after a restart, in milliseconds. See
 * `getLagAfterRestart`.
 */
const SMALL_CLOCK_LAG_MS = 60_000;
const MAX_DOWNTIME_MS = 30 * DAY_MS;

/** Maximum age of the last entry's timestamp for a read to use it, in milliseconds. */
const MAX_LOG_TIME_AGE_MS = 100;

/** Minimum alarm timer delay, which rate-limits an alarm that is still due after it fires. */
const MIN_ALARM_MS = 20;

/** Maximum alarm timer delay, so that a forward jump in time is noticed within this period. */
const MAX_ALARM_MS = 60_000;

/** Returns the offset of the local wall clock from the monotonic `now()`, in milliseconds. */
export const getWallClockOffset = ({ wallClock, now }: RaftState): number =>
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
export function getQuorumTime(clocks: readonly number[], count: number): number {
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
  const { state } = step;
  const { timeLag: knownOffset, persistent, applied } = state;
  const { log } = persistent;
  const logTime = getLogTime(state);
  const now = state.now();
  const { clockLag: recordedLag = 0 } = log.at(log.last) ?? applied;
  const { offset, clockLag } =
    knownOffset === null
      ? estimateAfterRestart(step, now, logTime, recordedLag)
      : { offset: knownOffset, clockLag: recordedLag };
  state.election = { ...state.election, clocks: {} };
  state.timeLag = Math.max(offset, Math.ceil(logTime - now));
  const settlesAt = knownOffset === null ? now + SETTLING_PERIOD_MS : 0;
  return { settlesAt, timeSetAt: now, wrongClocks: {}, clockLag, isCatchingUp: false };
}

/** Returns the latest cluster time in the log, or 0 if there is none. */
function getLogTime({ applied, persistent: { log } }: RaftState): number {
  let time = applied.now;
  for (let index = applied.index + 1; index <= log.last; index++) {
    time = Math.max(time, log.at(index)?.now ?? 0);
  }
  return time;
}

/** Estimates the offset of cluster time from the times that the voters reported in the election. */
function estimateAfterRestart(
  step: RaftStep,
  now: number,
  logTime: number,
  recordedLag: number,
): { offset: number; clockLag: number } {
  const { state, quorumSize } = step;
  const reportedTimes = [getClusterTime(state), ...Object.values(state.election.clocks)];
  if (logTime > 0 && getCurrentMembers(state).length === 1) warnAboutClockGap(step, logTime);
  const quorumTime = getQuorumTime(reportedTimes, quorumSize);
  // A voter that knows the cluster time reports that instead of its clock, and its report already
  // includes the lag.
  const wallTime = Math.min(quorumTime, getClusterTime(state));
  const clockLag = getLagAfterRestart(wallTime, logTime, recordedLag);
  return { offset: Math.max(quorumTime, wallTime + clockLag) - now, clockLag };
}

/**
 * Returns how much to add to the clock after all nodes were stopped, so that the downtime counts.
 *
 * A lag is also recorded while a clock is wrongly behind, such as after a boot without NTP. If that
 * clock is corrected during the downtime, adding the lag would move the time ahead permanently and
 * fire timers early. So a large lag is dropped if the clock has caught up with the log, or if the
 * downtime would be implausibly long.
 */
function getLagAfterRestart(wallTime: number, logTime: number, recordedLag: number): number {
  if (recordedLag <= SMALL_CLOCK_LAG_MS) return recordedLag;
  const downtime = wallTime + recordedLag - logTime;
  return wallTime < logTime && downtime <= MAX_DOWNTIME_MS ? recordedLag : 0;
}

/**
 * Logs a warning when a single node restarts with a clock that is more than a day ahead of its last
 * entry, or behind that entry.
 */
function warnAboutClockGap(step: RaftStep, logTime: number): void {
  const { state } = step;
  const elapsedMs = getClusterTime(state) - logTime;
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
  return readLeaderTime(step) - (log.at(log.last)?.now ?? 0) > MAX_LOG_TIME_AGE_MS;
}

/**
 * Starts the timer for the service's next alarm, if this node is the leader and no earlier alarm is
 * scheduled.
 */
export function scheduleAlarm(step: RaftStep): void {
  const { state, service } = step;
  const { leaderState, applied } = state;
  if (!leaderState) return;
  const alarmAt = Math.max(0, service.dueAt(applied.state));
  if (alarmAt >= leaderState.alarmAt) return;
  step.updateLeader({ alarmAt });
  const delay = Math.min(
    Math.max(Math.ceil(alarmAt - readLeaderTime(step)), MIN_ALARM_MS),
    MAX_ALARM_MS,
  );
  step.queue((enqueue) => enqueue.raise({ type: 'time.due', at: alarmAt }, { delay }));
}
