/** Timeouts and limits of the Raft engine. */
export interface RaftTunables {
  /**
   * Interval between heartbeats from an idle leader, in milliseconds. A higher value sends fewer
   * messages, but lost messages are detected later.
   */
  heartbeatMs: number;
  /**
   * Bounds of the election timeout, in milliseconds. Each node picks a random value in this range
   * to avoid split votes. Higher values slow down failover. Below two heartbeat intervals, a single
   * lost message can trigger an election.
   */
  electionMinMs: number;
  electionMaxMs: number;
  /**
   * Initial election timeout of the first member of a new or single-node cluster, in milliseconds.
   */
  firstElectionMs: number;
  /** Interval at which a starting node resends `hello`, in milliseconds. */
  helloMs: number;
  /**
   * How long a client request waits for a leader before it is rejected, in milliseconds. The
   * service client's default `timeoutMs` is slightly longer.
   */
  leaderWaitTimeoutMs: number;
  /** How long to wait before resending a forwarded request or a repair chunk, in milliseconds. */
  retryMs: number;
  /** Maximum number of entries in one message. */
  maxEntriesPerMessage: number;
  /**
   * Approximate maximum size of the entries or snapshot chunk in one message, in characters. A
   * higher value saves round trips, but delays the heartbeats queued behind the message.
   */
  messageLength: number;
  /**
   * Maximum number of unacknowledged AppendEntries messages per follower. Further entries wait for
   * a response. A higher value improves throughput on high-latency networks, but sends more,
   * smaller messages.
   */
  maxMessagesInFlight: number;
  /**
   * Maximum number of pending client requests per node. Further requests are rejected immediately.
   */
  maxWaiting: number;
  /**
   * Number of applied entries that the log retains for lagging followers. A follower that needs a
   * compacted entry receives a snapshot. A higher value uses more memory.
   */
  keptEntries: number;
  /**
   * Total size of the retained entries, in characters. The log retains fewer than `keptEntries` if
   * they exceed this size.
   */
  retainedLength: number;
  /**
   * Serialized size of the service state, in characters, at which writes that grow it are rejected.
   * A higher value uses more memory.
   */
  maxStateLength: number;
  /**
   * Minimum number of entries between divergence checks. A higher value saves CPU time, but
   * divergence is detected later.
   */
  comparedEntries: number;
}

const heartbeatMs = 100;
/** Long enough that one lost heartbeat, or an equally long pause, doesn't trigger an election. */
const electionMinMs = 3 * heartbeatMs;
const electionMaxMs = 2 * electionMinMs;

export const defaultTunables: RaftTunables = {
  heartbeatMs,
  electionMinMs,
  electionMaxMs,
  firstElectionMs: 50,
  helloMs: 200,
  leaderWaitTimeoutMs: electionMaxMs, // Usually long enough to elect a new leader.
  retryMs: electionMinMs,
  maxEntriesPerMessage: 500,
  messageLength: 128 * 1024, // 10 ms at 100 Mbit/s
  maxMessagesInFlight: 8,
  maxWaiting: 10_000,
  keptEntries: 10_000,
  retainedLength: 16 * 1024 * 1024,
  maxStateLength: 400_000_000, // Node.js limits strings to 536,870,888 characters.
  comparedEntries: 1000,
};

/** Returns the quorum size (the smallest majority) for a cluster of `count` voters. */
export function getQuorumSize(count: number): number {
  return Math.floor(count / 2) + 1;
}
