import {
  type Chart,
  type ChartReaction,
  flattenChartStates,
  formatDelayTrigger,
  formatTrigger,
  parseDelayTrigger,
} from '../../../node/statechart/chart.ts';
import { getTransitionNoteKey } from '../../shared/statechart/chart-notes.ts';

/** A label for a state or transition in a statechart. */
interface ChartLabel {
  text: string;
  /**
   * The `ChartNotes` key of the state or transition. Empty for the root state, or if the chart has
   * no match.
   */
  place: string;
}

/**
 * Formats an event type for display, such as `charge in paying fails`.
 *
 * @param chart The machine's statechart. It is needed to include state names, because XState's IDs
 *   don't separate them from the machine ID.
 */
export function formatEventType(type: string, chart?: Chart): string {
  const [, outcome, id] = /^xstate\.(done|error)\.actor\.(.+)$/.exec(type) ?? [];
  if (id !== undefined) {
    const name = chart ? getInvocationLabel(chart, id).text : id;
    return `${name} ${outcome === 'done' ? 'completes' : 'fails'}`;
  }
  const [, delay] = /^xstate\.after\.([^.]+)\./.exec(type) ?? [];
  if (delay !== undefined) {
    if (chart) return getTimerLabel(chart, type).text;
    return formatTrigger(formatDelayTrigger(delay));
  }
  return type === 'xstate.init' ? 'starts' : type.replace(/^(xstate|maelstate)\./, '');
}

/**
 * Returns the label of a delayed transition, such as `after 30 min in cart` for
 * `xstate.after.1800000.order.cart`.
 */
export function getTimerLabel(chart: Chart, event: string): ChartLabel {
  const transition = listChartTransitions(chart).find(({ trigger, source }) => {
    const delay = parseDelayTrigger(trigger);
    return event === `xstate.after.${delay}.${getStateNodeId(chart, source)}`;
  });
  if (!transition) return { text: event, place: '' };
  const { trigger, source } = transition;
  const text = `${formatTrigger(trigger)} in ${source || chart.root.key}`;
  return { text, place: 'target' in transition ? getTransitionNoteKey(source, trigger) : source };
}

/** Returns the label of an invoked actor, such as `charge in paying` for `0.order.paying`. */
export function getInvocationLabel(chart: Chart, id: string): ChartLabel {
  for (const { path, invokes } of flattenChartStates(chart.root)) {
    const invokeIndex = invokes.findIndex(
      (_, index) => id === `${index}.${getStateNodeId(chart, path)}`,
    );
    if (invokeIndex !== -1)
      return { text: `${invokes[invokeIndex]} in ${path || chart.root.key}`, place: path };
  }
  return { text: id, place: '' };
}

/**
 * Returns all transitions of a statechart, including targetless transitions, with their source
 * states.
 */
export function listChartTransitions({
  root,
  edges,
}: Chart): (ChartReaction & { source: string })[] {
  const targetless = flattenChartStates(root).flatMap(({ path, reactions }) =>
    reactions.map((reaction) => ({ ...reaction, source: path })),
  );
  return [...edges, ...targetless];
}

const getStateNodeId = ({ root }: Chart, path: string) =>
  path === '' ? root.key : `${root.key}.${path}`;
