import { UsageError } from '../../node/wire/usage-error.ts';
import { Random } from '../cluster/time/random.ts';
import {
  createOperationSource,
  parseOperationText,
  suggestOperations,
} from '../stepper/operation-text.ts';
import { txnListAppendWorkload, txnRwRegisterWorkload } from '../workloads/builtin/transactions.ts';
import type { Operation, Workload } from '../workloads/workload.ts';

type MicroOperation = [type: string, key: unknown, value: unknown];

/**
 * Returns the client operations to model-check. If `requested` is a number, generates that many
 * operations by cycling through the workload's operation types, starting with a write and a read.
 *
 * @param scripted Operations that the initial script performs. They come first in the result.
 */
export function selectOperations(
  workload: Workload,
  nodeCount: number,
  requested: number | readonly string[],
  scripted: readonly string[] = [],
): Operation[] {
  const parseText = (text: string) => parseOperationText(workload, text.split(' '));
  const scriptedOperations = scripted.map(parseText);
  if (typeof requested !== 'number') return [...scriptedOperations, ...requested.map(parseText)];
  const writeType = getTransactionWriteType(workload);
  if (writeType)
    return [
      ...scriptedOperations,
      ...generateTransactions(writeType, requested, scriptedOperations),
    ];
  const { reading, hasFinalOperations } = workload;
  const used = new Set(scripted);
  const suggest = (excluded: ReadonlySet<string>) =>
    suggestOperations(workload, nodeCount, excluded);
  const getOperationType = (text: string) => text.split(' ')[0] as string;
  const kinds = suggest(new Set()).map(getOperationType);
  const writeTypes = kinds.filter((kind) => !reading?.has(kind));
  const readTypes = kinds.filter((kind) => !writeTypes.includes(kind) && !hasFinalOperations);
  const rotation = writeTypes.toSpliced(1, 0, ...readTypes);
  const generated = Array.from({ length: requested }, (_, index) => {
    const kind = rotation[index % rotation.length] as string;
    const isOfKind = (text: string) => getOperationType(text) === kind;
    const text = suggest(used).find(isOfKind) ?? suggest(new Set()).find(isOfKind) ?? kind;
    used.add(text);
    return parseText(text);
  });
  return [...scriptedOperations, ...generated];
}

/** Returns whether an operation reads data. A transaction can both read and write. */
export function isRead(workload: Workload, { f, value }: Operation): boolean {
  if (!getTransactionWriteType(workload)) return workload.reading?.has(f) === true;
  return (value as MicroOperation[]).some(([type]) => type === 'r');
}

/** Returns whether an operation may modify data. */
export function isWrite(workload: Workload, operation: Operation): boolean {
  if (!getTransactionWriteType(workload)) return !isRead(workload, operation);
  return (operation.value as MicroOperation[]).some(([type]) => type !== 'r');
}

/** Returns the name of the write micro-operation if the workload has only Elle's transactions. */
function getTransactionWriteType({ operations }: Workload): string | undefined {
  const { txn, ...others } = operations;
  if (!txn || Object.keys(others).length > 0) return undefined;
  if (txn === txnListAppendWorkload.operations['txn']) return 'append';
  return txn === txnRwRegisterWorkload.operations['txn'] ? 'w' : undefined;
}

/**
 * Generates a write, a read, and then transactions that do both. All use one key, because a few
 * random transactions rarely read what another one wrote.
 */
function generateTransactions(
  writeType: string,
  count: number,
  scripted: readonly Operation[],
): Operation[] {
  const earlier = scripted.flatMap(({ value }) => value as MicroOperation[]);
  const key = earlier[0]?.[1] ?? 0;
  // The checker requires the values that are written to a key to be unique.
  let lastValue = Math.max(
    0,
    ...earlier.map(([, , value]) => (typeof value === 'number' ? value : 0)),
  );
  const read = ['r', key, null];
  return Array.from({ length: count }, (_, index) => {
    if (index === 1) return { f: 'txn', value: [read] };
    const write = [writeType, key, ++lastValue];
    return { f: 'txn', value: index === 0 ? [write] : [read, write] };
  });
}

/**
 * Returns the final read that a client sends to each node, or an empty list if the workload has
 * none.
 *
 * @throws UsageError if a final operation may modify state, or if there is more than one per node
 */
export function getFinalReads(workload: Workload, nodeCount: number): Operation[] {
  const { name, reading, hasFinalOperations } = workload;
  if (!hasFinalOperations) return [];
  const source = createOperationSource(workload, nodeCount, Random.fromSeed(0));
  const finalReads = Array.from(
    { length: nodeCount },
    (_, node) => source.nextFinal?.(node) ?? [],
  ).flat();
  const writeType = finalReads.find(({ f }) => !reading?.has(f))?.f;
  if (writeType !== undefined) {
    throw new UsageError(
      `Cannot model-check workload "${name}": its final operation "${writeType}" may modify state. Use \`maelstate explore\` instead. ` +
        `If this is a custom workload and the operation is read-only, declare it: reading: new Set(['${writeType}'])`,
    );
  }
  if (!source.nextFinal?.(0)) return finalReads;
  throw new UsageError(
    `Cannot model-check workload "${name}": it sends more than one final operation to each node. Use a single read that returns all values.`,
  );
}
