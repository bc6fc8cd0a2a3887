import type { EndpointId } from '../../../node/wire/message.ts';
import { clip } from '../../../node/wire/quote.ts';
import { type Finding, Suspicion } from '../../judge/finding.ts';

/** A line on a node's stdout. */
export interface PrintedLine {
  /** Counted from 1. */
  number: number;
  text: string;
}

/** What is wrong with a node; `findingOf` makes a finding of it. */
export interface Problem {
  /** Completes a sentence that begins with the node's name. */
  problem: string;
  /** The line that shows it, if the node printed one. */
  line?: PrintedLine;
  /** The likely cause, and what to do; may be empty. */
  advice: string;
}

/** A node's problem that ends its test, as a finding. */
export function findingOf(node: EndpointId, { problem, ...more }: Problem): Finding {
  const finding = new Suspicion('broken rule', `Node ${node} ${problem}`);
  const why = explained(more);
  const error =
    why.findLast((line) => /^\S*(error|exception|panic)/i.test(line)) ??
    why.find((line) => /Error: /.test(line));
  finding.add({ why }, error && `${finding.problem.replace(/\.$/, '')}: ${error}`);
  return finding;
}

/** How much is shown of a line that a node has printed. */
const MAX_LINE = 500;

/** The line that shows what is wrong, and the advice. */
function explained({ line, advice }: Pick<Problem, 'line' | 'advice'>): string[] {
  const shown = line && `stdout, line ${line.number}: ${clip(line.text, MAX_LINE)}`;
  return [...(shown ? [shown] : []), ...(advice === '' ? [] : advice.split('\n'))];
}

/** Mistakes of nodes that Maelstrom tolerates, by kind, with a description each. */
const problems = {
  'not heard':
    'Nodes printed what is no message. Maelstrom hears nothing more of such a node, and neither did this test.',
  'wrong reply':
    'Replies had another form than they must have. To Maelstrom, what came of such a request is open.',
  'no question': 'Nodes sent clients what answers no request. Clients overlook it.',
  'answered twice':
    'Nodes answered requests more than once. Clients overlook all but the first reply.',
};

type WarningKind = keyof typeof problems;

/** Records a mistake that Maelstrom tolerates. */
export type Warn = (kind: WarningKind, problem: Problem & { node: EndpointId }) => void;

/** Collects what nodes did that their authors should mend, though Maelstrom accepts it. */
export class Warnings {
  readonly #suspicions = new Map(
    Object.entries(problems).map(([kind, problem]) => [kind, new Suspicion(kind, problem, true)]),
  );

  readonly add: Warn = (kind, { node, problem, ...more }) => {
    const what = `Node ${node} ${problem}`;
    this.#suspicions.get(kind)?.add(() => ({ why: [what, ...explained(more)] }), what);
  };

  get findings(): Finding[] {
    return [...this.#suspicions.values()];
  }
}
