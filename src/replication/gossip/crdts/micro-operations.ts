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
