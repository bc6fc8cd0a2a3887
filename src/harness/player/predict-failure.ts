import { getFindingTraits, hasType } from '../checkers/finding-types.ts';
import { stringifyExact } from '../../node/wire/json/exact-json.ts';
import { groupBy } from '../utils/group-by.ts';
import type { Finding } from '../checkers/finding.ts';
import type { ClientNodeNames } from '../checkers/checker.ts';
import { formatWordList } from '../utils/format.ts';
import type { ScenarioTarget } from '../stepper/stepper.ts';
import { type ScenarioEnding, getHint } from '../scenario/final-operations.ts';
import { completeScenario } from '../scenario/fault-free-run.ts';
import { appendHint, summarizeFinding } from '../scenario/findings.ts';

/** A failure that will occur even if no further faults are injected. */
export interface FailurePrediction {
  /** A description, such as `Even without further faults, n2 will never receive value 0`. */
  text: string;
  /** The 1-based number of the step after which the failure is predicted. */
  since: number;
}

/**
 * Predicts whether a scenario fails if it continues without faults, and finds the responsible step
 * by binary search. This is a generator so that the page stays responsive.
 *
 * @returns `undefined` if the fault-free continuation passes
 */
export function* predictFailure(
  subject: ScenarioTarget,
  choices: readonly string[],
): Generator<void, FailurePrediction | undefined> {
  const ending = yield* completeScenario(subject, choices);
  if (ending.findings.length === 0) return undefined;
  let [good, bad] = [0, choices.length];
  while (bad - good > 1) {
    const middle = Math.floor((good + bad) / 2);
    const prefixEnding = yield* completeScenario(subject, choices.slice(0, middle));
    if (prefixEnding.findings.length === 0) good = middle;
    else bad = middle;
  }
  const hint = getHint(subject, ending, ending.findings[0]!);
  return { text: appendHint(describePrediction(ending), hint), since: bad };
}

function describePrediction({ findings, asked, isIntermittent }: ScenarioEnding): string {
  const clauses = findings.flatMap((finding) => {
    const { type, name, problem, sentence = problem, evidence } = finding;
    if (getFindingTraits(type).isMissingValue && !isIntermittent)
      return describeMissingValues(finding, asked);
    if (hasType(finding, 'stopped'))
      return `${formatWordList(evidence.map(({ value }) => String(value)))} will stop. ${summarizeFinding(finding)}`;
    return hasType(finding, 'deadlock')
      ? `the run will end in a ${name}`
      : `the run will fail: ${sentence.replace(/\.$/, '')}`;
  });
  return `Even without further faults, ${clauses.join('; ')}`;
}

/** Describes missing values. Values that are missing from the same nodes share one clause. */
function describeMissingValues(
  { evidence }: Finding,
  { nameOf, count }: ClientNodeNames,
): string[] {
  const byNodes = groupBy(evidence, ({ process = [] }) => {
    const nodes = new Set([process].flat().map(nameOf));
    return nodes.size === count ? 'nobody' : formatWordList([...nodes].toSorted());
  });
  return [...byNodes].map(([nodes, missing]) => {
    const values = formatWordList(missing.map(({ value }) => stringifyExact(value)));
    const valueList = `value${missing.length > 1 ? 's' : ''} ${values}`;
    return nodes === 'nobody'
      ? `no node will ever return ${valueList}`
      : `${nodes} will never receive ${valueList}`;
  });
}
