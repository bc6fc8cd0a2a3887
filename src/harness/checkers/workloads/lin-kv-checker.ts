import type { HistoryOperation } from '../../history/operation-tracker.ts';
import type { Checker } from '../checker.ts';
import { linearizable } from '../linearizability/linearizable.ts';
import {
  createRegisterModel,
  type RegisterInput,
  type RegisterOutput,
} from '../linearizability/register-model.ts';
import { formatCountedNoun } from '../../utils/format.ts';

type RegisterKey = string | number;

/**
 * The model output that each error implies, by operation. For example, `key-does-not-exist` is a
 * read of `null`.
 */
const OUTPUTS_BY_ERROR: Record<string, { read?: RegisterOutput; cas?: RegisterOutput }> = {
  'key-does-not-exist': { read: null, cas: 'absent' },
  'precondition-failed': { cas: 'mismatch' },
};

/**
 * Creates the linearizability checker for `lin-kv`. Unlike Maelstrom's rules, the default rules
 * reject a read that finds no value in a register that has one. The strict rules also check that
 * the error of a `cas` is consistent with the register's state.
 */
export function createLinKvChecker(timeLimitMs: number): Checker {
  const checker = linearizable(createRegisterModel(), {
    input: toRegisterInput,
    output: ({ f, completion }) =>
      f === 'read' && completion ? (completion.value as [unknown, unknown])[1] : undefined,
    claim: inferOutputFromError,
    maelstroms: createRegisterModel({ nullAlwaysFits: true }),
    isClaimBinding: ({ f }) => f === 'read',
    timeLimitMs,
  });
  return {
    ...checker,
    conclude: () => {
      const result = checker.conclude();
      const { 'operation-count': count } = result.figures ?? {};
      // Maelstrom accepts some wrong reads, such as "not found" for a key that was written.
      const hasFindings = result.findings.some((finding) => finding.count > 0);
      const claim = hasFindings
        ? " by Maelstrom's rules"
        : ': every read returned the latest write';
      const success = `The history of ${formatCountedNoun(Number(count), 'operation')} is linearizable${claim}`;
      return { ...result, success };
    },
  };
}

function toRegisterInput({ f, asked }: HistoryOperation): RegisterInput {
  const [key, argument] = asked as [RegisterKey, unknown];
  if (f === 'read') return { f, key };
  if (f === 'write') return { f, key, value: argument };
  const [from, to] = argument as [unknown, unknown];
  return { f: 'cas', key, from, to };
}

function inferOutputFromError({ f, completion }: HistoryOperation): RegisterOutput | undefined {
  const error = completion?.error;
  return f === 'write' || !Array.isArray(error)
    ? undefined
    : OUTPUTS_BY_ERROR[error[0]]?.[f as 'read' | 'cas'];
}
