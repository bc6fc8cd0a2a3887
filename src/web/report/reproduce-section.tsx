import type { ReportData } from '../../harness/report/report-data.ts';
import { CopyButton } from '../shared/copy-button.tsx';
import { type CommandField, toRunnableCommand } from './runnable-command.ts';
import { SummaryList } from './summary-list.tsx';

/** Shows the command that reproduces the run, the run's options, and a suggested next step. */
export function ReproduceSection({
  run,
  options,
  next,
}: Pick<ReportData, 'run' | 'options' | 'next'>) {
  const { command, node, isSimulated } = run;
  return (
    <section class="repetition" aria-label="Reproduce this run">
      <h2>Reproduce this run</h2>
      <CopyableCommand text={command} field="command" file={run.file} />
      <p class="hint">
        {isSimulated
          ? 'In simulated time, the seed determines all randomness, so this command reproduces the run exactly.'
          : 'With real processes, this command uses the same workload and fault schedule, but the nodes may behave differently.'}
      </p>
      <dl class="summary">
        <div>
          <dt>node command</dt>
          <dd>
            <code>
              <UnbrokenWords text={[node.bin, ...node.args].join(' ')} />
            </code>
          </dd>
        </div>
      </dl>
      <details>
        <summary>All options</summary>
        <SummaryList rows={options} />
      </details>
      {next && (
        <>
          <h2>Next step</h2>
          <p>This command {next.text}:</p>
          <CopyableCommand text={next.command} field="next.command" file={run.file} />
        </>
      )}
    </section>
  );
}

function CopyableCommand({
  text,
  field,
  file,
}: {
  text: string;
  field: CommandField;
  file: string;
}) {
  const runnable = toRunnableCommand(text, field, file);
  return (
    <>
      <div class="command">
        <code>
          <UnbrokenWords text={text} />
        </code>
        {runnable && <CopyButton text={runnable} />}
      </div>
      {runnable !== text && (
        <p class="hint">
          This report omits local directories.{' '}
          {runnable ? 'The button copies a command that runs' : 'The run has'} the full command{' '}
          {runnable ? 'from' : 'in'} <code>run.json</code>.
        </p>
      )}
    </>
  );
}

/** Renders text that wraps only at spaces, so that flags don't break at their hyphens. */
function UnbrokenWords({ text }: { text: string }) {
  return text.split(' ').flatMap((word, index) => [
    index > 0 && ' ',
    <span key={index} class="word">
      {word}
    </span>,
  ]);
}
