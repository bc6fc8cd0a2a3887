import { formatWordList } from '../../utils/format.ts';
import { formatReportTime } from '../report-data.ts';
import type { Comparison, JournalEvent } from './comparison-data.ts';

type NextEvents = readonly (JournalEvent | undefined)[];

/**
 * Returns sentences that describe where and how two runs diverge.
 *
 * @param next The first event of each run after the common prefix, if any.
 * @param lastCommonMessage The last message that the diverging sender received in both runs.
 * @param isInOther For each event in `next`, whether the other run has it later at the same
 *   timestamp.
 */
export function describeDivergence(
  next: NextEvents,
  options: Comparison['options'],
  lastCommonMessage: JournalEvent | undefined,
  isInOther: readonly boolean[] = [],
): string[] {
  return [
    describeNextEvents(next, isInOther),
    ...(lastCommonMessage
      ? [
          `In both runs, the last message that ${lastCommonMessage.dest} received before the divergence was ${lastCommonMessage.name} from ${lastCommonMessage.src} at ${formatReportTime(lastCommonMessage.at)}.`,
        ]
      : []),
    ...describeOptionChanges(options),
  ];
}

/** Returns a sentence that lists the options that differ, if any do. */
export function describeOptionChanges(options: Comparison['options']): string[] {
  const differing = options.map(
    ([name, valueInA, valueInB]) => `${name} (${valueInA} in A, ${valueInB} in B)`,
  );
  return differing.length > 0
    ? [`The runs used different options: ${formatWordList(differing)}.`]
    : [];
}

function describeNextEvents([a, b]: NextEvents, isInOther: readonly boolean[]): string {
  if (!a && !b) return 'The runs are identical: every message is the same.';
  const until = Math.min(a?.at ?? Infinity, b?.at ?? Infinity);
  const intro =
    until < 0
      ? 'The runs diverge before the workload starts.'
      : `The runs are identical until ${formatReportTime(until)}.`;
  if (!a || !b) return `${intro} Then ${a ? 'B' : 'A'} ends and ${a ? 'A' : 'B'} continues.`;
  const hasSameEnvelope = (['type', 'at', 'src', 'dest', 'name'] as const).every(
    (field) => a[field] === b[field],
  );
  if (hasSameEnvelope && a.type === 'send') {
    return `${intro} Then ${a.src} sends ${a.name} to ${a.dest} in both runs, but the contents differ.`;
  }
  if (a.at === b.at && isInOther[0] !== isInOther[1]) {
    const [extraEvent, side, otherSide] = isInOther[0] ? [b, 'B', 'A'] : [a, 'A', 'B'];
    return `${intro} Then ${describeJournalEvent(extraEvent)} in ${side}, but not in ${otherSide}.`;
  }
  if (a.at === b.at)
    return `${intro} Then ${describeJournalEvent(a)} in A, but ${describeJournalEvent(b)} in B.`;
  const [first, second, side, otherSide] = a.at < b.at ? [a, b, 'A', 'B'] : [b, a, 'B', 'A'];
  return `${intro} Then ${describeJournalEvent(first)} in ${side}, but not in ${otherSide}. The next event in ${otherSide} is at ${formatReportTime(second.at)}, when ${describeJournalEvent(second)}.`;
}

function describeJournalEvent({ type, src, dest, name }: JournalEvent): string {
  return type === 'send'
    ? `${src} sends ${name} to ${dest}`
    : `${dest} receives ${name} from ${src}`;
}
