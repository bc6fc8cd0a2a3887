import type { ModelNode } from './model/model-node.ts';
import type { TransitionFunction } from './model/transition-function.ts';

/**
 * Number of recently discovered node states to consider. The state with the longest trace is
 * replayed.
 */
const RECENT_STATE_COUNT = 20;
/** A number that increases this many times and never decreases is considered a counter. */
const MIN_INCREASES = 3;

/**
 * Looks for a number or array length in a node's context that keeps increasing, which can make the
 * state space infinite.
 *
 * @returns a description such as `"round" keeps growing on n0`, or `undefined` if there is no such
 *   number
 */
export function findUnboundedCounter(
  transitions: TransitionFunction,
  create: (node: number) => ModelNode,
): string | undefined {
  const { states } = transitions;
  const first = Math.max(0, states.length - RECENT_STATE_COUNT);
  const traces = states
    .slice(first)
    .map((_, offset) => transitions.getEventsLeadingTo(first + offset));
  const longest = traces.reduce((best, trace) => (trace.length > best.length ? trace : best), []);
  if (longest.length === 0) return undefined;
  const node = create(transitions.events.getTargetNode(longest[0]!));
  const lastValues = new Map<string, number>();
  const increases = new Map<string, number>();
  for (const event of longest) {
    node.handle(transitions.events.get(event));
    for (const [name, number] of collectNumbers(node.snapshot?.context)) {
      const before = lastValues.get(name) ?? number;
      lastValues.set(name, number);
      if (number > before) increases.set(name, (increases.get(name) ?? 0) + 1);
      if (number < before) increases.set(name, -Infinity);
    }
  }
  const [name, count = 0] = [...increases].toSorted((a, b) => b[1] - a[1])[0] ?? [];
  return count >= MIN_INCREASES ? `"${name}" keeps growing on ${node.id}` : undefined;
}

/** Returns the path and value of each number in `value`. For an array, returns its length. */
function collectNumbers(
  value: unknown,
  path = '',
  ancestors: readonly object[] = [],
): [string, number][] {
  if (typeof value === 'number') return [[path, value]];
  if (typeof value !== 'object' || value === null || ancestors.includes(value)) return [];
  if (Array.isArray(value)) return [[path, value.length]];
  return Object.entries(value).flatMap(([name, child]) =>
    collectNumbers(child, path === '' ? name : `${path}.${name}`, [...ancestors, value]),
  );
}
