import { matchesDescriptor } from '../../node/statechart/events.ts';
import { type Chart, DURATION_UNITS_MS } from '../../node/statechart/chart.ts';
import { listChartTransitions } from '../inspect/records/event-labels.ts';
import { ANY_CONTEXT_PATH, getListParams, type ConsoleRoute } from './use-route.ts';

/**
 * Returns the event types in `events` for which an active state defines a transition. Guards are
 * not evaluated.
 */
export function filterHandledEvents(
  chart: Chart,
  active: ReadonlySet<string>,
  events: readonly string[],
): string[] {
  const activeTransitions = listChartTransitions(chart).filter(({ source }) => active.has(source));
  return events.filter((event) =>
    activeTransitions.some(({ trigger }) => matchesDescriptor(trigger, event)),
  );
}

/** The display label for each actor status, most urgent first. */
export const actorStatusLabels: Readonly<Record<string, string>> = {
  error: 'failed',
  stuck: 'stuck',
  waiting: 'waiting',
  active: 'running',
  done: 'finished',
  stopped: 'stopped',
};

/** Formats a number of actors with the machine's name, such as `1 order` or `2,000 orders`. */
export function formatActorCount(count: number, name: string): string {
  return `${count.toLocaleString('en')} ${count === 1 ? name : pluralizeMachineName(name)}`;
}

function pluralizeMachineName(name: string): string {
  if (/[^aeiou]y$/.test(name)) return name.replace(/y$/, 'ies');
  if (/(ss|us|x|ch|sh)$/.test(name)) return `${name}es`;
  return name.endsWith('s') ? name : `${name}s`;
}

/** Formats the heading of a filtered actor list, such as `Failed orders in paying`. */
export function formatActorListTitle(name: string, route: ConsoleRoute): string {
  const { state, tag, status, after, ...context } = getListParams(route);
  const parts = [
    status && actorStatusLabels[status],
    pluralizeMachineName(name),
    state && `in ${state}`,
    tag && `tagged ${tag}`,
    ...Object.entries(context).map(([path, value]) =>
      path === ANY_CONTEXT_PATH ? `that contain “${value}”` : `with ${path.slice(8)} = ${value}`,
    ),
    after && `after ${after}`,
  ];
  const title = parts.filter(Boolean).join(' ');
  return title.charAt(0).toUpperCase() + title.slice(1);
}

/** Formats a duration in its two largest units, rounded to seconds, such as `2 h 5 min`. */
export function formatTimeSpan(ms: number): string {
  let remainingMs = Math.max(0, Math.round(ms / 1000) * 1000);
  const units = Object.entries(DURATION_UNITS_MS);
  const largestUnitIndex = units.findIndex(([, unitMs]) => remainingMs >= unitMs);
  if (largestUnitIndex === -1) return '0 s';
  const parts = units.slice(largestUnitIndex, largestUnitIndex + 2).map(([unit, unitMs]) => {
    const count = Math.floor(remainingMs / unitMs);
    remainingMs %= unitMs;
    return count === 0 ? '' : `${count} ${unit}`;
  });
  return parts.filter(Boolean).join(' ');
}
