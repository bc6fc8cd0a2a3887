import { useCallback, useMemo, useState } from 'preact/hooks';
import type { ReportData } from '../../../harness/report/report-data.ts';
import { MessageSummary } from '../../shared/space-time/message-summary.tsx';
import { type DiagramMessage, isClientMessage } from '../../shared/space-time/message-table.ts';
import { MessageBrowser } from '../../shared/space-time/message-browser.tsx';
import { Crosshair } from '../charts/crosshair.tsx';
import { useReport } from '../report-state.ts';
import { showsClientsInitially } from '../time-ranges.ts';
import { carriesNewValue, buildValueMarks } from '../propagation/propagation.ts';
import { TimeFilter, ValueFilter } from './message-filters.tsx';
import { buildFaultBands } from './build-message-table.ts';

/**
 * Shows the run's messages and faults. If a value is selected, shows only the messages that carried
 * it to a node that didn't have it yet.
 */
export function MessagesSection() {
  const { data, table, bounds, view, setView, value } = useReport();
  const { run, faults } = data;
  const [selectedNodes, setSelectedNodes] = useState<ReadonlySet<string>>(new Set());
  const [selected, setSelected] = useState<DiagramMessage | undefined>(undefined);
  const bands = useMemo(() => buildFaultBands(faults), [faults]);
  const marks = useMemo(
    () => (value === undefined ? [] : buildValueMarks(value, data)),
    [value, data],
  );
  const isVisible = useCallback(
    (message: DiagramMessage) => value === undefined || carriesNewValue(message, value),
    [value],
  );
  // Without the client's request, the diagram of a value that no node forwarded would be empty.
  const needsClients = useMemo(
    () => value !== undefined && table.list.filter(isVisible).every(isClientMessage),
    [table, value, isVisible],
  );
  return (
    <section id="messages">
      <h2>Messages</h2>
      <MessageBrowser
        table={table}
        nodes={run.nodes}
        needsClients={needsClients}
        showsClientsInitially={showsClientsInitially(table, run.nodes.length)}
        range={view}
        bounds={bounds}
        onRangeChange={setView}
        isVisible={isVisible}
        bands={bands}
        marks={marks}
        selected={selected}
        onSelect={setSelected}
        picked={selectedNodes}
        onPick={setSelectedNodes}
        controls={
          <>
            <ValueFilter />
            <TimeFilter />
          </>
        }
      >
        <Crosshair range={view} />
      </MessageBrowser>
      <p class="hint">
        {describeOmittedMessages(data)}Drag to pan. Ctrl+scroll or double-click to zoom. Click a
        message or press the up and down arrow keys to select it. Click a node to show only its
        messages.
      </p>
      <div aria-live="polite">
        {selected && <MessageSummary table={table} message={selected} />}
      </div>
    </section>
  );
}

/**
 * Describes the messages that were omitted to limit the report's size. Returns an empty string if
 * none were omitted.
 */
function describeOmittedMessages({
  messages: { before, sampleInterval, total },
}: ReportData): string {
  const sentences = [
    before > 0 && `The report omits ${before} earlier ${before === 1 ? 'message' : 'messages'}. `,
    sampleInterval > 1 &&
      `The report samples 1 in ${sampleInterval} of ${total} messages. To see more of a later period, run "npx maelstate report --from SECONDS". `,
  ].filter(Boolean);
  return sentences.join('');
}
