import type { ComponentChildren } from 'preact';
import { memo } from 'preact/compat';
import { useMemo, useRef } from 'preact/hooks';
import { MessageArrow } from '../../shared/ring/message-arrow.tsx';
import { placeCaptions } from '../../shared/ring/captions.ts';
import {
  layOutRing,
  type ClusterLayout,
  getPointOnMessagePath,
  type Point,
} from '../../shared/ring/layout.ts';
import { ClusterLegend, getClusterLegendEntries } from '../../shared/ring/cluster-legend.tsx';
import { RingLinks, placePartitionIcons } from '../../shared/ring/links.tsx';
import { layOutLogs, RaftLogs } from '../../shared/ring/raft-logs.tsx';
import { NodeCircle, type NodeCircleProps } from '../../shared/ring/node-circle.tsx';
import { SpaceAllocator } from '../../shared/ring/space-allocator.ts';
import type { MessageTable, DiagramMessage } from '../../shared/space-time/message-table.ts';
import { useSize } from '../../shared/use-size.ts';
import type { Recording } from '../recording/recording.ts';
import type { Position } from '../recording/tracks.ts';
import { getNodeViewAt } from './node-view.ts';

/** How long a link stays visible after it carries a message, in seconds. */
const LINK_VISIBLE_SECONDS = 0.1;

interface ClusterViewProps {
  recording: Recording;
  position: Position;
  seconds: number;
  /**
   * A description of the current event. Set only while paused, because it would otherwise change
   * too fast to read.
   */
  sentence: string | undefined;
  onOpen: (node: string) => void;
  /** Placeholder content, shown while the recording has no nodes. */
  children: ComponentChildren;
}

/**
 * Draws the nodes in a ring, like the `maelstate play` page. After the run ends, shows the nodes' last
 * states.
 */
export function ClusterView({
  recording,
  position,
  seconds,
  sentence,
  onOpen,
  children,
}: ClusterViewProps) {
  const containerRef = useRef<HTMLDivElement>(null);
  const size = useSize(containerRef);
  const nodes = [...recording.nodes.values()];
  const ids = nodes.map(({ id }) => id);
  const displayPosition = recording.clampToShutdown(position);
  const nodeViews = nodes.map((node) => getNodeViewAt(node, recording, displayPosition));
  const logs = useMemo(() => layOutLogs(nodeViews, size), [size, ...nodeViews]);
  const height = size.height - (logs?.height ?? 0);
  const layout = useMemo(
    () => layOutRing({ ...size, height }, ids, { hasValues: !logs }),
    [size, height, ids.join(' ')],
  );
  const partitionedLinks = recording.getPartitionedLinks(displayPosition);
  const { captions, cuts } = useMemo(() => {
    const freeSpace = new SpaceAllocator({ ...size, height });
    return {
      captions: placeCaptions(nodeViews, layout, freeSpace),
      cuts: placePartitionIcons(partitionedLinks, layout, freeSpace),
    };
  }, [layout, partitionedLinks, ...nodeViews]);
  const totalValueCount = recording.countClusterValues(displayPosition) || 1;
  return (
    <div class="cluster">
      {nodes.length === 0 ? (
        children
      ) : (
        <p class={sentence ? 'sentence' : 'muted'} role="status">
          {displayPosition < position && (
            <b>Run ended at {recording.getSecondsAt(displayPosition).toFixed(1)} s. </b>
          )}
          {sentence || 'Click a node to see its statecharts.'}
        </p>
      )}
      {nodes.length > 0 && <ClusterLegend entries={getClusterLegendEntries(nodeViews)} />}
      <div class="stage" ref={containerRef}>
        {nodes.length > 0 && size.width > 0 && (
          <svg role="group" aria-label="Nodes" {...size} style={{ fontSize: `${layout.unit}px` }}>
            <NetworkTraffic
              messages={recording.messages}
              seconds={seconds}
              cuts={cuts}
              layout={layout}
            />
            {nodes.map((node, index) => (
              <MemoizedNode
                key={node.id}
                node={nodeViews[index] as NodeCircleProps['node']}
                caption={captions.get(node.id)}
                share={(recording.countNodeValues(node, displayPosition) ?? 0) / totalValueCount}
                layout={layout}
                onOpen={onOpen}
              />
            ))}
            {logs && <RaftLogs table={logs} top={height} />}
          </svg>
        )}
      </div>
    </div>
  );
}

type NodeProps = Omit<NodeCircleProps, 'onOpen'> & { onOpen: (node: string) => void };

/** A memoized node, which re-renders only when its props change. */
const MemoizedNode = memo(({ onOpen, ...props }: NodeProps) => (
  <NodeCircle {...props} onOpen={() => onOpen(props.node.id)} />
));

interface NetworkTrafficProps {
  messages: MessageTable;
  seconds: number;
  cuts: ReturnType<typeof placePartitionIcons>;
  layout: ClusterLayout;
}

/** Draws the recently used links and the messages in flight. */
function NetworkTraffic({ messages, seconds, cuts, layout }: NetworkTrafficProps) {
  const links = new Set<string>();
  const inFlight: (Point & { message: DiagramMessage })[] = [];
  for (const message of messages.getInFlight(seconds - LINK_VISIBLE_SECONDS, seconds)) {
    const { src, dest, sentAt, arrivedAt } = message;
    if (!layout.nodes.has(src) || !layout.nodes.has(dest)) continue;
    links.add([src, dest].toSorted().join(' '));
    const progress = (seconds - sentAt) / ((arrivedAt[0] ?? sentAt) - sentAt);
    if (progress < 1)
      inFlight.push({ message, ...getPointOnMessagePath(layout, src, dest, progress) });
  }
  return (
    <>
      <RingLinks links={[...links]} cuts={cuts} layout={layout} />
      {inFlight.map(({ message: { id, src, dest }, x, y }) => (
        <g key={id} transform={`translate(${x} ${y})`}>
          <MessageArrow layout={layout} src={src} dest={dest} />
        </g>
      ))}
    </>
  );
}
