import { quote } from '../../../node/wire/quote.ts';
import { isSameJson } from '../../../node/wire/json/canonical-json.ts';
import { type Model, REFUSED } from './model.ts';

type QueueInput = { f: 'enqueue'; value: unknown } | { f: 'dequeue' };

/** The dequeued value, or `null` if the queue was empty. */
type QueueOutput = unknown;

/**
 * A model of a FIFO queue. An indeterminate dequeue that takes effect removes the first element, if
 * there is one.
 *
 * @example
 * linearizable(queueModel, {
 *   input: ({ f, asked }) =>
 *     f === 'enqueue' ? { f: 'enqueue' as const, value: asked } : { f: 'dequeue' as const },
 *   output: ({ completion }) => completion?.value,
 * });
 */
export const queueModel: Model<readonly unknown[], QueueInput, QueueOutput> = {
  name: 'queue',
  initial: [],
  step(state, input, output) {
    if (input.f === 'enqueue') return [...state, input.value];
    if (state.length === 0) return output === undefined || output === null ? state : REFUSED;
    return output === undefined || isSameJson(state[0], output) ? state.slice(1) : REFUSED;
  },
  describe(input, output) {
    if (input.f === 'enqueue') return `enqueue ${quote(input.value)}`;
    return output === undefined ? 'dequeue' : `dequeue → ${quote(output)}`;
  },
};
