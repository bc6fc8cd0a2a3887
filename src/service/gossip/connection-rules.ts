import type { PermissionViolationError } from '@nats-io/transport-node';
import {
  explainSubscriptionLimit,
  MAX_MISSED_PINGS,
} from '../../transport/nats/connect-to-nats.ts';
import type { TransportOptions } from '../../transport/nats/nats-transport.ts';
import { getClaimSubject } from '../../transport/nats/node-lock.ts';
import { waitForServer } from '../../transport/nats/probe-subject.ts';
import type { ServiceContext, ServiceEvent } from './service-context.ts';

/** With these options, the client never gives up on a connection. It leaves that to the service. */
export const SUPERVISED_CONNECTION: TransportOptions = {
  isSupervised: true,
  ignoreAuthErrorAbort: true,
  maxPingOut: Infinity,
};

/** The highest limit for missed pings. In that time, a 1 MB message crosses a 0.3 Mbit/s link. */
const MAX_MISSED_PINGS_IF_SLOW = 16;

/** The number of prompt responses to pings after which a link no longer counts as slow. */
const PINGS_UNTIL_FAST = 30;

/** Returns the error of a denied operation. The client is loaded lazily, so its classes aren't available. */
export function getDenial(event: ServiceEvent): PermissionViolationError | undefined {
  const isDenial = event.type === 'error' && event.error.name === 'PermissionViolationError';
  return isDenial ? (event.error as PermissionViolationError) : undefined;
}

export const getLimitProblem = (event: ServiceEvent): string | undefined =>
  event.type === 'error' ? explainSubscriptionLimit(event.error) : undefined;

/** Returns the subject on which the node announces itself periodically. */
const getAnnouncementSubject = ({ id, wire, membership }: ServiceContext) =>
  membership?.subject ?? getClaimSubject(wire.getSubject(id));

/** Returns whether NATS has denied a subject without which the node is cut off. */
export function isVitalDenial(context: ServiceContext, event: ServiceEvent): boolean {
  const { id, wire, membership } = context;
  const denial = getDenial(event);
  if (denial?.operation !== 'subscription')
    return denial?.subject === getAnnouncementSubject(context);
  return denial.subject === wire.getSubject(id) || denial.subject === membership?.subject;
}

export function describeOutage({ wire }: ServiceContext, event: ServiceEvent): string {
  const denial = getDenial(event);
  if (denial) return `no permission for ${denial.subject}`;
  const server = event.type === 'disconnect' ? event.server : wire.connection.getServer();
  return event.type === 'ping' ? `${server} does not respond` : server;
}

/** Resolves after the server has had the chance to reject a vital subject or a subscription. */
export async function testPermissions(context: ServiceContext): Promise<void> {
  const { connection } = context.wire;
  // Nodes ignore an empty message. A request also makes a new client subscribe to its replies.
  connection.request(getAnnouncementSubject(context), '', { timeout: 1 }).catch(() => {});
  await waitForServer(connection);
}

export function countPing(context: ServiceContext, event: ServiceEvent): Partial<ServiceContext> {
  const promptPings =
    event.type === 'ping' && event.pendingPings === 1 ? context.promptPings + 1 : 0;
  return {
    promptPings,
    ...(promptPings === PINGS_UNTIL_FAST && { maxMissedPings: MAX_MISSED_PINGS }),
  };
}

/** A response can be queued behind a large message, which the next connection would get again. */
export const allowMoreMissedPings = ({ maxMissedPings }: ServiceContext) => ({
  maxMissedPings: Math.min(2 * maxMissedPings, MAX_MISSED_PINGS_IF_SLOW),
});
