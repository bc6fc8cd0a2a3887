import { createContext } from 'preact';
import { useContext, useMemo, useState } from 'preact/hooks';
import { type ReportData, toSeconds } from '../../harness/report/report-data.ts';
import type { MessageTable } from '../shared/space-time/message-table.ts';
import type { TimeRange } from '../shared/time-range.ts';
import { HoverTime } from './charts/hover-time.ts';
import { buildMessageTable } from './messages/build-message-table.ts';
import { getRunTimeRange, getInitialMessageRange, getChartTimeRange } from './time-ranges.ts';
import { getPropagationRange } from './propagation/propagation.ts';

/**
 * The run's data and the user's selections. All charts share this state, so a selection in one
 * chart appears in the others.
 */
export interface ReportState {
  data: ReportData;
  /** The operation types. A type's index determines its color in every chart. */
  kinds: readonly string[];
  table: MessageTable;
  /** The time range of the charts. */
  span: TimeRange;
  /**
   * The time range that contains all messages, including those sent before the workload started.
   */
  bounds: TimeRange;
  /** The time range that the message diagram shows. */
  view: TimeRange;
  /** Whether the user has changed `view`. The charts highlight `view` only after that. */
  isViewChanged: boolean;
  setView: (view: TimeRange) => void;
  /** The index of the selected value in `data.values.list`. */
  value: number | undefined;
  /**
   * Selects a value and zooms the message diagram to its propagation. Pass `undefined` to clear the
   * selection.
   */
  selectValue: (value: number | undefined) => void;
  hoverTime: HoverTime;
  /** Returns the node that a client process sends its requests to. */
  getClientNode: (process: number) => string | undefined;
}

const ReportStateContext = createContext<ReportState | undefined>(undefined);

/** Provides the report state to the components of the page. */
export const ReportStateProvider = ReportStateContext.Provider;

/** Returns the report state from the enclosing `ReportStateProvider`. */
export const useReport = (): ReportState => useContext(ReportStateContext) as ReportState;

/** Creates and holds the report state, including the initial time range of the message diagram. */
export function useReportState(data: ReportData): ReportState {
  const derived = useMemo(() => {
    const kinds = [...new Set(data.operations.list.map(({ f }) => f))];
    const { clients } = data.run;
    return {
      data,
      kinds,
      table: buildMessageTable(data.messages.list, kinds),
      span: getChartTimeRange(data),
      bounds: getRunTimeRange(data),
      hoverTime: new HoverTime(),
      getClientNode: (process: number) => clients[process % clients.length],
    };
  }, [data]);
  const { table, span } = derived;
  const initialView = useMemo(() => {
    const firstDiagram = data.diagrams[0]?.picture;
    if (firstDiagram?.kind === 'propagation')
      return getPropagationRange(firstDiagram.value, data, span);
    const { failedAt } = data;
    const failureRange = failedAt && { from: toSeconds(failedAt.from), to: toSeconds(failedAt.to) };
    return getInitialMessageRange(table, data.run.nodes.length, span, innerWidth, failureRange);
  }, [data, table, span]);
  const [view, setView] = useState(initialView);
  const [value, setValue] = useState<number | undefined>(undefined);
  const selectValue = (valueIndex: number | undefined) => {
    setValue(valueIndex);
    if (valueIndex !== undefined) setView(getPropagationRange(valueIndex, data, span));
  };
  return { ...derived, view, isViewChanged: view !== initialView, setView, value, selectValue };
}
