import { useReport } from '../report-state.ts';
import { PropagationDiagram } from '../propagation/propagation-diagram.tsx';
import {
  describeBounds,
  explainPropagationDelay,
  findSlowestValue,
  summarizeRun,
} from './summarize-run.ts';

/**
 * Shows a prose summary of the run. If there are no anomaly diagrams, also shows how the slowest
 * value propagated.
 */
export function NarrativeSection() {
  const { data } = useReport();
  const sentences = summarizeRun(data);
  const slowest = data.diagrams.length === 0 ? findSlowestValue(data) : undefined;
  const bounds = describeBounds(data);
  if (sentences.length === 0) return null;
  return (
    <section id="story" aria-label="Run summary">
      <p>{sentences.join(' ')}</p>
      {slowest !== undefined && (
        <>
          <h2>
            {bounds ? 'Slowest value with exact times' : 'Slowest value to propagate'}:{' '}
            {data.values?.list[slowest]?.text}
          </h2>
          {explainPropagationDelay(slowest, data).map((text) => (
            <p key={text}>{text}</p>
          ))}
          <PropagationDiagram value={slowest} />
        </>
      )}
    </section>
  );
}
