import { compareRuns } from '../report/compare/compare-runs.ts';
import { toComparisonPage } from '../report/report-page.ts';
import { formatRunState, type ListedRun } from '../results/list-runs.ts';
import { formatLocalTimestamp, getRunUrlPath } from './run-names.ts';

/** Maximum number of other runs that the comparison page offers. */
const MAX_OTHER_RUNS = 12;

/**
 * Returns the finished simulated runs that have the same workload and seed as the given run, in the
 * order of `runs`.
 */
export function findComparableRuns(
  { name, workload, run }: ListedRun,
  runs: readonly ListedRun[],
): ListedRun[] {
  if (!run?.isSimulated || !('verdict' in run)) return [];
  return runs.filter(
    (other) =>
      other.name !== name &&
      other.workload === workload &&
      other.run?.isSimulated &&
      'verdict' in other.run &&
      other.run.options.seed === run.options.seed,
  );
}

/**
 * Returns the URL of the page that compares `run` with `other`. Without `other`, the server picks
 * the closest comparable run.
 */
export function getComparisonUrl(run: ListedRun, other?: ListedRun): string {
  return `/compare?run=${getRunUrlPath(run)}${other ? `&with=${getRunUrlPath(other)}` : ''}`;
}

/**
 * Picks the most recent earlier run, or else the oldest later run. Prefers runs with the same
 * options, because then only the code can differ.
 */
function pickBaselineRun(
  { name, run }: ListedRun,
  others: readonly ListedRun[],
): ListedRun | undefined {
  const options = JSON.stringify(run?.options);
  const withSameOptions = others.filter(
    (candidate) => JSON.stringify(candidate.run?.options) === options,
  );
  const candidates = withSameOptions.length > 0 ? withSameOptions : others;
  return candidates.find((candidate) => candidate.name < name) ?? candidates.at(-1);
}

/**
 * Renders the page that compares two runs. Returns `undefined` if the run does not exist
 * or has no matching comparable run.
 */
export function renderRunComparison(
  runs: readonly ListedRun[],
  name = '',
  otherName?: string,
): string | undefined {
  const run = runs.find((candidate) => getRunUrlPath(candidate) === name);
  const others = run ? findComparableRuns(run, runs) : [];
  const other = otherName
    ? others.find((candidate) => getRunUrlPath(candidate) === otherName)
    : run && pickBaselineRun(run, others);
  if (!run || !other) return undefined;
  const linkTo = (folder: string) => `/${getRunUrlPath(folder === run.folder ? run : other)}/`;
  const comparison = compareRuns([other.folder, run.folder], linkTo);
  return toComparisonPage({
    ...comparison,
    others: others.slice(0, MAX_OTHER_RUNS).map((candidate) => ({
      title: `${formatLocalTimestamp(candidate.run?.startedAt ?? '')}, ${formatRunState(candidate.state)}`,
      address: getComparisonUrl(run, candidate),
      isChosen: candidate === other,
    })),
  });
}
