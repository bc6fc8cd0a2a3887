import { useState } from 'preact/hooks';
import type { PageChart } from '../../../diagram/page-chart.ts';
import type { TakenTransition } from '../../../node/statechart/taken-transition.ts';
import { ContextDiff } from '../context/context-diff.tsx';
import { StatechartViewer } from './statechart-viewer.tsx';
import { getActivePaths, formatStateValue } from '../../../node/statechart/state-value.ts';

/** A snapshot of a node's root actor or one of its child actors. */
interface InspectedActor {
  /** Identifies the actor in its node. Names repeat, for example with one `rpc` per message. */
  key: string;
  name: string;
  layout: PageChart | null | undefined;
  /** The state value, or `undefined` if the actor isn't running. */
  value: unknown;
  context: unknown;
  /** The context before the latest event. */
  before: unknown;
  taken?: readonly TakenTransition[] | undefined;
}

interface NodeDetailsProps {
  id: string;
  actors: readonly InspectedActor[];
  /** Text to show next to the node's state. */
  note?: string | undefined;
  onClose: () => void;
}

const NO_ACTIVE_STATES: ReadonlySet<string> = new Set();

/**
 * Shows the statechart of each of a node's actors, with its active states and the context changes
 * from the latest event.
 */
export function NodeDetailsPanel({ id, actors, note, onClose }: NodeDetailsProps) {
  const [selectedKey, setSelectedKey] = useState<string>();
  const actor = actors.find(({ key }) => key === selectedKey) ?? actors[0];
  const {
    name,
    layout,
    value,
    context,
    before,
    taken = [],
  } = actor ?? ({} as Partial<InspectedActor>);
  const state = value === undefined ? 'down' : formatStateValue(value);
  return (
    <section class="focus" aria-label={`Details of ${id}`}>
      <header>
        <h2>{state ? `${id}: ${state}` : id}</h2>
        <span class="muted">{note}</span>
        <button type="button" onClick={onClose}>
          Close <kbd>Esc</kbd>
        </button>
      </header>
      <nav class="buttons tabs" aria-label={`Actors of ${id}`}>
        {actors.length > 1 &&
          actors.map((tabActor) => (
            <button
              key={tabActor.key}
              type="button"
              aria-pressed={tabActor === actor}
              onClick={() => setSelectedKey(tabActor.key)}
            >
              {tabActor.name}
            </button>
          ))}
      </nav>
      {layout ? (
        <StatechartViewer
          title={`Statechart ${name} of ${id}: ${state}`}
          layout={layout}
          active={value === undefined ? NO_ACTIVE_STATES : getActivePaths(value)}
          taken={taken}
        />
      ) : (
        <p class="muted">No statechart is available for this actor.</p>
      )}
      <div class="memory" tabIndex={0} role="group" aria-label={`Context of ${id}`}>
        <ContextDiff before={before} after={context} isExpanded />
      </div>
    </section>
  );
}
