import { toCanonicalJson } from '../../../node/wire/json/canonical-json.ts';
import { quote } from '../../../node/wire/quote.ts';
import { type Call, type Model, REFUSED } from './model.ts';

type SetInput =
  | { f: 'add'; element: unknown }
  | { f: 'contains'; element: unknown }
  | { f: 'read' };

/** For `contains`, whether the element is present. For `read`, all elements in any order. */
type SetOutput = boolean | unknown[];

/**
 * A model of a grow-only set. The state is the sorted list of the elements' canonical JSON.
 *
 * @example
 * linearizable(setModel, {
 *   input: ({ f, asked }) =>
 *     f === 'add' ? { f: 'add' as const, element: asked } : { f: 'read' as const },
 *   output: ({ completion }) => completion?.value as unknown[],
 * });
 */
export const setModel: Model<readonly string[], SetInput, SetOutput> = {
  name: 'set',
  initial: [],
  step(state, input, output) {
    if (input.f === 'read') {
      if (output === undefined) return state;
      return toCanonicalJson(state) === toCanonicalJson(toSortedJson(output)) ? state : REFUSED;
    }
    const element = toCanonicalJson(input.element);
    const isPresent = state.includes(element);
    if (input.f === 'contains') {
      return output === undefined || output === isPresent ? state : REFUSED;
    }
    return isPresent ? state : [...state, element].toSorted();
  },
  stateKey: (state) => state.join(','),
  /** Elements are never removed, so an operation that misses an element can't follow its add. */
  rulesOut: (applied, other) =>
    applied.input.f === 'add' && observedAbsent(other, applied.input.element),
  describe(input, output) {
    const request = input.f === 'read' ? 'read' : `${input.f} ${quote(input.element)}`;
    return output === undefined ? request : `${request} → ${quote(output)}`;
  },
  describeState: (state) => `{${state.join(', ')}}`,
};

/** Returns whether an operation observed that the element was absent. */
function observedAbsent({ input, output }: Call<SetInput, SetOutput>, element: unknown): boolean {
  const text = toCanonicalJson(element);
  if (input.f === 'read') return output !== undefined && !toSortedJson(output).includes(text);
  return input.f === 'contains' && output === false && toCanonicalJson(input.element) === text;
}

function toSortedJson(output: SetOutput): string[] {
  return (output as unknown[]).map((element) => toCanonicalJson(element)).toSorted();
}
