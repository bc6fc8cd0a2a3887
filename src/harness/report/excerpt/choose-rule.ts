import type { Finding } from '../../checkers/finding.ts';
import { getFindingTraits, hasType } from '../../checkers/finding-types.ts';
import type { HistoryEvent } from '../../history/history.ts';
import type { SavedRunRecord } from '../../results/saved-run.ts';
import { getNodeForProcess, resolveTestWorkload } from '../../runner/test-options.ts';
import { type ClientOperation, type ExcerptRule, selectOperation } from './rule.ts';
import { SumRule } from './sum-rule.ts';
import { createEvidenceRule } from './evidence-rule.ts';
import { createMissingValueRule } from './missing-value-rule.ts';

/** The maximum number of messages that follow the request of an operation that didn't succeed. */
const MAX_FAILURE_TRAFFIC = 6;

/** Returns the rule that chooses the messages for a finding, or `undefined` if none applies. */
export function chooseRule(finding: Finding, run: SavedRunRecord): ExcerptRule | undefined {
  const { options, results } = run;
  const [evidence = {}] = finding.evidence;
  const { isMissingValue, isDelay } = getFindingTraits(finding.type);
  const { adding, departures } = resolveTestWorkload(options);
  if (evidence.picture?.kind === 'sums') return new SumRule(evidence.event);
  if ((isMissingValue || hasType(finding, 'not converged')) && adding && 'value' in evidence) {
    const readers = [evidence.process ?? []].flat().map((id) => getNodeForProcess(id, options));
    const nodes = [readers, evidence.node ?? []].flat();
    return createMissingValueRule(evidence.value, adding, nodes, run);
  }
  if (isDelay) return createFailureRule(({ error }) => error === 'net-timeout');
  if (hasType(finding, 'unavailable')) return createFailureRule(({ f }) => !departures?.has(f));
  if (hasType(finding, 'no success')) {
    const neverSucceeded = (f: string) => !results.stats['by-f'][f]?.['valid?'];
    return createFailureRule(({ f }) => neverSucceeded(f) && !departures?.has(f));
  }
  return createEvidenceRule(evidence);
}

/** Chooses the first matching operation that didn't succeed, and its node's traffic. */
function createFailureRule(matches: (event: HistoryEvent) => boolean): ExcerptRule {
  let failed: ClientOperation | undefined;
  return {
    observe(operation, event) {
      if (event.type !== 'invoke' && event.type !== 'ok' && matches(event)) failed ??= operation;
    },
    select: () => (failed ? selectOperation(failed, MAX_FAILURE_TRAFFIC) : []),
  };
}
