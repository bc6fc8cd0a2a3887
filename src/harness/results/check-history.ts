import { createUnknownFinding } from '../checkers/finding.ts';
import type { ClientNodeNames, Results } from '../checkers/checker.ts';
import type { AvailabilityGoal } from '../checkers/operation-counter.ts';
import { TestChecker } from '../checkers/test-checker.ts';
import type { Settings } from '../workloads/generators/settings.ts';
import type { Workload } from '../workloads/workload.ts';
import { isFromUnfinishedRun } from './find-history.ts';
import { isJepsenHistory, readHistory } from './read-lines.ts';

/**
 * Runs the workload's checker on a saved history.
 *
 * @throws UsageError if the file can't be read or isn't a history of this workload
 */
export function checkHistory(
  file: string,
  workload: Workload,
  settings: Settings,
  goal?: AvailabilityGoal,
  nodes?: ClientNodeNames,
): Results {
  const check = ({ requiresEnd }: { requiresEnd: boolean }) => {
    const checker = new TestChecker(workload.createChecker(settings), goal, nodes);
    for (const _event of readHistory(file, workload, checker.add));
    const missing = requiresEnd ? checker.describeTruncation(workload) : undefined;
    return checker.conclude(
      {},
      missing === undefined ? undefined : createUnknownFinding('stopped', missing),
    );
  };
  if (!isJepsenHistory(file)) return check({ requiresEnd: true });
  const results = check({ requiresEnd: false });
  // Data that looks lost needs the final operations, but no later event can undo a duplicate ID.
  const hasLastingAnomaly =
    !workload.hasFinalOperations &&
    results.workload['valid?'] === false &&
    results['strictly-valid?'] === false;
  return !hasLastingAnomaly && isFromUnfinishedRun(file) ? check({ requiresEnd: true }) : results;
}
