import type { EntryRange, ReplicatedLog } from '../crdts/replicated-log.ts';
import type { Enqueue, GossipContext } from './context.ts';

/** With `--as-service`, a message to each peer stands for NATS, so that a test's faults affect it. */
export function sendPublish(context: GossipContext, log: ReplicatedLog, enqueue: Enqueue): void {
  const { origin, nodeId, nodeIds } = context;
  const count = context.log.count(origin);
  if (log.count(origin) === count) return;
  const ranges: EntryRange[] = log.since({ ...log.version(), [origin]: count });
  const dest = nodeIds.filter((id) => id !== nodeId);
  enqueue.emit({ type: 'send', dest, body: { type: 'gossip.publish', ranges } });
}
