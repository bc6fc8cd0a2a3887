import type { DrawnChart } from '../../../harness/viewer/view-message.ts';
import {
  getSnapshotFields,
  type SnapshotRecord,
} from '../../../node/inspector/inspection-event.ts';
import { NodeDetailsPanel } from '../../shared/statechart/node-details.tsx';
import { findLastAtMost } from '../recording/binary-search.ts';
import type { Recording } from '../recording/recording.ts';
import type { ActorTrack, NodeTrack, Position } from '../recording/tracks.ts';

interface NodeDetailsProps {
  node: NodeTrack;
  recording: Recording;
  position: Position;
  charts: ReadonlyMap<number, DrawnChart>;
  onClose: () => void;
}

/** Shows the statecharts and context of one node's actors at a position in the recording. */
export function NodeDetails({ node, recording, position, charts, onClose }: NodeDetailsProps) {
  const valueCount = recording.countNodeValues(node, position);
  const isAlive = recording.isAlive(node, position);
  const toActorView = ({ sessionId: key, name, chart, snapshots }: ActorTrack) => {
    const snapshotPosition = findLastAtMost(snapshots, position) ?? -1;
    const record = recording.at(snapshotPosition) as SnapshotRecord | undefined;
    const { value, context } = getSnapshotFields(record);
    const layout = charts.get(chart ?? -1)?.layout;
    const before =
      record && getSnapshotFields(recording.findPreviousSnapshot(snapshotPosition)).context;
    const taken = record?.transitions;
    return { key, name, layout, value: isAlive ? value : undefined, context, before, taken };
  };
  const actors = recording.getActiveActors(node, position);
  return (
    <NodeDetailsPanel
      id={node.id}
      actors={actors
        .filter(({ isRoot, chart }) => isRoot || charts.get(chart ?? -1)?.layout)
        .map(toActorView)}
      note={
        valueCount === null
          ? undefined
          : `values: ${valueCount} of ${recording.countClusterValues(position)}`
      }
      onClose={onClose}
    />
  );
}
