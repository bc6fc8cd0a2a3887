import { Json, Type } from 'maelstate';
import type { Static } from 'typebox';

const Read = Type.Tuple([Type.Literal('r'), Json, Json]);
const Write = Type.Tuple([Type.Literal('w'), Json, Json]);

/**
 * The schema of a transaction in Maelstrom's format: a list of reads, `["r", key, null]`, and
 * writes, `["w", key, value]`. In a reply, each read contains the value instead of `null`.
 *
 * @example
 * request({ txn: MicroOperations }, { txn: MicroOperations });
 */
export const MicroOperations = Type.Array(Type.Union([Read, Write]));
/** A transaction's reads and writes, in execution order. */
export type MicroOperations = Static<typeof MicroOperations>;

/** Returns the transaction with its read results. `read` gets the JSON of a key that it hasn't written. */
export function fillReads(
  transaction: MicroOperations,
  read: (mapKey: string) => Json | undefined,
): MicroOperations {
  const ownWrites = new Map<string, Json>();
  return transaction.map((operation) => {
    const [kind, key, value] = operation;
    const mapKey = JSON.stringify(key);
    if (kind === 'w') ownWrites.set(mapKey, value);
    const own = ownWrites.get(mapKey);
    return kind === 'w' ? operation : [kind, key, own === undefined ? (read(mapKey) ?? null) : own];
  });
}
