import type { ReportData } from '../../harness/report/report-data.ts';

/** Shows the diagram of each machine, in which the parts that no node reached are marked. */
export function CoverageSection({ coverage }: Pick<ReportData, 'coverage'>) {
  if (!coverage) return null;
  return (
    <section id="coverage">
      <h2>Coverage</h2>
      <p class="hint">
        No node reached the states and transitions that have bold orange text. The results above
        list them.
      </p>
      {coverage.map(({ name, svg }, index) => (
        <div key={index} class="coverage-diagram" tabIndex={0}>
          <img
            src={`data:image/svg+xml,${encodeURIComponent(svg)}`}
            alt={`Coverage of the statechart ${name}`}
          />
        </div>
      ))}
    </section>
  );
}
