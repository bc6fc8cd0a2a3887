import { type Static, type TSchema, Type } from 'typebox';
import Schema from 'typebox/schema';
import type { HistoryEvent } from '../../history/history.ts';
import { describeSchemaViolation } from '../../history/schema-error.ts';

// A `--no-heal` test records two nemesis events, so that its history can be checked on its own.

/** The first event of the history. Its value is a `LastingTest`. */
export const NO_HEAL_EVENT = 'no-heal';
/** The last event before the final operations. Its value is a `LastingState`. */
export const LASTED_EVENT = 'lasted';

const NodeIds = Type.Array(Type.String());

export const LastingTest = Type.Object({
  workload: Type.String(),
  /** The node of each client worker. The first workers cover every node, in order. */
  clients: Type.Array(Type.String(), { minItems: 1 }),
  hasDisks: Type.Boolean(),
  /** The neighbors that were suggested to each node, unless every node is a neighbor. */
  topology: Type.Optional(Type.Record(Type.String(), NodeIds)),
});
export type LastingTest = Static<typeof LastingTest>;

/** The state of the cluster when the final operations start. */
export const LastingState = Type.Object({
  down: NodeIds,
  paused: NodeIds,
  /** The nodes that were restarted at any time during the test. */
  restarted: NodeIds,
  /** The links that drop every message, as pairs of a source and a destination. */
  cuts: Type.Array(Type.Tuple([Type.String(), Type.String()])),
});
export type LastingState = Static<typeof LastingState>;

/**
 * Returns the value of one of the two events.
 *
 * @throws Error if the value doesn't match the schema.
 */
export function readLastingEvent<S extends TSchema>(schema: S, { f, value }: HistoryEvent) {
  const validator = Schema.Compile(schema);
  if (validator.Check(value)) return value as Static<S>;
  throw new Error(`Invalid ${f} event: ${describeSchemaViolation(validator, value)}`);
}
