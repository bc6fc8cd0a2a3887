import { formatTrigger } from '../../../node/statechart/chart.ts';
import type { TakenTransition } from '../../../node/statechart/taken-transition.ts';
import { formatStateValue, diffStateValues } from '../../../node/statechart/state-value.ts';

interface TransitionSummaryProps {
  /**
   * The state values before and after the event. `from` is `undefined` if the actor just started.
   */
  from: unknown;
  to: unknown;
  transitions: readonly TakenTransition[];
}

/** Lists the state changes and transitions that an event caused. */
export function TransitionSummary({ from, to, transitions }: TransitionSummaryProps) {
  const changes = diffStateValues(from, to);
  return (
    <>
      <ul class="state-changes">
        {changes.map(({ region, was: oldState, is: newState }) => (
          <li key={region}>
            {region && <span class="region">{region}</span>}
            {oldState && (
              <>
                <code class="was">{oldState}</code> →{' '}
              </>
            )}
            <code class="is">{newState}</code>
          </li>
        ))}
        {changes.length === 0 && to !== undefined && (
          <li>
            <span class="muted">remains in</span> <code>{formatStateValue(to)}</code>
          </li>
        )}
      </ul>
      {transitions.length === 0 && <p class="muted">No transition was taken.</p>}
      <ol class="transitions">
        {transitions.map(({ source, targets, trigger, guard, actions }, index) => (
          <li key={index}>
            <b>{source || 'any state'}</b>: {formatTrigger(trigger)}
            {guard && <span class="guard"> [{guard}]</span>}
            {actions.length > 0 && <span class="actions"> / {actions.join(', ')}</span>}
            {targets.length > 0 && <span> → {targets.join(', ')}</span>}
          </li>
        ))}
      </ol>
    </>
  );
}
