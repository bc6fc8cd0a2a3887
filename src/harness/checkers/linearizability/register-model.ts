import { quote } from '../../../node/wire/quote.ts';
import { isSameJson } from '../../../node/wire/json/canonical-json.ts';
import { type Model, REFUSED } from './model.ts';

/** An operation on a register. Each key is an independent register. */
export type RegisterInput =
  | { f: 'read'; key?: string | number }
  | { f: 'write'; key?: string | number; value: unknown }
  | { f: 'cas'; key?: string | number; from: unknown; to: unknown };

/**
 * The output of a register operation. A read returns the value, or `null` if the register was never
 * written. Writes and successful `cas` operations have no output. A failed `cas` returns `absent`
 * if the register didn't exist, or `mismatch` if its value differed from `from`.
 */
export type RegisterOutput = unknown;

interface RegisterModelOptions {
  /** Whether a read of `null` is valid in every state, as in Maelstrom's checker. */
  nullAlwaysFits?: boolean;
}

/**
 * Creates a model of keyed registers that support read, write, and compare-and-set. The initial
 * value is `null`.
 *
 * @example
 * linearizable(createRegisterModel(), {
 *   input: ({ f, asked }) =>
 *     f === 'write' ? { f: 'write' as const, value: asked } : { f: 'read' as const },
 *   output: ({ f, completion }) => (f === 'read' ? completion?.value : undefined),
 * });
 */
export function createRegisterModel({ nullAlwaysFits = false }: RegisterModelOptions = {}): Model<
  unknown,
  RegisterInput,
  RegisterOutput
> {
  function read(state: unknown, output: RegisterOutput): unknown {
    if (output === undefined || (output === null && nullAlwaysFits)) return state;
    return isSameJson(state, output) ? state : REFUSED;
  }

  return {
    name: 'register',
    initial: null,
    step(state, input, output) {
      if (input.f === 'read') return read(state, output);
      if (input.f === 'write') return input.value;
      if (output === 'absent') return state === null ? state : REFUSED;
      const matches = isSameJson(state, input.from);
      if (output === 'mismatch') return matches ? REFUSED : state;
      return matches ? input.to : REFUSED;
    },
    partition: ({ key }) => key ?? '',
    describe: describeRegisterCall,
    describeState: quote,
  };
}

function describeRegisterCall(input: RegisterInput, output: RegisterOutput): string {
  if (input.f === 'write') return `write ${quote(input.value)}`;
  if (input.f === 'read') return output === undefined ? 'read' : `read → ${quote(output)}`;
  const request = `cas ${quote(input.from)} to ${quote(input.to)}`;
  return typeof output === 'string' ? `${request} → ${output}` : request;
}
