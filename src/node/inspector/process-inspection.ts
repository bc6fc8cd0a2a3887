import { performance } from 'node:perf_hooks';
import type { NodeProgram } from '../api/define-node.ts';
import type { EndpointId } from '../wire/message.ts';
import type { Inspection } from './inspection.ts';
import { InspectionSender } from './inspection-sender.ts';
import { NodeInspector } from './node-inspector.ts';

/**
 * Connects to the inspection server at `url`. Returns a factory that creates the inspection hooks
 * for this process's node once its ID is known.
 */
export function inspectProcess({ countKnown, view }: NodeProgram, url: string) {
  const sender = new InspectionSender(url);
  return (node: EndpointId, nodes: EndpointId[]): Inspection => {
    const now = () => performance.timeOrigin + performance.now();
    const inspector = new NodeInspector({
      node,
      nodes,
      now,
      onRecord: (record) => sender.send(record),
      countKnown,
      view,
    });
    return {
      observe: inspector.observe,
      emitting: (actor) => inspector.emitting(actor),
      sent: (message) => inspector.sent(message),
      received: (message) => inspector.received(message),
      stop: (failure) => {
        inspector.stop();
        if (failure) sender.send({ type: 'node.gone', node, at: now(), failure });
        sender.stop();
      },
    };
  };
}
