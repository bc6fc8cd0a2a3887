import { useCallback, useMemo, useState } from 'preact/hooks';
import { arrangeLanes } from '../../shared/space-time/lanes.ts';
import type { DiagramMessage } from '../../shared/space-time/message-table.ts';
import { SpaceTimeDiagram } from '../../shared/space-time/space-time-diagram.tsx';
import { buildFaultBands } from '../messages/build-message-table.ts';
import { useReport } from '../report-state.ts';
import { KILLED_NODE_HINT } from './holding-periods.ts';
import { carriesNewValue, buildValueMarks, getPropagationRange } from './propagation.ts';

/** Diagram height per node, in pixels. The total is clamped to `MIN_HEIGHT` and `MAX_HEIGHT`. */
const NODE_HEIGHT = 56;
const MIN_HEIGHT = 200;
const MAX_HEIGHT = 400;

/**
 * Draws the messages that carried a value between nodes and the faults that blocked them.
 *
 * @param props `value` is an index into `data.values.list`.
 */
export function PropagationDiagram({ value }: { value: number }) {
  const { data, table, span } = useReport();
  const { run, faults } = data;
  const [view, setView] = useState(() => getPropagationRange(value, data, span));
  const lanes = useMemo(() => arrangeLanes(table, run.nodes, false), [table, run]);
  const isVisible = useCallback(
    (message: DiagramMessage) => carriesNewValue(message, value),
    [value],
  );
  const bands = useMemo(() => buildFaultBands(faults, true), [faults]);
  const marks = useMemo(() => buildValueMarks(value, data), [value, data]);
  const height = Math.min(MAX_HEIGHT, Math.max(MIN_HEIGHT, NODE_HEIGHT * run.nodes.length));
  return (
    <>
      <SpaceTimeDiagram
        table={table}
        lanes={lanes}
        range={view}
        bounds={span}
        onRangeChange={setView}
        isVisible={isVisible}
        heightToFill={height}
        isSlanted
        bands={bands}
        marks={marks}
      />
      <p class="hint">
        {data.values?.list[value]?.isBound
          ? 'A node had the value by the start of its bold line. An arrow is a message that listed the value.'
          : 'A bold line means that the node has the value.'}{' '}
        {data.values?.kills.length ? `${KILLED_NODE_HINT} ` : ''}
        Drag to pan. Ctrl+scroll or double-click to zoom.
      </p>
    </>
  );
}
