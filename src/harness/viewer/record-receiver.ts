import type { WebSocket } from 'ws';
import type { InspectionRecord, NodeRecord } from '../../node/inspector/inspection-event.ts';
import { now } from '../../node/runtime/process-environment.ts';
import { createPreviewWith } from '../../node/inspector/preview.ts';

/**
 * Maximum size of an inspection record. The largest records contain machine
 * definitions.
 */
export const MAX_RECORD_BYTES = 4 * 1024 * 1024;

/**
 * Creates a WebSocket connection handler that passes inspection records to `onRecord`. When a
 * connection closes, the handler emits `node.gone` for each of its remaining nodes.
 */
export function createRecordReceiver(onRecord: (record: InspectionRecord) => void) {
  let connections = 0;
  return (socket: WebSocket): void => {
    const program = `app${++connections}`;
    const nodes = new Map<string, number>();
    socket.on('message', (data) => {
      const record = parseInspectionRecord(String(data), program);
      if (!record) return;
      if (record.type === 'node.gone') nodes.delete(record.node);
      else if ('sessionId' in record) nodes.set(record.node, record.at);
      onRecord(record);
    });
    // An error, such as an oversized message, also closes the connection.
    socket.on('error', () => {});
    socket.on('close', () => {
      for (const [node, at] of nodes) onRecord({ type: 'node.gone', node, at });
    });
  };
}

/** Parses JSON. Returns `undefined` if the text is invalid. */
function tryParseJson(text: string): unknown {
  try {
    return JSON.parse(text);
  } catch {
    return undefined;
  }
}

/**
 * Parses an inspection record. Returns `undefined` if the text is not a valid record.
 *
 * @param program The node name for events from Stately's inspector, which have no node or
 *   timestamp. If omitted, those events are rejected.
 */
export function parseInspectionRecord(
  text: string,
  program?: string,
): InspectionRecord | undefined {
  const value = tryParseJson(text);
  const record = (value ?? {}) as { [key: string]: unknown };
  switch (record.type) {
    case 'run.begin':
      return Array.isArray(record.nodes) ? (value as InspectionRecord) : undefined;
    case 'links.cut':
      return hasOrigin(record) && Array.isArray(record.links)
        ? (value as InspectionRecord)
        : undefined;
    case 'node.gone':
      return hasOrigin(record) ? (value as InspectionRecord) : undefined;
    case '@xstate.actor':
    case '@xstate.event':
    case '@xstate.snapshot':
      if (typeof record.sessionId !== 'string') return undefined;
      if (hasOrigin(record)) return value as InspectionRecord;
      return program === undefined ? undefined : convertStatelyEvent(value as NodeRecord, program);
    default:
      return undefined;
  }
}

function hasOrigin({ node, at }: { node?: unknown; at?: unknown }): boolean {
  return typeof node === 'string' && typeof at === 'number';
}

/**
 * Converts an event from Stately's inspector to a record, treating the sending program as a node.
 */
function convertStatelyEvent(event: NodeRecord, name: string): NodeRecord {
  const qualifyId = (id: string | undefined) => id && `${name}/${id}`;
  const record = {
    ...event,
    sessionId: qualifyId(event.sessionId),
    rootId: qualifyId(event.rootId),
    node: name,
    at: now(),
  };
  switch (event.type) {
    case '@xstate.actor':
      return {
        ...record,
        parentId: qualifyId(event.parentId),
        snapshot: createPreviewWith(event.snapshot, 'status', 'value'),
      } as never;
    case '@xstate.event':
      return {
        ...record,
        sourceId: qualifyId(event.sourceId),
        event: createPreviewWith(event.event, 'type'),
      } as never;
    case '@xstate.snapshot':
      return {
        ...record,
        event: createPreviewWith(event.event, 'type'),
        snapshot: createPreviewWith(event.snapshot, 'status', 'value'),
        transitions: [],
        sent: [],
        known: null,
      } as never;
  }
}
