// Scripts read `results.edn` with `grep` and even by line number, so the nesting and the key order
// in this file must match Maelstrom's.
import { parseExact } from '../../../node/wire/json/exact-json.ts';
import type { Validity } from '../../checkers/finding.ts';
import type { OutcomeCounts, Results } from '../../checkers/checker.ts';
import type { StaleValue } from '../../checkers/workloads/set-elements.ts';
import type { HistoryEvent } from '../../history/history.ts';
import { float, keyword, keywordMap, list, prettyPrintEdn, set, TaggedMap } from './print-edn.ts';

/** The number of delivered messages, split into client traffic and traffic between servers. */
export interface ReceivedCounts {
  clients: number;
  servers: number;
}

interface RunSummary {
  /** The name of a built-in workload, or `undefined` for a custom workload. */
  workload: string | undefined;
  /** The verdict that determines the exit status. */
  validity: Validity;
  results: Results;
  received: ReceivedCounts;
  findEvents: FindEvents;
}

/** Returns the history events that have the given indices. */
type FindEvents = (indices: ReadonlySet<number>) => ReadonlyMap<number, HistoryEvent>;

type WorkloadResults = Results['workload'];

/** Formats the results of a run as the contents of Maelstrom's `results.edn`. */
export function formatResultsAsEdn(summary: RunSummary): string {
  const { workload, validity, results, received, findEvents } = summary;
  const { stats, availability, net } = results;
  const alwaysValid = createSection({ 'valid?': true });
  const byF = Object.entries(stats['by-f']).map(([f, counts]) => [
    f,
    createSection(orderCounts(counts)),
  ]);
  const convertResults =
    RESULT_CONVERTERS.get(workload) ?? ((workloadResults: WorkloadResults) => workloadResults);
  const edn = createSection({
    // These three checkers never fail in Maelstrom. They are here to preserve the line numbers.
    perf: createSection({
      'latency-graph': alwaysValid,
      'rate-graph': alwaysValid,
      'valid?': true,
    }),
    timeline: alwaysValid,
    exceptions: alwaysValid,
    stats: createSection({ ...orderCounts(stats), 'by-f': keywordMap(Object.fromEntries(byF)) }),
    availability: createSection({
      'valid?': availability['valid?'],
      'ok-fraction': float(availability['ok-fraction']),
    }),
    net: net && convertNet(net, received, stats.count > 0),
    workload: createSection(convertResults(results.workload, findEvents)),
    'valid?': validity,
  });
  return `${prettyPrintEdn(edn)}\n`;
}

/** Returns a map with keyword keys, in which the verdict `unknown` is a keyword too. */
function createSection(fields: { 'valid?': Validity; [key: string]: unknown }): unknown {
  return keywordMap({ ...fields, 'valid?': keyword(fields['valid?']) });
}

function orderCounts(counts: OutcomeCounts) {
  return {
    'valid?': counts['valid?'],
    count: counts.count,
    'ok-count': counts['ok-count'],
    'fail-count': counts['fail-count'],
    'info-count': counts['info-count'],
  };
}

function convertNet(
  { clients, servers }: NonNullable<Results['net']>,
  received: ReceivedCounts,
  hasOperations: boolean,
): unknown {
  const counts = (sent: number, delivered: number, perOperation?: number) =>
    keywordMap({
      'send-count': sent,
      'recv-count': delivered,
      'msg-count': sent,
      'msgs-per-op': hasOperations && perOperation !== undefined ? float(perOperation) : undefined,
    });
  return createSection({
    all: counts(
      clients['msg-count'] + servers['msg-count'],
      received.clients + received.servers,
      clients['msgs-per-op'] + servers['msgs-per-op'],
    ),
    clients: counts(clients['msg-count'], received.clients),
    servers: counts(servers['msg-count'], received.servers, servers['msgs-per-op']),
    'valid?': true,
  });
}

const toList = (values: unknown) => list(values as unknown[]);
const toKeywords = (names: unknown = []) => (names as string[]).map(keyword);

/**
 * Converts an object whose keys are serialized JSON, such as `"0.5"`, to a map with the parsed
 * keys.
 */
function parseKeys(object: unknown): Map<unknown, unknown> {
  return new Map(Object.entries(object as object).map(([key, value]) => [parseExact(key), value]));
}

/** JavaScript objects list the integer keys 0 and 1 first, so the quantiles must be sorted again. */
function convertQuantiles(quantiles: unknown): unknown {
  return (
    quantiles && new Map([...parseKeys(quantiles)].toSorted(([a], [b]) => Number(a) - Number(b)))
  );
}

