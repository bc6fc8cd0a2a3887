import type { EndpointId } from '../../../node/wire/message.ts';
import { type Nanoseconds, NANOSECONDS_PER_SECOND } from '../../cluster/time/clock.ts';
import { describeFault, type Fault } from '../../faults/fault.ts';
import type { SavedRunRecord } from '../../results/saved-run.ts';
import { resolveTestWorkload } from '../../runner/test-options.ts';
import {
  type FaultBand,
  formatReportTime,
  fromSeconds,
  type Microseconds,
} from '../report-data.ts';

/** Converts a scheduled fault to the time band that report charts draw for it. */
export function toFaultBand(fault: Fault): FaultBand {
  return {
    kind: fault.kind,
    from: fromSeconds(fault.from),
    to: fromSeconds(fault.to),
    ...('nodes' in fault && { nodes: fault.nodes }),
    text: describeFault(fault),
  };
}

/** A kill of one node that took place. */
export interface Kill {
  node: EndpointId;
  fault: Fault;
  /** The node was killed between these times, which differ only with `--kill-when replicated`. */
  earliest: Microseconds;
  latest: Microseconds;
  restartedAt: Microseconds;
}

/**
 * Returns the scheduled kills that took place. A kill that waits for replication can happen at any
 * time during its fault, or never, so only the next start of the node proves it.
 *
 * @param end The time of the run's last message.
 */
export function listKills(
  { options, schedule }: Pick<SavedRunRecord, 'options' | 'schedule'>,
  starts: readonly { node: EndpointId; at: Microseconds }[],
  end: Microseconds,
): Kill[] {
  const timeLimit = fromSeconds(options.timeLimit);
  const waits = options.killWhen === 'replicated' && resolveTestWorkload(options).adding;
  const scheduled = schedule.flatMap((fault): Kill[] => {
    const from = fromSeconds(fault.from);
    if (fault.kind !== 'kill' || from >= timeLimit || from > end) return [];
    const restartedAt = Math.min(fromSeconds(fault.to), timeLimit);
    const latest = waits ? restartedAt : from;
    return fault.nodes.map((node) => ({ node, fault, earliest: from, latest, restartedAt }));
  });
  if (!waits) return scheduled;
  const provenKills = new Set(
    starts.map(({ node, at }) =>
      scheduled.findLast((kill) => kill.node === node && kill.earliest < at),
    ),
  );
  return scheduled.filter((kill) => provenKills.has(kill));
}

/** Returns the first kill of a node that was running at the given time. */
export function findNextKill(
  kills: readonly Kill[],
  node: EndpointId,
  time: Microseconds,
): Kill | undefined {
  return kills.find((kill) => kill.node === node && kill.restartedAt > time);
}

/** Formats when a kill took place: `at 2.06 s`, or `between 2.06 s and 4.00 s`. */
export function formatKillTime({ earliest, latest }: Kill): string {
  const [from, to] = [earliest, latest].map(formatReportTime);
  return earliest === latest ? `at ${from}` : `between ${from} and ${to}`;
}

/**
 * Creates a function that returns when a node gets to a message that arrives at a time on the
 * journal's clock: at the end of a pause, or never if the node is killed before that.
 */
export function createPauseSkipper({ options, schedule, loadBeganAt }: SavedRunRecord) {
  const toJournalTime = (seconds: number): Nanoseconds =>
    loadBeganAt + Math.min(seconds, options.timeLimit) * NANOSECONDS_PER_SECOND;
  const [pauses = [], kills = []] = ['pause', 'kill'].map((kind) =>
    schedule.flatMap((fault) =>
      fault.kind === kind && 'nodes' in fault
        ? { nodes: fault.nodes, from: toJournalTime(fault.from), to: toJournalTime(fault.to) }
        : [],
    ),
  );
  const skipPauses = (node: EndpointId, time: Nanoseconds): Nanoseconds => {
    const pause = pauses.find(
      ({ nodes, from, to }) => from <= time && time < to && nodes.includes(node),
    );
    if (!pause) return time;
    const isKilled = kills.some(
      ({ nodes, from }) => time < from && from < pause.to && nodes.includes(node),
    );
    return isKilled ? Infinity : skipPauses(node, pause.to);
  };
  return skipPauses;
}

/**
 * Returns whether a fault affects any of `nodes`. A partition affects a node if it blocks messages
 * to that node. A fault without a node list affects every node.
 */
export function faultAffectsNodes(fault: Fault, nodes: readonly EndpointId[]): boolean {
  if ('cuts' in fault) {
    return nodes.some((node) => (fault.cuts[node]?.length ?? 0) > 0);
  }
  return !('nodes' in fault) || fault.nodes.some((node) => nodes.includes(node));
}
