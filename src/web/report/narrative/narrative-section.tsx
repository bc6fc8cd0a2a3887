import { Prose } from '../../shared/prose.tsx';
import { useReport } from '../report-state.ts';
import { PropagationDiagram } from '../propagation/propagation-diagram.tsx';
import {
  describeBounds,
  findSlowestValue,
  findUnfinishedValues,
  summarizeRun,
} from './summarize-run.ts';

const MAX_LINKED_VALUES = 20;

/**
 * Shows a prose summary of the run. If there are no anomaly diagrams, also shows how the slowest
 * value propagated.
 */
export function NarrativeSection() {
  const { data } = useReport();
  const sentences = summarizeRun(data);
  const slowest = data.diagrams.length === 0 ? findSlowestValue(data) : undefined;
  const bounds = describeBounds(data);
  const unfinished = findUnfinishedValues(data);
  if (sentences.length === 0 && unfinished.length === 0) return null;
  return (
    <section id="story" aria-label="Run summary">
      <p>
        <Prose text={sentences.join(' ')} />
      </p>
      {unfinished.length > 0 && <UnfinishedValues indexes={unfinished} />}
      {slowest !== undefined && (
        <>
          <h2>
            {bounds ? 'Slowest value with exact times' : 'Slowest value to propagate'}:{' '}
            {data.values?.list[slowest]?.text}
          </h2>
          <PropagationDiagram value={slowest} />
        </>
      )}
    </section>
  );
}

/** Names each value, with a link that selects it in the message diagram. */
function UnfinishedValues({ indexes }: { indexes: readonly number[] }) {
  const { data, selectValue } = useReport();
  const omittedCount = indexes.length - MAX_LINKED_VALUES;
  return (
    <p>
      Unacknowledged values that some nodes never returned:{' '}
      {indexes.slice(0, MAX_LINKED_VALUES).flatMap((index, position) => [
        position > 0 && ', ',
        <a key={index} href="#messages" onClick={() => selectValue(index)}>
          value {data.values?.list[index]?.text}
        </a>,
      ])}
      {omittedCount > 0 && `, and ${omittedCount} more`}.
    </p>
  );
}