function convertSetResults(
  workloadResults: WorkloadResults,
  findEvents: FindEvents,
): WorkloadResults {
  return {
    'worst-stale': convertStaleValues(workloadResults['worst-stale'] as StaleValue[], findEvents),
    // Jepsen 0.3.7 never counts a duplicate. The `repeated` finding reports them.
    'duplicated-count': 0,
    'valid?': workloadResults['valid?'],
    'lost-count': workloadResults['lost-count'],
    lost: toList(workloadResults['lost']),
    'stable-count': workloadResults['stable-count'],
    'stale-count': workloadResults['stale-count'],
    stale: toList(workloadResults['stale']),
    'never-read-count': workloadResults['never-read-count'],
    'stable-latencies': convertQuantiles(workloadResults['stable-latencies']),
    'attempt-count': workloadResults['attempt-count'],
    'lost-latencies': convertQuantiles(workloadResults['lost-latencies']),
    'never-read': toList(workloadResults['never-read']),
    duplicated: new Map(),
  };
}

function convertStaleValues(values: readonly StaleValue[], findEvents: FindEvents): unknown {
  const events = findEvents(
    new Set(values.flatMap((stale) => [stale.known.index, stale['last-absent'].index])),
  );
  const toOperation = ({ index }: StaleValue['known']) => {
    const { time, type, process, f, value = null, 'final?': isFinal } = events.get(index)!;
    return new TaggedMap('jepsen.history.Op', {
      index,
      time,
      type: keyword(type),
      process,
      f: keyword(f === 'read' ? f : 'add'), // Maelstrom checks a broadcast as an add.
      value,
      'final?': isFinal,
    });
  };
  return list(
    values.map((stale) =>
      keywordMap({
        element: stale.element,
        outcome: keyword('stable'),
        'stable-latency': stale['stable-latency'],
        'lost-latency': null,
        known: toOperation(stale.known),
        'last-absent': toOperation(stale['last-absent']),
      }),
    ),
  );
}

function convertCounterResults(workloadResults: WorkloadResults): WorkloadResults {
  return {
    'valid?': workloadResults['valid?'],
    'final-reads': toList(workloadResults['final-reads']),
    acceptable: toList(workloadResults['acceptable']),
  };
}

function convertKafkaResults(workloadResults: WorkloadResults): WorkloadResults {
  return {
    'valid?': workloadResults['valid?'],
    'bad-error-types': list(toKeywords(workloadResults['bad-error-types'])),
  };
}

function convertRegisterResults(workloadResults: WorkloadResults): WorkloadResults {
  const verdicts = Object.entries(
    workloadResults['results'] as Record<string, { 'valid?': Validity }>,
  );
  const results = verdicts.map(([key, verdict]): [unknown, unknown] => [
    /^-?\d+$/.test(key) ? parseExact(key) : key,
    createSection({ linearizable: createSection(verdict), ...verdict }),
  ]);
  return {
    'valid?': workloadResults['valid?'],
    results: new Map(results),
    failures: workloadResults['failures'],
  };
}

/** Elle adds `-item` to cycles that have no predicate reads, and Maelstrom's workloads have none. */
function toElleName(type: string): string {
  if (type === 'undecided') return 'cycle-search-timeout';
  return type.replace(/^G-(single|nonadjacent)/, '$&-item');
}

function convertTransactionResults(workloadResults: WorkloadResults): WorkloadResults {
  if (workloadResults['valid?'] === true) return { 'valid?': true };
  const types = (workloadResults['anomaly-types'] ?? []) as string[];
  return {
    'valid?': workloadResults['valid?'],
    'anomaly-types': list(toKeywords(types.map(toElleName).toSorted())),
    not: set(toKeywords(workloadResults['not'])),
    'also-not': set(toKeywords(workloadResults['also-not'])),
  };
}

function convertUniqueIdResults(workloadResults: WorkloadResults): WorkloadResults {
  return { ...workloadResults, duplicated: parseKeys(workloadResults['duplicated']) };
}

/**
 * Converts each built-in workload's checker results to Maelstrom's format. Results of other
 * workloads are printed unchanged.
 */
const RESULT_CONVERTERS = new Map<
  string | undefined,
  (workloadResults: WorkloadResults, findEvents: FindEvents) => WorkloadResults
>([
  ['broadcast', convertSetResults],
  ['g-set', convertSetResults],
  ['g-counter', convertCounterResults],
  ['pn-counter', convertCounterResults],
  ['kafka', convertKafkaResults],
  ['lin-kv', convertRegisterResults],
  ['txn-list-append', convertTransactionResults],
  ['txn-rw-register', convertTransactionResults],
  ['unique-ids', convertUniqueIdResults],
]);
