import type { Evidence } from '../../checkers/finding.ts';
import type { SendLine } from '../../results/read-journal.ts';
import { getEvidenceEvents } from '../diagnosis/evidence-events.ts';
import { select, type Selection } from './exchanges.ts';
import { type ClientOperation, type ExcerptRule, selectOperation } from './rule.ts';
import type { Nanoseconds } from '../../cluster/time/clock.ts';

const MAX_OPERATIONS = 4;
/** The maximum traffic of each operation. It is lower if more than two share the excerpt. */
const MAX_TRAFFIC = 4;
const MAX_SHARED_TRAFFIC = 3;

/** Chooses the operations that the checker names, and their nodes' traffic. */
export function createEvidenceRule(evidence: Evidence): ExcerptRule | undefined {
  const indices = rankEvents(evidence);
  if (indices.length === 0) return undefined;
  const operationByEvent = new Map<number, ClientOperation>();
  return {
    observe(operation, { index }) {
      if (indices.includes(index)) operationByEvent.set(index, operation);
    },
    select() {
      const distinct = new Set(indices.flatMap((index) => operationByEvent.get(index) ?? []));
      const operations = [...distinct].slice(0, MAX_OPERATIONS);
      const trafficLimit = operations.length > 2 ? MAX_SHARED_TRAFFIC : MAX_TRAFFIC;
      const selections = operations.map((operation) => selectOperation(operation, trafficLimit));
      return [
        ...selections.map(([request]) => request),
        ...selectMissedPoll(evidence, operations[0]?.endedAt ?? 0),
        ...selections.map(([, traffic]) => traffic),
      ];
    },
  };
}

/** Returns the history indices in the evidence: its own event, the wrong events, and the rest. */
function rankEvents(evidence: Evidence): number[] {
  const indices = getEvidenceEvents(evidence)
    .toSorted((a, b) => Number(b.isWrong) - Number(a.isWrong))
    .map(({ event }) => event);
  return evidence.event === undefined ? indices : [evidence.event, ...indices];
}

/**
 * The checker names no poll for a Kafka message that no poll returned, so this selects the first
 * poll that could have returned it.
 */
function selectMissedPoll({ picture, log, offset }: Evidence, since: Nanoseconds): Selection[] {
  const wasNeverPolled =
    picture?.kind === 'log' && picture.rows.some((row) => row.isWrong && row.polled === 0);
  if (!wasNeverPolled) return [];
  const coversOffset = ({ time, body }: SendLine) =>
    body.type === 'poll' && time >= since && Object(body.offsets)[String(log)] <= Number(offset);
  return [select('first', 1, coversOffset)];
}
