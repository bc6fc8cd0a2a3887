import type { ActorRefFrom } from 'xstate';
import type { Log } from '../../node/api/log.ts';
import type { GossipStatus } from '../../node/api/service-status.ts';
import type { EndpointId } from '../../node/wire/message.ts';
import type { connectionMachine } from '../../transport/nats/connection-machine.ts';
import type { NatsTransport } from '../../transport/nats/nats-transport.ts';
import type { InProcessNode } from '../replica/in-process-node.ts';
import type { ProgressTracker } from './progress-tracker.ts';

/** A node of a gossip cluster whose machine has started. */
export interface GossipNode extends Pick<InProcessNode, 'notify'> {
  id: EndpointId;
  wire: NatsTransport;
  connection: ActorRefFrom<typeof connectionMachine>;
  progress: ProgressTracker;
  getStatus(): GossipStatus;
  log: Log;
}

/** Returns the current members other than the node itself. */
export const listPeers = (node: GossipNode): EndpointId[] =>
  node.getStatus().members.filter((id) => id !== node.id);
