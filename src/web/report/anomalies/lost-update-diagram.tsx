import type { CycleDiagramData } from '../../../harness/checkers/anomaly-diagram.ts';
import { useReport } from '../report-state.ts';

/**
 * Shows a lost update: several transactions read the same version of a key, and each then wrote to
 * the key.
 */
export function LostUpdateDiagram({
  picture: { key, version, transactions },
}: {
  picture: CycleDiagramData;
}) {
  const { getClientNode } = useReport();
  return (
    <div class="lost-update">
      <p>
        All of these transactions read <b>key {key}</b> as <code>{version}</code>
      </p>
      <ul>
        {transactions.map(({ name, process, operations, marked = [] }) => (
          <li key={name}>
            <b>{name}</b> client {process} on {getClientNode(process)}
            {operations.map((text, index) => {
              const isWrite = marked.includes(index) && !text.startsWith('r ');
              return (
                // oxlint-disable-next-line react/no-array-index-key
                <code key={index} class={isWrite ? 'misfit' : ''}>
                  {text}
                </code>
              );
            })}
          </li>
        ))}
      </ul>
      <p class="hint">
        Red marks the conflicting writes. All of them are based on the same version of the key.
      </p>
    </div>
  );
}
