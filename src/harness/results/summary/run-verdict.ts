import { getSentences } from '../../checkers/printable-result.ts';
import { clip } from '../../../node/wire/quote.ts';
import {
  type Finding,
  getFindingValidity,
  type Rules,
  type Validity,
} from '../../checkers/finding.ts';
import { getValidity, type Results, type Verdict } from '../../checkers/checker.ts';
import { hasType, type FindingType, isLikelyCause } from '../../checkers/finding-types.ts';
import { inferRules, type SavedRun } from '../saved-run.ts';

/** Findings quote what nodes sent, which can have any length. `results.json` has the full text. */
const MAX_SENTENCE_LENGTH = 1000;

export const clipSentence = (sentence: string) => clip(sentence, MAX_SENTENCE_LENGTH);

/** Maelstrom's exit code for each verdict. */
export const exitStatuses = new Map<Validity, number>([
  [true, 0],
  [false, 1],
  ['unknown', 2],
]);

/** A short summary of a test result, followed by the likely cause if one is known. */
export interface ResultSummary {
  text: string;
  /** The type of the finding that determined the verdict, if any. */
  finding?: string;
}

/** Ends the headline of a test that only the default rules keep from passing. */
export const MAELSTROM_ACCEPTS = 'Maelstrom accepts this history';

/** Returns whether the default rules decide the verdict, and keep a test from passing although Maelstrom would pass it. */
export function overridesMaelstrom(
  results: Parameters<typeof getValidity>[0],
  rules: Rules,
): boolean {
  return rules === 'default' && results['valid?'] === true && getValidity(results, rules) !== true;
}

/**
 * Summarizes the first finding that determines the verdict or, for a valid test, what the checker
 * verified.
 */
export function summarizeResults(
  results: Pick<Results, 'findings' | 'valid?' | 'strictly-valid?' | 'success'>,
  rules: Rules,
): ResultSummary {
  const valid = getValidity(results, rules);
  const deciding = putInvalidMessagesFirst(results.findings).filter(
    (item) => valid !== true && getFindingValidity(item, rules) === valid,
  );
  // A likely cause only takes on the verdict, and can be unrelated to the failure.
  const finding = deciding.find((item) => !isLikelyCause(item)) ?? deciding[0];
  if (!finding) return { text: results.success ?? '' };
  const text = formatWithCause(finding, finding.sentence ?? finding.problem);
  return {
    text: overridesMaelstrom(results, rules)
      ? `${text.replace(/\.$/, '')}. ${MAELSTROM_ACCEPTS}`
      : text,
    finding: finding.type,
  };
}

/** Appends the first known cause of a finding to a sentence. */
export function formatWithCause({ evidence }: Finding, sentence: string): string {
  const [cause] = evidence.flatMap((item) => getSentences(item).precededBy);
  const text = clipSentence(sentence.replace(/\.$/, ''));
  return cause ? `${text}. ${clipSentence(cause)}` : text;
}

/**
 * The harness ignores a node after its first invalid message, which can cause any other failure.
 * Only the reasons that a run has no verdict at all stay in front.
 */
export function putInvalidMessagesFirst(findings: readonly Finding[]): Finding[] {
  if (!findings.some((finding) => hasType(finding, 'not heard'))) return [...findings];
  const lowestToHighest: FindingType[] = ['not heard', 'stopped', 'not repeatable'];
  const getRank = (finding: Finding) => lowestToHighest.findIndex((type) => hasType(finding, type));
  return findings.toSorted((a, b) => getRank(b) - getRank(a));
}

/** Returns the verdict and its reason. */
export function getRunVerdict(results: Results, rules: Rules): Verdict {
  const valid = getValidity(results, rules);
  return {
    'valid?': valid,
    reason: valid === true ? null : summarizeResults(results, rules).text,
  };
}

/** Returns the summary of a saved run. Supports runs saved by earlier versions. */
export function summarizeSavedRun(run: SavedRun, results: Partial<Results> = {}): string {
  const { findings, summary = [], success } = results;
  const isCurrentFormat = success !== undefined && findings !== undefined;
  if (isCurrentFormat) return summarizeResults(results as Results, inferRules(run, results)).text;
  return run.verdict.reason ?? summary.map(([, text]) => text).join('; ');
}
