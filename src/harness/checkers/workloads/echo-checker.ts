import { Suspicion } from '../finding.ts';
import type { HistoryOperation } from '../../history/operation-tracker.ts';
import { jsonKey } from '../../../node/wire/json/canonical-json.ts';
import { stringifyExact } from '../../../node/wire/json/exact-json.ts';
import { type Checker, type CheckResult, unnamedNodes } from '../checker.ts';

/**
 * Checks that every reply echoes the request's payload. As in Maelstrom, an error reply is a
 * failure.
 */
export class EchoChecker implements Checker {
  readonly #mismatches = new Suspicion(
    'wrong echo',
    'A node echoed a different value than it received.',
  );
  readonly #errorReplies = new Suspicion('refused', 'A node replied with an error.');

  /**
   * Whether every error so far was `not-supported`, which means that the node has no `echo`
   * handler.
   */
  #isUnsupported = true;
  #replyCount = 0;

  end({ process, asked, outcome, completion }: HistoryOperation): void {
    if (outcome === 'fail') {
      const [name, text] = [completion?.error].flat();
      this.#isUnsupported &&= name === 'not-supported';
      this.#errorReplies.add({ process, error: text ? `${name}: ${text}` : name });
    }
    if (outcome !== 'ok' || !completion) return;
    this.#replyCount++;
    const { echo } = completion.value as { echo: unknown };
    if (jsonKey(echo) === jsonKey(asked)) return;
    this.#mismatches.add({ value: echo, expected: asked, process });
  }

  conclude(nodes = unnamedNodes): CheckResult {
    const [{ process = 0, value, expected } = {}] = this.#mismatches.evidence;
    const node = nodes.nameOf(process as number);
    this.#mismatches.sentence = `${node} received ${stringifyExact(expected)} but echoed ${stringifyExact(value)}`;
    const [firstError] = this.#errorReplies.evidence;
    if (firstError && this.#isUnsupported) {
      const nodeName =
        nodes === unnamedNodes ? 'A node' : nodes.nameOf(firstError.process as number);
      this.#errorReplies.sentence = `${nodeName} does not support the "echo" request`;
    }
    return {
      findings: [this.#mismatches, this.#errorReplies],
      success:
        this.#replyCount === 1
          ? 'The echo reply matched its request'
          : `All ${this.#replyCount} echo replies matched their requests`,
    };
  }
}
