import type { HistoryOperation } from '../../history/operation-tracker.ts';
import type { TimelineBar, TimelineDiagramData } from '../anomaly-diagram.ts';
import type { LinearizabilityViolation } from './explain-violation.ts';
import { type Model, REFUSED, type TimedOperation } from './model.ts';
import { describeState } from './model-values.ts';
import type { OperationIndex } from './linearization-search.ts';

/** A history operation and the corresponding model call. */
export interface ModelCall {
  operation: HistoryOperation;
  call: TimedOperation;
}

/**
 * Number of most recent operations to show. Older operations are shown only if they help explain
 * the violation.
 */
const MAX_OPERATIONS = 60;

/** Maximum number of states to explore when tracing which pending operations produce each state. */
const MAX_STATES = 100;

/**
 * Builds a timeline of the operations up to and including the one that can't be linearized.
 *
 * @param calls The calls that the explanation's indices refer to.
 */
export function buildViolationTimeline(
  explanation: LinearizabilityViolation,
  calls: readonly ModelCall[],
  model: Model,
): TimelineDiagramData {
  const { misfit, prefix, pending, order, states, hasMoreStates } = explanation;
  const decisive = new Set([
    ...findConflictingOperations(explanation, calls),
    ...findStateProducers(explanation, calls, model),
  ]);
  const places = new Map(order.map(({ operation, state }, index) => [operation, { index, state }]));
  const stillPending = new Set(pending);
  const others = prefix.filter((index) => index !== misfit);
  const first = others.length - MAX_OPERATIONS + 1;
  const shown = [
    ...others.filter((index, position) => position >= first || decisive.has(index)),
    misfit,
  ];
  return {
    kind: 'timeline',
    operations: shown.map((index): TimelineBar => {
      const { operation, call } = calls[index] as ModelCall;
      const linearized = places.get(index);
      const role = linearized ? 'ordered' : 'open';
      const hasReturned = call.return !== null && !stillPending.has(index);
      return {
        process: operation.process,
        event: call.call,
        text: model.describe(call.input, call.output),
        role: index === misfit ? 'misfit' : role,
        ...(linearized && { place: linearized.index + 1, state: linearized.state }),
        ...(decisive.has(index) && { decides: true }),
        calledAt: operation.invoked.time,
        returnedAt: hasReturned ? (operation.completion?.time ?? null) : null,
      };
    }),
    earlier: prefix.length - shown.length,
    states,
    ...(hasMoreStates && { hasMoreStates }),
  };
}

/**
 * Returns the operations that could have produced each possible state, taken from the linearization
 * or from the pending operations.
 */
function findStateProducers(
  { order, pending, states }: LinearizabilityViolation,
  calls: readonly ModelCall[],
  model: Model,
): OperationIndex[] {
  const getCall = (index: OperationIndex) => (calls[index] as ModelCall).call;
  const step = (state: unknown, index: OperationIndex) =>
    model.step(state, getCall(index).input, getCall(index).output);
  const formatState = (state: unknown) => describeState(model, state);
  const last = order.reduce((state, { operation }) => step(state, operation), model.initial);
  const reached = new Map([[formatState(last), { state: last, by: [] as OperationIndex[] }]]);
  // Breadth-first search: the iterator also visits entries added during the loop.
  for (const { state, by } of reached.values()) {
    for (const index of pending) {
      const next = by.includes(index) ? REFUSED : step(state, index);
      if (next === REFUSED || reached.has(formatState(next))) continue;
      reached.set(formatState(next), { state: next, by: [...by, index] });
    }
    if (reached.size > MAX_STATES) break;
  }
  return states.flatMap((text) => {
    const place = order.findLastIndex(({ state }) => state === text);
    if (place === -1) return reached.get(text)?.by ?? [];
    const first =
      order.findLastIndex(({ state }, position) => position < place && state !== text) + 1;
    return order[first]?.operation ?? [];
  });
}

/**
 * Returns the few operations that demonstrate the violation: the failing operation, the operations
 * that produced and replaced the last state in which it was valid, the operation that produced the
 * final state, and the first operation in that state to complete before the failing one was
 * invoked.
 */
function findConflictingOperations(
  { misfit, order, fitsAfter }: LinearizabilityViolation,
  calls: readonly ModelCall[],
): Set<OperationIndex> {
  /**
   * Returns the position of the operation that produced the state reached after `count` operations.
   */
  const findProducer = (count: number): number => {
    let place = count - 1;
    while (place > 0 && order[place]?.state === order[place - 1]?.state) place--;
    return place;
  };
  const start = calls[misfit]?.call.call ?? 0;
  const completedEarlier = ({ operation }: (typeof order)[number]) =>
    (calls[operation]?.call.return ?? Infinity) < start;
  const last = findProducer(order.length);
  const places = [
    last,
    order.findIndex((entry, place) => place >= last && completedEarlier(entry)),
  ];
  if (fitsAfter !== undefined) places.push(findProducer(fitsAfter), fitsAfter);
  return new Set([misfit, ...places.flatMap((place) => order[place]?.operation ?? [])]);
}
