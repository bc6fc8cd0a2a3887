import type { HistoryOperation } from '../../history/operation-tracker.ts';
import { computeQuantiles, getLatency } from './latencies.ts';

export type EventPosition = HistoryOperation['invoked'];

/** The observations of one added value. */
export interface Element {
  value: unknown;
  /** When the add was acknowledged or a read first returned the value, whichever came first. */
  known: EventPosition | undefined;
  /**
   * The latest invocations of a read that returned the value and of a read that didn't
   * (`lastAbsent`).
   */
  lastPresent: EventPosition | undefined;
  lastAbsent: EventPosition | undefined;
  /** The sequence number of the last completed read that returned the value. */
  lastRead: number;
  /**
   * The processes whose final reads omitted the value although it was known before the final reads
   * started.
   */
  missingFrom: number[];
  /** Whether a final read omitted the value, even if the value wasn't known yet. */
  isAbsentFromFinalRead: boolean;
}

/** The added values by outcome. `SetChecker` defines the terms. */
export interface ElementClasses {
  all: readonly Element[];
  stable: readonly Element[];
  /** The stable values that some final read omitted. */
  partiallyReplicated: readonly Element[];
  lost: readonly Element[];
  neverRead: readonly Element[];
}

/** An entry of the `worst-stale` figure. */
export interface StaleValue {
  element: unknown;
  'stable-latency': number;
  known: EventPosition;
  'last-absent': EventPosition;
}

/** The number of values in `worst-stale`, as in Jepsen. */
const WORST_STALE_COUNT = 8;

/** Reads visit most elements, so all properties are set here to give them one shape in V8. */
export function createElement(value: unknown): Element {
  return {
    value,
    known: undefined,
    lastPresent: undefined,
    lastAbsent: undefined,
    lastRead: 0,
    missingFrom: [],
    isAbsentFromFinalRead: false,
  };
}

export function classifyElements(all: readonly Element[]): ElementClasses {
  const stable = all.filter(isStable);
  const unstable = all.filter((element) => !isStable(element));
  return {
    all,
    stable,
    partiallyReplicated: stable.filter(({ missingFrom }) => missingFrom.length > 0),
    lost: unstable.filter(isLost),
    neverRead: unstable.filter((element) => !isLost(element)),
  };
}

export function buildFigures(
  { all, stable, lost, neverRead }: ElementClasses,
  latencies: Record<string, number> | undefined,
): Record<string, unknown> {
  return {
    'attempt-count': all.length,
    'stable-count': stable.length,
    'lost-count': lost.length,
    lost: getSortedValues(lost),
    'never-read-count': neverRead.length,
    'never-read': getSortedValues(neverRead),
    ...(latencies && { 'stable-latencies': latencies }),
    ...(lost.length > 0 && { 'lost-latencies': computeQuantiles(lost.map(getLostLatency)) }),
    ...getStaleFigures(stable),
  };
}

function isStable({ lastPresent, lastAbsent }: Element): boolean {
  return lastPresent !== undefined && (lastAbsent?.index ?? -1) < lastPresent.index;
}

function isLost({ known, lastPresent, lastAbsent }: Element): boolean {
  if (!known || !lastAbsent) return false;
  return (lastPresent?.index ?? -1) < lastAbsent.index && known.index < lastAbsent.index;
}

export const getStableLatency = ({ known, lastAbsent }: Element) => getLatency(known, lastAbsent);
const getLostLatency = ({ known, lastPresent }: Element) => getLatency(known, lastPresent);

/** Describes the stable values that a read omitted after they were known. */
function getStaleFigures(stable: readonly Element[]) {
  const stale = sortByValue(stable.filter((element) => getStableLatency(element) > 0));
  const byLatency = stale.toSorted((a, b) => getStableLatency(a) - getStableLatency(b));
  return {
    'stale-count': stale.length,
    stale: stale.map(({ value }) => value),
    'worst-stale': byLatency
      .slice(-WORST_STALE_COUNT)
      .toReversed()
      .map((element): StaleValue => ({
        element: element.value,
        'stable-latency': getStableLatency(element),
        known: element.known!,
        'last-absent': element.lastAbsent!,
      })),
  };
}

function sortByValue(elements: readonly Element[]): readonly Element[] {
  return elements.every(({ value }) => typeof value === 'number')
    ? elements.toSorted((a, b) => Number(a.value) - Number(b.value))
    : elements;
}

function getSortedValues(elements: readonly Element[]): unknown[] {
  return sortByValue(elements).map(({ value }) => value);
}
