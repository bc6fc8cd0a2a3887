import { type TSchema, Type } from 'typebox';
import Schema from 'typebox/schema';
import { parseExact } from '../../node/wire/json/exact-json.ts';
import { quote } from '../../node/wire/quote.ts';
import { isEdn, parseEdn } from './edn.ts';
import type { HistoryEvent } from './history.ts';
import { describeSchemaViolation } from './schema-error.ts';

/** Schemas of an operation's value in the history. */
export interface OperationSchemas {
  /** Schema of the value of an `invoke`. */
  asked: TSchema;
  /** Schema of the value of an `ok`. */
  outcome: TSchema;
}

/**
 * Maximum nesting depth of a value. It exceeds any realistic value but can't overflow the stack.
 */
const MAX_DEPTH = 500;

/**
 * The schema of any value that a node can send, including integers that a double can't represent
 * exactly.
 */
const anyValueSchema = Type.Refine(
  Type.Unknown(),
  (value) => isSerializable(value),
  () =>
    `must not be nested more than ${MAX_DEPTH} levels deep or contain a number outside the range of a double`,
);

function isSerializable(value: unknown, levels = MAX_DEPTH): boolean {
  if (typeof value !== 'object' || value === null) return value !== Infinity && value !== -Infinity;
  const children: unknown[] = Array.isArray(value) ? value : Object.values(value);
  if (levels === 0) return false;
  // Most of a history is reads that return long lists of numbers, so these get a fast path.
  return (
    children.every(Number.isFinite) || children.every((child) => isSerializable(child, levels - 1))
  );
}

const eventSchema = Schema.Compile(
  Type.Object({
    index: Type.Integer({ minimum: 0 }),
    time: Type.Integer({ minimum: 0 }),
    type: Type.Enum(['invoke', 'ok', 'fail', 'info']),
    process: Type.Union([Type.Integer({ minimum: 0 }), Type.Literal('nemesis')]),
    f: Type.String(),
    value: Type.Optional(anyValueSchema),
  }),
);

/** Jepsen writes -1 for an index or time that an operation doesn't have. */
const isMissing = (position: unknown) => (position ?? -1) === -1;

/**
 * Creates a parser for the JSON or EDN events of a saved history. The parser fills in the fields
 * that some published Jepsen and Elle histories omit, so it must receive events in order.
 *
 * @param workload The workload's name, its operation schemas, and whether operation values start
 *   with a key.
 * @returns A function that parses one event and throws if the event is invalid for this workload.
 */
export function createEventParser({
  name,
  operations,
  hasKeys = false,
}: {
  name: string;
  operations: Record<string, OperationSchemas>;
  hasKeys?: boolean;
}): (line: string) => HistoryEvent {
  const validators = new Map(
    Object.entries(operations).map(([f, { asked, outcome }]) => [
      f,
      { asked: Schema.Compile(asked), outcome: Schema.Compile(outcome) },
    ]),
  );

  const [onlyOperation] = validators.size === 1 ? [...validators.keys()] : [];
  let nextIndex = 0;
  /**
   * Whether this is a single-object history whose values omit the key. `undefined` until the first
   * client event.
   */
  let omitsKeys = hasKeys ? undefined : false;
  return (text) => {
    const event = (isEdn(text) ? parseEdn(text) : parseExact(text)) as HistoryEvent;
    if (typeof event === 'object' && event !== null) {
      if (isMissing(event.index)) event.index = nextIndex;
      if (isMissing(event.time)) event.time = event.index;
      event.process ??= 0;
      if (onlyOperation !== undefined) event.f ??= onlyOperation;
      nextIndex = event.index + 1;
    }
    if (!eventSchema.Check(event)) {
      throw new Error(`invalid history event: ${describeSchemaViolation(eventSchema, event)}`);
    }
    event.value ??= null;
    const { type, process, f } = event;
    if (process === 'nemesis') return event;
    const validator = validators.get(f);
    if (!validator) {
      const validNames = [...validators.keys()].join(', ');
      throw new Error(
        `unknown operation ${quote(f)} for workload ${name}. Valid operations: ${validNames}`,
      );
    }
    const { asked, outcome } = validator;
    omitsKeys ??= !asked.Check(event.value) && asked.Check([0, event.value]);
    if (omitsKeys) event.value = [0, event.value];
    const { value } = event;
    if (type === 'ok' && !outcome.Check(value)) {
      throw new Error(
        `invalid value in ${f} completion: ${describeSchemaViolation(outcome, value)}`,
      );
    }
    if (type === 'invoke' && !asked.Check(value)) {
      throw new Error(`invalid value in ${f} invocation: ${describeSchemaViolation(asked, value)}`);
    }
    return event;
  };
}
