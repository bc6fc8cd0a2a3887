import { useState } from 'preact/hooks';
import type { FindingDiagram } from '../../../harness/report/report-data.ts';
import { CauseDiagram } from './cause-diagram.tsx';
import { CycleGraph } from './cycle-graph.tsx';
import { LostUpdateDiagram } from './lost-update-diagram.tsx';
import { KafkaLogTable } from './kafka-log-table.tsx';
import { CounterChart } from './counter-chart.tsx';
import { OperationTimeline } from './operation-timeline.tsx';
import { Prose } from '../../shared/prose.tsx';
import { useReport } from '../report-state.ts';
import { PropagationDiagram } from '../propagation/propagation-diagram.tsx';
import { getFindingLabel } from '../../../harness/checkers/finding-types.ts';

/** Maximum number of finding types to list before the remaining types are collapsed. */
const MAX_VISIBLE_FINDING_TYPES = 3;

/**
 * Shows the diagrams of a run's anomalies, one at a time, starting with the finding that determined
 * the verdict.
 */
export function AnomaliesSection() {
  const { diagrams, headline } = useReport().data;
  const [selectedIndex, setSelectedIndex] = useState(() =>
    findInitialDiagramIndex(diagrams, headline.finding),
  );
  const selectedDiagram = diagrams[selectedIndex];
  if (!selectedDiagram) return null;
  const findings = [...new Set(diagrams.map(({ finding }) => finding))];
  const indexedDiagrams = diagrams.map((picture, index) => ({ ...picture, index }));
  const { cause } = selectedDiagram;
  // A propagation diagram already shows the faults and messages, so it needs no cause diagram.
  const hasCauseDiagram =
    cause &&
    selectedDiagram.picture.kind !== 'propagation' &&
    cause.faults.length + cause.messages.length > 0;
  const selectors = findings.map((finding) => (
    <FindingSelector
      key={finding}
      name={finding}
      diagrams={indexedDiagrams.filter((picture) => picture.finding === finding)}
      selectedIndex={selectedIndex}
      onSelect={setSelectedIndex}
    />
  ));
  return (
    <section id="anomalies" aria-label="Anomalies">
      {selectedDiagram.caption.map((text) => (
        <p key={text}>
          <Prose text={text} />
        </p>
      ))}
      {diagrams.length > 1 && (
        <nav aria-label="Select an anomaly">
          {selectors.slice(0, MAX_VISIBLE_FINDING_TYPES)}
          {selectors.length > MAX_VISIBLE_FINDING_TYPES && (
            <details>
              <summary>
                {selectors.length - MAX_VISIBLE_FINDING_TYPES} more{' '}
                {selectors.length - MAX_VISIBLE_FINDING_TYPES === 1 ? 'type' : 'types'}
              </summary>
              {selectors.slice(MAX_VISIBLE_FINDING_TYPES)}
            </details>
          )}
        </nav>
      )}
      {hasCauseDiagram && <CauseDiagram key={`cause ${selectedIndex}`} cause={cause} />}
      <AnomalyDiagram key={selectedIndex} picture={selectedDiagram.picture} />
    </section>
  );
}

/**
 * Returns the index of the first diagram for the finding in the report's headline, or 0 if that
 * finding has no diagram. Diagram names use hyphens where the headline's finding name has spaces.
 */
function findInitialDiagramIndex(
  diagrams: readonly FindingDiagram[],
  headlineFinding = '',
): number {
  const name = headlineFinding.replaceAll(' ', '-');
  return Math.max(
    0,
    diagrams.findIndex(({ finding }) => finding === name),
  );
}

/** Shows the name of one finding type, with a button for each of its diagrams. */
function FindingSelector({
  name,
  diagrams,
  selectedIndex,
  onSelect,
}: {
  name: string;
  diagrams: readonly (FindingDiagram & { index: number })[];
  selectedIndex: number;
  onSelect: (index: number) => void;
}) {
  const omittedCount = (diagrams[0]?.count ?? 0) - diagrams.length;
  return (
    <span class="finding">
      {getFindingLabel(name)}
      {diagrams.map((picture) => (
        <button
          key={picture.index}
          type="button"
          aria-pressed={picture.index === selectedIndex}
          onClick={() => onSelect(picture.index)}
        >
          {picture.name}
        </button>
      ))}
      {omittedCount > 0 && <small>and {omittedCount} more</small>}
    </span>
  );
}

/** Renders the diagram component for the anomaly's diagram kind. */
function AnomalyDiagram({ picture }: Pick<FindingDiagram, 'picture'>) {
  switch (picture.kind) {
    case 'propagation':
      return <PropagationDiagram value={picture.value} />;
    case 'timeline':
      return <OperationTimeline picture={picture} />;
    case 'cycle':
      return picture.version === undefined ? (
        <CycleGraph picture={picture} />
      ) : (
        <LostUpdateDiagram picture={picture} />
      );
    case 'log':
      return <KafkaLogTable picture={picture} />;
    case 'sums':
      return <CounterChart picture={picture} />;
  }
}
