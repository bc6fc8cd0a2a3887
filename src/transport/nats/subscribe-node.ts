import type { EndpointId, Message } from '../../node/wire/message.ts';
import type { NatsTransport } from './nats-transport.ts';

interface NodeListeners {
  /** Receives the messages that are addressed to the node. */
  onDirectMessage(message: unknown): void;
  /** Receives the node's share of the requests to any node, with the node's ID as `dest`. */
  onClusterRequest(message: unknown): void;
}

/** The NATS queue group in which a cluster's nodes share requests. */
const QUEUE_GROUP = 'nodes';

/**
 * Returns the subject for requests to any node in a cluster. NATS delivers each one to a single
 * node.
 */
export function getAnyNodeSubject(cluster: string): string {
  return `maelstate.${cluster}`;
}

/** Subscribes a node to its own subject and to the cluster's shared queue of requests. */
export function subscribeNode(
  wire: NatsTransport,
  nodeId: EndpointId,
  { onDirectMessage, onClusterRequest }: NodeListeners,
): void {
  wire.listen(wire.getSubject(nodeId), onDirectMessage);
  wire.listen(
    getAnyNodeSubject(wire.cluster),
    (message) => onClusterRequest({ ...(message as Message), dest: nodeId }),
    QUEUE_GROUP,
  );
}
