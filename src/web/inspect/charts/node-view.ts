import { getOrAdd } from '../../../harness/utils/get-or-add.ts';
import type { SnapshotRecord } from '../../../node/inspector/inspection-event.ts';
import type { DiagramNode } from '../../shared/ring/captions.ts';
import { getLeafStateKeys } from '../../../node/statechart/state-value.ts';
import type { Recording } from '../recording/recording.ts';
import type { NodeTrack, Position } from '../recording/tracks.ts';

/**
 * Caches node views by snapshot record. Stable object identity lets unchanged nodes skip rendering.
 */
const viewsByRecord = new WeakMap<SnapshotRecord, DiagramNode>();

/**
 * Returns the display data for a node at a position. Uses the output of the node module's `view` if
 * there is one, and the active states otherwise.
 */
export function getNodeViewAt(
  node: NodeTrack,
  recording: Recording,
  position: Position,
): DiagramNode {
  const { id, starts } = node;
  if (!recording.isAlive(node, position)) {
    const role = starts[0] === undefined || starts[0] > position ? 'not started' : 'down';
    return getInactiveNodeView(id, role);
  }
  const root = recording.actor(node.root);
  const record = root && recording.findSnapshot(root, position);
  if (!record) return getInactiveNodeView(id, 'starting');
  return getOrAdd(viewsByRecord, record, () => createNodeView(id, record));
}

function createNodeView(
  id: string,
  { view, snapshot, known: valueCount }: SnapshotRecord,
): DiagramNode {
  if (view) return { id, isRunning: true, ...view };
  const role = getLeafStateKeys((snapshot as { value?: unknown }).value).join(' · ');
  return {
    id,
    isRunning: true,
    role,
    ...(valueCount !== null && { note: `${valueCount} ${valueCount === 1 ? 'value' : 'values'}` }),
  };
}

/** Caches the views of nodes that aren't running, by node ID and role. */
const inactiveViews = new Map<string, DiagramNode>();

function getInactiveNodeView(id: string, role: string): DiagramNode {
  return getOrAdd(inactiveViews, `${id} ${role}`, () => ({ id, role, isRunning: false }));
}
