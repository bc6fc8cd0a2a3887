import type { HistoryEvent } from '../../history/history.ts';
import { keyword, keywordMap, printEdn, set } from './print-edn.ts';

/** Workloads whose values are lists of micro-operations, such as `[[:append 9 1] [:r 8 nil]]`. */
const MICRO_OPERATION_WORKLOADS = new Set(['kafka', 'txn-list-append', 'txn-rw-register']);

/**
 * Formats an event as a line of Maelstrom's `history.edn`.
 *
 * @param workload the name of a built-in workload, or `undefined` for a custom workload
 */
export function formatEventAsEdn(event: HistoryEvent, workload: string | undefined): string {
  const { index, time, type, process, f, value: _value, error, ...rest } = event;
  let text =
    `{:index ${index}, :time ${time}, :type :${type}, :process ${printEdn(keyword(process))}, ` +
    `:f ${printEdn(keyword(f))}, :value ${printEdn(convertValue(event, workload))}`;
  for (const [key, value] of Object.entries(rest)) {
    if (value !== undefined) text += `, ${printEdn(keyword(key))} ${printEdn(value)}`;
  }
  return error === undefined
    ? `${text}}`
    : `${text}, :error ${printEdn(withLeadingKeyword(error))}}`;
}

function convertValue({ type, process, f, value }: HistoryEvent, workload = ''): unknown {
  if (process === 'nemesis') return convertNemesisValue(value);
  if (workload === 'echo' && type === 'ok') return keywordMap(value as object);
  const hasMicroOperations = MICRO_OPERATION_WORKLOADS.has(workload) && f !== 'assign';
  return hasMicroOperations && Array.isArray(value) ? value.map(withLeadingKeyword) : value;
}

/** Maelstrom records a partition as `[:isolated {"n0" #{"n1" "n2"}}]`. */
function convertNemesisValue(value: unknown): unknown {
  if (!Array.isArray(value)) return keyword(value);
  const [name, cuts] = value as [string, Record<string, string[]>];
  return [keyword(name), new Map(Object.entries(cuts).map(([node, peers]) => [node, set(peers)]))];
}

/** Converts `"name"` to `:name`, and `["name", ...rest]` to `[:name ...rest]`. */
function withLeadingKeyword(value: unknown): unknown {
  if (!Array.isArray(value)) return keyword(value);
  return value.map((item, index) => (index === 0 ? keyword(item) : item));
}
