import { basename } from 'node:path';
import { compareRuns } from '../report/compare/compare-runs.ts';
import { toComparisonPage } from '../report/report-page.ts';
import { formatRunState, type ListedRun } from '../results/list-runs.ts';
import { formatLocalTimestamp, getRunUrlPath } from './run-names.ts';

/** Maximum number of other runs that the comparison page offers. */
const MAX_OTHER_RUNS = 12;

const isFinished = ({ run }: ListedRun) => run !== undefined && 'verdict' in run;

/** Returns the other finished runs of a finished run's workload, in the order of `runs`. */
export function findComparableRuns(listed: ListedRun, runs: readonly ListedRun[]): ListedRun[] {
  if (!isFinished(listed)) return [];
  return runs.filter(
    (other) =>
      other.name !== listed.name && other.workload === listed.workload && isFinished(other),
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
 * Picks the most recent earlier run, or else the oldest later run, among those that are most
 * alike. If the options and the seed are the same, only the code can differ.
 */
function pickBaselineRun(listed: ListedRun, others: readonly ListedRun[]): ListedRun | undefined {
  const traits: ((run: ListedRun['run']) => unknown)[] = [
    (run) => run?.isSimulated,
    (run) => run?.options.seed,
    (run) => JSON.stringify({ ...run?.options, seed: undefined }),
  ];
  const candidates = traits.reduce((remaining, getTrait) => {
    const alike = remaining.filter(({ run }) => getTrait(run) === getTrait(listed.run));
    return alike.length > 0 ? alike : remaining;
  }, others);
  return candidates.find((candidate) => candidate.name < listed.name) ?? candidates.at(-1);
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
    others: others
      .filter((candidate, index) => index < MAX_OTHER_RUNS || candidate === other)
      .map((candidate) => ({
        title: `${basename(candidate.run?.node.bin ?? '')}, ${formatLocalTimestamp(candidate.run?.startedAt ?? '')}, ${formatRunState(candidate.state)}`,
        address: getComparisonUrl(run, candidate),
        isChosen: candidate === other,
      })),
  });
}
