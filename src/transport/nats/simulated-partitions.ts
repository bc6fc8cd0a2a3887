import type { EndpointId, Message } from '../../node/wire/message.ts';
import type { NatsTransport } from './nats-transport.ts';

/** The environment variable that lets the test harness simulate partitions on a node. */
export const TEST_MODE_VARIABLE = 'MAELSTATE_TEST';

/** Returns the subject on which the test harness sends a node the IDs of the senders to ignore. */
export const getPartitionSubject = (subject: string) => `${subject}.cut`;

/**
 * Subscribes to a node's partition subject, and returns a listener that calls `onMessage` unless
 * the test harness has blocked the message's sender.
 */
export function withSimulatedPartitions(
  wire: NatsTransport,
  nodeId: EndpointId,
  onMessage: (message: unknown) => void,
): (message: unknown) => void {
  let blockedSenders: EndpointId[] = [];
  wire.listen(getPartitionSubject(wire.getSubject(nodeId)), (ids) => {
    blockedSenders = ids as EndpointId[];
  });
  return (message) => {
    if (!blockedSenders.includes((message as Message).src)) onMessage(message);
  };
}
