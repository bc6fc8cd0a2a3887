import type { Chart } from '../../node/statechart/chart.ts';
import type { ActorDetails } from '../../actors/http/console-data.ts';
import { formatLocalTime } from '../shared/format.ts';
import type { ChartNotes } from '../shared/statechart/chart-notes.ts';
import { getInvocationLabel, getTimerLabel } from '../inspect/records/event-labels.ts';
import { formatTimeSpan } from './format.ts';

/**
 * An actor's timers, running invocations, and timestamps, formatted as table rows and statechart
 * annotations.
 */
interface ActorTiming {
  rows: [label: string, timeText: string][];
  notes: ChartNotes;
}

/**
 * Describes when an actor's timers fire, how long its invocations have run, and when it started and
 * last changed.
 *
 * @param now The time that durations are relative to, in milliseconds since the Unix epoch.
 */
export function describeActorTiming(
  chart: Chart,
  actor: Partial<ActorDetails>,
  now: number,
): ActorTiming {
  const { timers = [], running = [], beganAt, changedAt } = actor;
  const pendingWork = [
    ...timers.map(({ event, dueAt }) => {
      const when = dueAt ? `in ${formatTimeSpan(Date.parse(dueAt) - now)}` : 'never';
      return { ...getTimerLabel(chart, event), when, note: when };
    }),
    ...running.map(({ id, beganAt: startedAt, times }) => {
      if (times === 0) return { ...getInvocationLabel(chart, id), when: 'queued', note: 'queued' };
      const elapsedMs = startedAt === undefined ? 0 : now - Date.parse(startedAt);
      const elapsedText = elapsedMs > 0 ? ` for ${formatTimeSpan(elapsedMs)}` : '';
      const attempt = times === 1 ? 'first attempt' : `attempt ${times}`;
      const note = [elapsedText.trim(), times !== 1 && attempt].filter(Boolean).join(', ');
      return { ...getInvocationLabel(chart, id), when: `running${elapsedText}, ${attempt}`, note };
    }),
  ];
  const dates = { started: beganAt, 'last change': changedAt };
  return {
    rows: [
      ...pendingWork.map(({ text, when }): [string, string] => [text, when]),
      ...Object.entries(dates).flatMap(([label, date]): [string, string][] =>
        date === undefined ? [] : [[label, formatLocalTime(new Date(date))]],
      ),
    ],
    notes: Object.fromEntries(pendingWork.map(({ place, note }) => [place, note])),
  };
}
