import type { EndpointId, Message } from '../../node/wire/message.ts';
import type { NatsTransport } from './nats-transport.ts';
import { getPartitionSubject, TEST_MODE_VARIABLE } from './simulated-partitions.ts';

/** The NATS queue group in which a cluster's nodes share requests. */
export const QUEUE_GROUP = 'nodes';

/**
 * Returns the subject for requests to any node in a cluster. NATS delivers each one to a single
 * node.
 */
export function getAnyNodeSubject(cluster: string): string {
  return `maelstate.${cluster}`;
}

/** Subscribes a node to its own subject. */
export function subscribeNode(
  wire: NatsTransport,
  nodeId: EndpointId,
  onMessage: (message: unknown) => void,
): void {
  const [subject, { partitions }] = [wire.getSubject(nodeId), wire];
  if (process.env[TEST_MODE_VARIABLE])
    wire.listen(getPartitionSubject(subject), (cut) =>
      partitions.update((cut as { blocked: EndpointId[] }).blocked),
    );
  wire.listen(subject, (message) => {
    if (!partitions.blocks((message as Message | undefined)?.src ?? '')) onMessage(message);
  });
}

/** Subscribes a node to its cluster's queue, whose requests get its ID as `dest`. Returns the function that unsubscribes. */
export function joinQueueGroup(
  wire: NatsTransport,
  nodeId: EndpointId,
  onMessage: (message: unknown) => void,
): () => void {
  return wire.listen(
    getAnyNodeSubject(wire.cluster),
    (message) => onMessage({ ...(message as Message), dest: nodeId }),
    QUEUE_GROUP,
  );
}
