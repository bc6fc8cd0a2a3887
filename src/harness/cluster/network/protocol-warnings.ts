import type { EndpointId } from '../../../node/wire/message.ts';
import { clip } from '../../../node/wire/quote.ts';
import { type Finding, Suspicion } from '../../checkers/finding.ts';
import { TOLERATED_VIOLATIONS } from '../../checkers/finding-types.ts';

/**
 * Creates a finding for one violation by a node. If the explanation contains an error message, that
 * message is appended to the finding's summary sentence.
 *
 * @param type Only `broken rule` ends the test.
 * @param description The rest of a sentence that starts with "Node n0".
 * @param explanation The evidence, the likely cause, and the suggested fix.
 */
export function createNodeViolation(
  type: keyof typeof TOLERATED_VIOLATIONS | 'broken rule',
  node: EndpointId,
  description: string,
  ...explanation: string[]
): Finding {
  const finding = new Suspicion(type, `Node ${node} ${description}`);
  const why = explanation.flatMap((text) => (text === '' ? [] : text.split('\n')));
  const error =
    why.findLast((line) => /^\S*(error|exception|panic)/i.test(line)) ??
    why.find((line) => /Error: /.test(line));
  finding.add({ why }, error && `${finding.problem.replace(/\.$/, '')}: ${error}`);
  return finding;
}

/** Gives a node's violation the short name that the player and the model checker print. */
export function withShortName(violation: Finding): Finding & { name: string } {
  return { ...violation, name: violation.problem.replace(/^Node /, '') };
}

/** Returns the explanation lines of a finding's first piece of evidence. */
export const getExplanationLines = ({ evidence }: Finding): readonly string[] =>
  evidence[0]?.why ?? [];

/** Returns a copy of a node's violation with one more line of explanation. */
export function withExplanation(violation: Finding, line: string): Finding {
  return { ...violation, evidence: [{ why: [...getExplanationLines(violation), line] }] };
}

/** A line from a node's stdout and its 1-based line number. */
export interface PrintedLine {
  number: number;
  text: string;
}

/** Maximum number of characters to quote from a line. */
const MAX_QUOTED_LINE_LENGTH = 500;

/**
 * Formats a stdout line and its number for an error message. Returns an empty string if there is no
 * line.
 */
export const quoteStdoutLine = (line?: PrintedLine): string =>
  line ? `stdout, line ${line.number}: ${clip(line.text, MAX_QUOTED_LINE_LENGTH)}` : '';

/** Records a protocol violation that Maelstrom tolerates. */
export type ProtocolWarningHandler = (node: EndpointId, finding: Finding) => void;

/** Aggregates tolerated protocol violations into one finding per type. */
export class ProtocolWarningCollector {
  readonly #byType = new Map(
    Object.entries(TOLERATED_VIOLATIONS).map(([type, { problem }]) => [
      type,
      new Suspicion(type, problem, true),
    ]),
  );

  add(violation: Finding): void {
    this.#byType
      .get(violation.type)
      ?.add({ why: [violation.problem, ...getExplanationLines(violation)] }, violation.problem);
  }

  get findings(): Finding[] {
    return [...this.#byType.values()];
  }
}
