import { Prose } from '../shared/prose.tsx';

interface FigureTableProps {
  caption?: string;
  headings: readonly string[];
  /** Each row starts with its name. */
  rows: readonly (readonly string[])[];
}

/** Renders a table of named rows, with the figures aligned on the right. */
export function FigureTable({ caption, headings, rows }: FigureTableProps) {
  return (
    <div class="figure-scroller" tabIndex={0} role="group" aria-label="Figures">
      <table class="figure-table">
        {caption && <caption>{caption}</caption>}
        <thead>
          <tr>
            {headings.map((heading) => (
              <th key={heading} scope="col">
                {heading}
              </th>
            ))}
          </tr>
        </thead>
        <tbody>
          {rows.map(([name, ...figures]) => (
            <tr key={name}>
              <th scope="row">{name}</th>
              {figures.map((figure, column) => (
                <td key={headings[column + 1]}>
                  <Prose text={figure} />
                </td>
              ))}
            </tr>
          ))}
        </tbody>
      </table>
    </div>
  );
}
