import { formatValidity, type Validity } from '../../checkers/finding.ts';
import type { Verdict } from '../../checkers/checker.ts';
import { toPrintableText } from '../../utils/format.ts';
import { plainScreen, type Screen } from './screen.ts';

/** Formats the first line of a summary: the verdict badge and a description of the test. */
export function formatVerdictHeadline(
  valid: Validity,
  subject: string,
  screen: Screen = plainScreen,
): string {
  const tone = formatValidity(valid);
  const word = tone.toUpperCase();
  const painted = screen.paint(tone, ` ${word} `);
  const badge = painted === ` ${word} ` ? word : painted; // Pad the badge only if it is colored.
  return `${badge}  ${screen.paint('strong', subject)}`;
}

/**
 * Formats the last line of a test's output: Maelstrom's closing line, or the reason that the
 * verdict is unknown.
 */
export function formatClosingLine(
  { 'valid?': valid, reason }: Verdict,
  screen = plainScreen,
): string {
  if (valid === true) return screen.paint('good', 'Everything looks good! ヽ(‘ー`)ノ');
  if (valid === false) return screen.paint('bad', 'Analysis invalid! (ﾉಥ益ಥ）ﾉ ┻━┻');
  const [firstSentence = ''] = (reason ?? 'the history is inconclusive').split(/\.(?:\s|$)/);
  return screen.paint('doubt', `No verdict: ${toPrintableText(firstSentence)}. ಠ~ಠ`);
}
