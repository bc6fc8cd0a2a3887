import { useEffect, useMemo, useState } from 'preact/hooks';
import type { ViewRecord } from '../../../harness/viewer/view-message.ts';
import { spellOut } from '../../../replication/gossip/protocol/spell-out.ts';
import type { Recording } from '../recording/recording.ts';
import type { Position } from '../recording/tracks.ts';

/**
 * Time budget for filtering in one render, in milliseconds. Filtering continues in the next frame,
 * so that the page stays responsive.
 */
const FILTER_BUDGET_MS = 50;

/** Filters for the event list. */
export interface RecordFilters {
  /** The IDs of the nodes to show. An empty set shows all nodes. */
  nodes: ReadonlySet<string>;
  /** Text to search for in the event's JSON, its description, and the actor's session ID. */
  text: string;
}

export const emptyRecordFilters: RecordFilters = { nodes: new Set(), text: '' };

/**
 * Returns the positions of the records that match the filters, in order. Each record is checked
 * only once for a given filter.
 */
export function useFilteredPositions(
  recording: Recording,
  filters: RecordFilters,
  describe: (position: Position) => string,
): readonly Position[] {
  const [, forceRender] = useState(0);
  const matches = useMemo<{ positions: Position[]; end: Position }>(
    () => ({ positions: [], end: recording.first }),
    [recording, filters],
  );
  const deadline = performance.now() + FILTER_BUDGET_MS;
  for (; matches.end < recording.end && performance.now() < deadline; matches.end++) {
    const position = matches.end;
    const record = recording.at(position) as ViewRecord;
    if (matchesFilters(record, filters, () => describe(position))) matches.positions.push(position);
  }
  // Computed now, because more records may arrive before the effect runs.
  const isDone = matches.end === recording.end;
  useEffect(() => {
    if (isDone) return undefined;
    const request = requestAnimationFrame(() => forceRender((count) => count + 1));
    return () => cancelAnimationFrame(request);
  });
  return matches.positions;
}

/**
 * Returns whether a record should be listed. `@xstate.event` records are skipped, because the
 * snapshot record for the same event also shows its result.
 */
function matchesFilters(
  record: ViewRecord,
  { nodes, text }: RecordFilters,
  describe: () => string,
): boolean {
  if (record.type === 'run.begin') return true;
  if (record.type === '@xstate.event' || (nodes.size > 0 && !nodes.has(record.node))) return false;
  if (text === '') return true;
  const { sessionId = '', event } = record as { sessionId?: string; event?: unknown };
  const query = normalizeForSearch(text);
  return (
    normalizeForSearch(
      `${sessionId} ${JSON.stringify(event, (_, part) => part && spellOut(part))}`,
    ).includes(query) || normalizeForSearch(describe()).includes(query)
  );
}

/**
 * Lowercases text and replaces the curly quotation marks that descriptions use with straight ones.
 */
const normalizeForSearch = (text: string) => text.toLowerCase().replace(/[“”]/g, '"');
