import { hasType } from '../checkers/finding-types.ts';
import { getSentences } from '../checkers/printable-result.ts';
import { type ClientNodeNames, formatValueList, unnamedNodes } from '../checkers/checker.ts';
import { FinalReadTracker } from '../checkers/workloads/final-read-tracker.ts';
import { MUTATION_NOTE } from '../checkers/linearizability/check-linearizability.ts';
import type { Finding } from '../checkers/finding.ts';
import {
  getImpliedModels,
  toCanonicalModels,
  WELL_KNOWN_MODELS,
} from '../checkers/transactions/consistency-models.ts';
import { MISSED_OWN_WRITE } from '../checkers/transactions/anomalies/missed-own-writes.ts';
import type { HistoryEvent } from '../history/history.ts';
import { HistoryOperationTracker } from '../history/operation-tracker.ts';
import { formatWordList } from '../utils/format.ts';
import { getBuiltInWorkload } from '../workloads/built-in.ts';
import { resolveWorkloadSettings, withSettings } from '../workloads/generators/settings.ts';
import type { Workload } from '../workloads/workload.ts';

/**
 * Runs a workload's checker on a client history, and returns its violations and inconclusive
 * results. A final read that failed or has no reply is a violation.
 *
 * @param warn Receives the checker's warnings that also apply to a short history.
 */
export function getHistoryFindings(
  workload: Workload,
  history: Iterable<HistoryEvent>,
  nodes?: ClientNodeNames,
  warn?: (text: string) => void,
): Finding[] {
  const operations = new HistoryOperationTracker();
  const checker = workload.createChecker(resolveWorkloadSettings(workload));
  const finalReads = new FinalReadTracker();
  for (const event of history) {
    const operation = operations.add(event);
    if (!operation) continue;
    const phase = operation.outcome === 'open' ? 'begin' : 'end';
    checker[phase]?.(operation);
    if (workload.reading?.has(operation.f)) finalReads[phase](operation);
  }
  const { nameOf } = nodes ?? unnamedNodes;
  const failedReads = finalReads.createFailureFinding(nodes ?? unnamedNodes);
  const readers = failedReads.evidence.map(({ process }) => nameOf(process as number));
  const name = `the final read on ${formatWordList(readers)} failed or timed out`;
  const findings = checker
    .conclude(nodes)
    .findings.filter(({ type }) => failedReads.count === 0 || type !== failedReads.type);
  for (const { type, count, problem } of findings)
    if (type === MISSED_OWN_WRITE && count > 0) warn?.(problem);
  return [...findings, { ...failedReads, name }].filter(
    ({ count, strict }) => count > 0 && strict !== true,
  );
}

/** Returns the violations in a client history. See `getHistoryFindings`. */
export function checkClientHistory(...args: Parameters<typeof getHistoryFindings>): Finding[] {
  return getHistoryFindings(...args).filter(({ strict }) => strict === false);
}

/** Returns the strongest well-known model that is weaker than the workload's and allows a history. */
export function findWeakerModel(
  workload: Workload,
  history: readonly HistoryEvent[],
): string | undefined {
  const { consistencyModels } = resolveWorkloadSettings(workload);
  if (!consistencyModels || !getBuiltInWorkload(workload)) return undefined;
  const implied = getImpliedModels(toCanonicalModels(consistencyModels as string[]));
  const allowsHistory = (model: string) =>
    checkClientHistory(withSettings(workload, { consistencyModels: [model] }), history).length ===
    0;
  return WELL_KNOWN_MODELS.find((model) => implied.has(model) && allowsHistory(model));
}

/** Joins a violation and its hint, for output that has only one string for each violation. */
export const appendHint = (text: string, hint: string | undefined) =>
  hint ? `${text}. ${hint}` : text;

/** Describes a violation in a sentence without a period, such as `A value was lost: 7`. */
export function summarizeFinding(finding: Finding): string {
  const { type, name, problem, sentence, evidence, count } = finding;
  const { why } = getSentences(evidence[0] ?? {});
  const ownText = name ?? (hasType(finding, 'stopped') ? why[0] : undefined);
  if (ownText !== undefined) return ownText;
  const values = evidence.map(({ value }) => value).filter((value) => value !== undefined);
  const details = !sentence && values.length > 0 ? `: ${formatValueList(values, count)}` : '';
  const text =
    (sentence || problem || 'The checker found a violation').replace(/\.$/, '') + details;
  // The type is stable, so tests and searches can match it.
  const summary = text.includes(type) ? text : `${text} (${type})`;
  return why.includes(MUTATION_NOTE) ? appendHint(summary, MUTATION_NOTE) : summary;
}
