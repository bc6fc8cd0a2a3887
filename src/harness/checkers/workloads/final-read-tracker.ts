import { Suspicion } from '../finding.ts';
import type { HistoryOperation } from '../../history/operation-tracker.ts';
import { type ClientNodeNames, formatNodeFraction } from '../checker.ts';
import { formatWordList } from '../../utils/format.ts';

/** The sentence of a `mute` finding if every final read failed. */
export const NO_FINAL_READ = 'No final read succeeded';

/**
 * Tracks which final reads succeeded. Maelstrom ignores failed final reads, even if all of them
 * fail. By default, a node that was never read makes the verdict unknown.
 */
export class FinalReadTracker {
  /** The client processes that invoked a final read. A retry counts for the process that it repeats. */
  readonly #invoked = new Set<number>();
  readonly #succeeded = new Set<number>();

  begin({ isFinal, process }: HistoryOperation): void {
    if (isFinal) this.#invoked.add(process);
  }

  end({ isFinal, process, outcome, completion }: HistoryOperation): void {
    if (!isFinal) return;
    const first = completion?.['retry-of'] ?? process;
    if (first !== process) this.#invoked.delete(process);
    if (outcome === 'ok') this.#succeeded.add(first);
  }

  /** Returns the number of nodes on which a final read succeeded. */
  countNodes(nodes: ClientNodeNames): number {
    return this.#getReadNodes(nodes).size;
  }

  #getReadNodes(nodes: ClientNodeNames): Set<string> {
    return new Set([...this.#succeeded].map((process) => nodes.nameOf(process)));
  }

  /** Returns the `mute` finding for failed or missing final reads. Its count is 0 if there are none. */
  createFailureFinding(nodes: ClientNodeNames): Suspicion {
    const finding = new Suspicion(
      'mute',
      'Final reads failed, so they show nothing about their nodes.',
      true,
    );
    const readNodes = this.#getReadNodes(nodes);
    for (const process of this.#invoked) {
      if (this.#succeeded.has(process)) continue;
      finding.add({ process });
      if (!readNodes.has(nodes.nameOf(process))) finding.default = 'unknown';
    }
    const { withoutClient = [] } = nodes;
    if (withoutClient.length > 0 && this.#invoked.size > 0) {
      if (finding.count === 0) {
        finding.problem = 'Some nodes were never read.';
        finding.strict = 'unknown';
      }
      finding.default = 'unknown';
      const why = `No client reads ${formatWordList(withoutClient, 'or')}. Set --concurrency to ${nodes.count} or more`;
      finding.add({ node: withoutClient, why: [why] });
    }
    const count = readNodes.size;
    if (finding.count === 0) return finding;
    if (count === 0) finding.sentence = NO_FINAL_READ;
    else if (count < (nodes.count ?? 0)) {
      finding.sentence = `Final reads succeeded on only ${formatNodeFraction(count, nodes)}`;
    } else {
      finding.sentence = `${finding.count} of ${this.#invoked.size} final reads failed`;
    }
    return finding;
  }
}
