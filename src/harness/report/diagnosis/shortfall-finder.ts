import type { Evidence } from '../../checkers/finding.ts';
import { isClient } from '../../cluster/network/network.ts';
import { isService } from '../../cluster/services/services.ts';
import { formatWordList } from '../../utils/format.ts';
import { groupBy } from '../../utils/group-by.ts';
import { getNodeForProcess } from '../../runner/test-options.ts';
import type { RecordedRun } from '../recording/record-run.ts';
import {
  type CauseOperation,
  fromSeconds,
  formatReportTime,
  type Microseconds,
} from '../report-data.ts';
import type { SavedRunRecord } from '../../results/saved-run.ts';

/** Adds that total exactly the amount that is missing from a counter's final read, and their fate. */
interface Shortfall {
  why: string[];
  isKill?: boolean;
  operations: CauseOperation[];
}

/**
 * Creates a function that explains why a counter's final read differs from the sum of the
 * acknowledged adds. It checks two causes: a node was killed before it replicated its adds, or a
 * partition separated the reading node from the nodes that accepted the adds.
 */
export function createShortfallFinder(
  recording: Pick<RecordedRun, 'additions' | 'messages' | 'operations' | 'kills'>,
  { options, schedule }: Pick<SavedRunRecord, 'options' | 'schedule'>,
): (evidence: Evidence) => Shortfall | undefined {
  const { additions, messages, operations } = recording;
  const adds = additions.map((add) => ({ ...add, node: getNodeForProcess(add.process, options) }));
  const total = sumDeltas(adds);
  // A sampled or truncated recording cannot prove that a message was never sent.
  const isRecordingComplete =
    messages.sampleInterval === 1 && messages.before === 0 && operations.sampleInterval === 1;
  const findAddsLostInKills = (missingAmount: number): Shortfall[] => {
    const kills = options.disk === undefined ? recording.kills : [];
    const losses = kills.flatMap(({ node, earliest: at }) => {
      const lastSent = messages.list.findLast(
        ({ src, dest, type, sentAt }) =>
          src === node && !isClient(dest) && sentAt <= at && !(isService(dest) && type === 'read'),
      );
      const unreplicated = adds.filter(
        (add) =>
          add.node === node && add.invokedAt > (lastSent?.sentAt ?? -Infinity) && add.endedAt <= at,
      );
      return sumDeltas(unreplicated) === 0 ? [] : [{ node, at, unreplicated }];
    });
    const lost = [...new Set(losses.flatMap(({ unreplicated }) => unreplicated))];
    if (sumDeltas(lost) !== missingAmount) return [];
    const killClauses = [...new Set(losses.map(({ node }) => node))].map((node) => {
      const times = losses
        .filter((loss) => loss.node === node)
        .map(({ at }) => formatReportTime(at));
      return `${node} was killed at ${formatWordList(times)}`;
    });
    const pronoun = killClauses.length > 1 ? 'they' : 'it';
    const explanation = `${formatWordList(killClauses)} before ${pronoun} replicated acknowledged adds that total ${sumDeltas(lost)}`;
    return [{ why: [explanation], operations: lost, isKill: true }];
  };
  const findAddsLostInPartitions = (reader: string, missingAmount: number): Shortfall[] => {
    const partitions = schedule.flatMap((fault) => {
      const blockedSenders = 'cuts' in fault ? (fault.cuts[reader] ?? []) : [];
      const period: PartitionWindow = {
        blockedSenders,
        from: fromSeconds(fault.from),
        to: fromSeconds(fault.to),
      };
      const hasDroppedMessage = messages.list.some(
        ({ src, dest, sentAt, arrivedAt }) =>
          dest === reader && arrivedAt.length === 0 && isSenderBlocked(src, sentAt, period),
      );
      return hasDroppedMessage ? [period] : [];
    });
    const missed = adds.filter(({ node, endedAt }) =>
      partitions.some((period) => isSenderBlocked(node, endedAt, period)),
    );
    if (sumDeltas(missed) !== missingAmount) return [];
    const groups = [
      ...groupBy(partitions, ({ blockedSenders }) => formatWordList(blockedSenders.toSorted())),
    ];
    const clauses = groups.map(([senders, periods]) => {
      const times = periods.map(
        ({ from, to }) => `from ${formatReportTime(from)} to ${formatReportTime(to)}`,
      );
      return `from ${senders} to ${reader} ${formatWordList(times)}`;
    });
    const senders = groups.length === 1 ? groups[0]![0] : 'the blocked nodes';
    const explanation = `A partition blocked messages ${clauses.join(', and ')}. The adds accepted by ${senders} during that time total ${sumDeltas(missed)}`;
    return [{ why: [explanation], operations: missed }];
  };
  return ({ value, process }) => {
    const missingAmount = total - Number(value);
    if (adds.length === 0 || !missingAmount || !isRecordingComplete) return undefined;
    const reader = getNodeForProcess([process ?? []].flat()[0] ?? 0, options);
    return (
      findAddsLostInKills(missingAmount)[0] ?? findAddsLostInPartitions(reader, missingAmount)[0]
    );
  };
}

/** A period during which a partition blocked messages from some senders to one node. */
interface PartitionWindow {
  blockedSenders: readonly string[];
  from: Microseconds;
  to: Microseconds;
}

function isSenderBlocked(
  node: string,
  time: Microseconds,
  { blockedSenders, from, to }: PartitionWindow,
): boolean {
  return blockedSenders.includes(node) && time >= from && time <= to;
}

const sumDeltas = (adds: readonly { by: number }[]) => adds.reduce((sum, { by }) => sum + by, 0);
