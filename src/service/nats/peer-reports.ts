import type { EndpointId } from '../../node/wire/message.ts';
import type { NatsTransport } from '../../transport/nats/nats-transport.ts';
import { getClaimSubject } from '../../transport/nats/node-lock.ts';
import { hasSubscriber } from '../../transport/nats/probe-subject.ts';

/** How long a starting node first waits for the status reports of its peers. */
export const REPORT_TIMEOUT_MS = 300;

/** How long to keep asking peers that are connected, but can't tell yet whether they have data. */
export const BUSY_WAIT_MS = 5000;

export const RETRY_MS = 50;

/** The timeout grows, because the round trip to a distant peer can exceed it every time. */
export const getNextTimeout = (timeoutMs: number, maxMs: number): number =>
  Math.max(REPORT_TIMEOUT_MS, Math.min(2 * timeoutMs, maxMs));

/** Returns whether a tool subscribes to all subjects of the cluster, so that it looks like a busy peer. */
export const hasObserver = (wire: NatsTransport, id: EndpointId): Promise<boolean> =>
  hasSubscriber(wire.connection, getClaimSubject(wire.getSubject(id)));
