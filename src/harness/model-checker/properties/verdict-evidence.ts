import { escapeControlCharacters } from '../../../node/wire/escape-control-characters.ts';
import type { Finding } from '../../checkers/finding.ts';
import { clipLogLine } from '../../cluster/hosts/logged-errors.ts';
import type { Operation, Workload } from '../../workloads/workload.ts';
import { isRead, isWrite } from '../operations.ts';
import type { OperationStatus } from './operation-status.ts';
import type { FindingType } from '../../checkers/finding-types.ts';

/** The inconclusive findings that only mean that a short history has nothing more to check. */
const NOTHING_TO_CHECK: ReadonlySet<string> = new Set<FindingType>([
  'nothing added',
  'empty-transaction-graph',
]);

/** The errors with which a correct node rejects a `cas`, or a read of a missing key. */
const UNMET_CONDITIONS = new Set<unknown>(['precondition-failed', 'key-does-not-exist']);

const hasUnmetCondition = (status: OperationStatus) =>
  UNMET_CONDITIONS.has([status?.end?.error].flat()[0]);

/**
 * Collects what the checked histories show. A node that fails every operation violates nothing, so
 * the verdict VALID also requires that writes and reads can succeed.
 */
export class VerdictEvidence {
  readonly #workload: Workload;
  readonly #operations: readonly Operation[];
  readonly #firstFinalIndex: number;
  readonly #histories: readonly (readonly OperationStatus[])[];
  /** The indices of the operations that succeeded in a history that the checker accepted. */
  readonly #succeeded = new Set<number>();
  /** The indices of the operations that failed with one of `UNMET_CONDITIONS` in some history. */
  readonly #conditional = new Set<number>();
  /** Whether a read has returned a value or reported a missing key. */
  #hasReadResult = false;
  /** The same for reads that started after a successful write. `undefined` until one has completed. */
  #hasReadResultAfterWrite: boolean | undefined;
  /** The checker's reason for not deciding a history in which an operation succeeded. */
  #inconclusive: string | undefined;

  /**
   * @param operations All client operations. The final reads start at `firstFinalIndex`.
   * @param histories The growing list of all histories, which provides examples of errors.
   */
  constructor(
    workload: Workload,
    operations: readonly Operation[],
    firstFinalIndex: number,
    histories: readonly (readonly OperationStatus[])[],
  ) {
    this.#workload = workload;
    this.#operations = operations;
    this.#firstFinalIndex = firstFinalIndex;
    this.#histories = histories;
  }

  /** Records a history that has no violation, with the checker's inconclusive findings about it. */
  record(statuses: readonly OperationStatus[], findings: readonly Finding[]): void {
    for (const [index, status] of statuses.entries()) {
      if (hasUnmetCondition(status)) this.#conditional.add(index);
    }
    this.#recordReads(statuses);
    const succeeded = statuses
      .slice(0, this.#firstFinalIndex)
      .flatMap((status, index) => (this.#hasSucceeded(index, status) ? index : []));
    const hasWrite = succeeded.some((index) => this.#isWrite(index));
    const problem = findings.find(({ type }) => !NOTHING_TO_CHECK.has(type))?.problem;
    // Without a successful write, final reads have nothing to confirm.
    const isAccepted = problem === undefined || (!hasWrite && this.#workload.hasFinalOperations);
    if (isAccepted) {
      for (const index of succeeded) this.#succeeded.add(index);
    } else if (succeeded.length > 0) {
      this.#inconclusive ??= problem;
    }
  }

  /** The number of operations, excluding final reads, that succeeded in an accepted history. */
  get succeededCount(): number {
    return this.#succeeded.size;
  }

  /** The workload's operation types that succeeded in no accepted history, except for final reads. */
  get unsuccessfulTypes(): string[] {
    const successful = this.#operations.filter(
      (_, index) => index >= this.#firstFinalIndex || this.#succeeded.has(index),
    );
    return Object.keys(this.#workload.operations).filter(
      (type) => !successful.some(({ f }) => f === type),
    );
  }

  /** Describes why the histories that were checked so far don't support the verdict VALID. */
  describeMissing(): string | undefined {
    const hasFinalReads = this.#operations.length > this.#firstFinalIndex;
    const hasNoSuccess = this.#firstFinalIndex > 0 && this.#succeeded.size === 0;
    // Without final reads, unfinished histories are checked too, and may be inconclusive.
    if (this.#inconclusive && (hasNoSuccess || hasFinalReads))
      return `the workload's checker was inconclusive: ${this.#inconclusive}`;
    if (hasNoSuccess)
      return `no client operation succeeded in any execution${this.#quoteError(() => true)}`;
    const writes = [...this.#operations.keys()].filter((index) => this.#isWrite(index));
    // A correct node can reject a conditional write in every execution.
    const haveWritesFailed =
      !writes.some((index) => this.#succeeded.has(index)) &&
      writes.some((index) => !this.#conditional.has(index));
    if (haveWritesFailed)
      return `no write succeeded in any execution${this.#quoteError((index) => this.#isWrite(index))}`;
    if (this.#workload.hasFinalOperations && !hasFinalReads && writes.length > 0)
      return "the workload's final operations depend on the history, so they didn't run";
    if (hasFinalReads || !this.hasReads) return undefined;
    if (!this.#hasReadResult)
      return `no read succeeded in any execution${this.#quoteError((index) => !this.#isWrite(index))}`;
    return this.#hasReadResultAfterWrite === false
      ? 'no read succeeded after a write in any execution'
      : undefined;
  }

  /** Returns a sentence with the first error reply to a matching operation, or an empty string. */
  #quoteError(isMatch: (operation: number) => boolean): string {
    for (const statuses of this.#histories) {
      for (const [index, status] of statuses.entries()) {
        const error = status?.end?.error;
        if (error === undefined || !isMatch(index)) continue;
        const text = clipLogLine([error].flat().filter(Boolean).join(': '));
        return `. For example, ${this.#operations[index]!.f} failed with ${escapeControlCharacters(text)}`;
      }
    }
    return '';
  }

  /** Whether any operation, including the final reads, reads data. */
  get hasReads(): boolean {
    return this.#operations.some((operation) => isRead(this.#workload, operation));
  }

  #isWrite(operation: number): boolean {
    return isWrite(this.#workload, this.#operations[operation]!);
  }

  /** Returns whether an operation completed with `ok`, or is a read that reported a missing key. */
  #hasSucceeded(operation: number, status: OperationStatus): boolean {
    return status?.end?.type === 'ok' || (hasUnmetCondition(status) && !this.#isWrite(operation));
  }

  #recordReads(statuses: readonly OperationStatus[]): void {
    const isSuccessfulWrite = (index: number) =>
      this.#isWrite(index) && statuses[index]?.end?.type === 'ok';
    for (const [index, status] of statuses.entries()) {
      if (!status?.end || !isRead(this.#workload, this.#operations[index]!)) continue;
      const hasResult = status.end.type === 'ok' || hasUnmetCondition(status);
      this.#hasReadResult ||= hasResult;
      if (status.after.some(isSuccessfulWrite)) this.#hasReadResultAfterWrite ||= hasResult;
    }
  }
}
