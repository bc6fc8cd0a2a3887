/**
 * The value that `Model.step` returns when an operation is impossible in the given state. It is a
 * global symbol, so it also works for models that are bundled separately from the checker.
 *
 * @example
 * const acquire = (isHeld: boolean) => (isHeld ? REFUSED : true);
 */
export const REFUSED: unique symbol = Symbol.for('maelstate.refused') as never;

/**
 * The sequential specification that a history is checked against. States, inputs, and outputs are
 * compared by their contents, and can contain a `Map` or a `Set`. `step` must not mutate its
 * arguments.
 *
 * @example
 * const counter: Model<number, 'add' | 'get', number> = {
 *   name: 'counter',
 *   initial: 0,
 *   step: (count, input, output) => {
 *     if (input === 'add') return count + 1;
 *     return output === undefined || output === count ? count : REFUSED;
 *   },
 *   describe: (input, output) => (input === 'add' ? 'add' : `get → ${output}`),
 * };
 */
export interface Model<State = unknown, Input = unknown, Output = unknown> {
  /** What to call the object in messages, such as `register`. */
  name: string;
  initial: State;
  /**
   * Returns the state after an operation, or `REFUSED` if the operation can't produce this output
   * in this state.
   *
   * @param output `undefined` if the operation is indeterminate, in which case any output is
   *   allowed.
   */
  step(state: State, input: Input, output: Output | undefined): State | typeof REFUSED;
  /**
   * Returns the partition that an operation belongs to, such as its key. Partitions must be
   * independent, because each is checked separately. By default, there is one partition.
   */
  partition?(input: Input): string | number;
  /**
   * Returns a key that uniquely identifies a state. By default, the order of a `Map` or `Set`
   * matters. Define it if a state keeps data in a closure, or to speed up the search by
   * ignoring irrelevant differences.
   */
  stateKey?(state: State): string | number;
  /**
   * Returns whether `other` can never be accepted at any point after `applied`. This optional hint
   * prunes the search.
   */
  rulesOut?(applied: Call<Input, Output>, other: Call<Input, Output>): boolean;
  /** Formats an operation for messages, such as `write 3` or `read → 3`. */
  describe(input: Input, output: Output | undefined): string;
  /** Formats a state for messages. Defaults to the state's JSON. */
  describeState?(state: State): string;
}

/** The input and output of an operation. `output` is `undefined` if it is unknown. */
export interface Call<Input = unknown, Output = unknown> {
  input: Input;
  output?: Output | undefined;
}

/** An operation with its call and return times. */
export interface TimedOperation<Input = unknown, Output = unknown> extends Call<Input, Output> {
  process: number | string;
  /** The invocation time, in any unit that all operations share. */
  call: number;
  /**
   * The completion time, or `null` if the operation is indeterminate and may take effect at any
   * later time or never.
   */
  return: number | null;
  /** The operation's name in explanations. Defaults to `operation <index>`. */
  label?: string;
}
