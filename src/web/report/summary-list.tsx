import type { ReportData } from '../../harness/report/report-data.ts';
import { Prose } from '../shared/prose.tsx';

type Row = ReportData['summary'][number];

/** An entry with more lines than this shows its first line and collapses the rest. */
const MAX_LINES = 3;

/** Renders the rows of the terminal summary as a definition list. */
export function SummaryList({ rows }: { rows: readonly Row[] }) {
  return (
    <dl class="summary">
      {groupRows(rows).map((group) => {
        const [name, , kind] = group[0] as Row;
        const lines = group.flatMap(([, text]) => text.split('\n'));
        const visibleLineCount = lines.length > MAX_LINES && kind !== 'code' ? 1 : lines.length;
        return (
          <div key={name} class={kind ?? ''}>
            <dt>{name}</dt>
            <dd>
              <Prose text={lines.slice(0, visibleLineCount).join('\n')} />
              {visibleLineCount < lines.length && (
                <details>
                  <summary>{lines.length - visibleLineCount} more lines</summary>
                  <Prose text={lines.slice(visibleLineCount).join('\n')} />
                </details>
              )}
            </dd>
          </div>
        );
      })}
    </dl>
  );
}

/**
 * Groups consecutive rows that have the same label. A row with an empty label continues the
 * previous group.
 */
function groupRows(rows: readonly Row[]): Row[][] {
  const groups: Row[][] = [];
  for (const row of rows) {
    const group = groups.at(-1);
    if (group && (row[0] === '' || row[0] === group[0]?.[0])) group.push(row);
    else groups.push([row]);
  }
  return groups;
}
