import type { Body, EndpointId } from '../../../node/wire/message.ts';
import type { Nanoseconds } from '../../cluster/time/clock.ts';
import { hasSamePayload, type TrackedRpc } from './node-traffic.ts';
import type { PendingRequestTracker } from './pending-request-tracker.ts';

/** A node counts as silent if it has sent no replies for this fraction of the client timeout. */
const SILENCE_FRACTION = 0.9;

/**
 * Returns the time of a node's last reply, if the node has been silent and a client has been
 * waiting for almost the whole client timeout.
 */
export function findSilenceStart(
  { trafficByNode, clientTimeout }: PendingRequestTracker,
  node: EndpointId,
  now: Nanoseconds,
): Nanoseconds | undefined {
  const { repliedAt = now, pendingClientRequests } = trafficByNode.get(node) ?? {};
  const [first] = pendingClientRequests?.values() ?? [];
  const latest = now - SILENCE_FRACTION * clientTimeout;
  return first && first.arrivedAt <= latest && repliedAt <= latest ? repliedAt : undefined;
}

/**
 * Returns the RPC that a node appears to be waiting on: its oldest relevant pending RPC, or else
 * its latest RPC if the node has sent no reply since then.
 */
export function findAwaitedRpc(
  requests: PendingRequestTracker,
  node: EndpointId,
  now: Nanoseconds,
): TrackedRpc | undefined {
  const traffic = requests.trafficByNode.get(node);
  if (!traffic) return undefined;
  const { repliedAt, pendingRpcs, lastCompletedRpcs, lastRpc } = traffic;
  const silentSince = findSilenceStart(requests, node, now);
  // Ignore the RPCs that a silent node sent well before its last reply.
  const from =
    silentSince === undefined ? 0 : silentSince - (1 - SILENCE_FRACTION) * requests.clientTimeout;
  const first = [...pendingRpcs.values()].find(
    ({ requestedAt, message: { dest } }) =>
      requestedAt >= from && requestedAt >= (lastCompletedRpcs.get(dest)?.requestedAt ?? 0),
  );
  return first ?? (lastRpc && lastRpc.requestedAt >= repliedAt ? lastRpc : undefined);
}

/**
 * Returns the cycle in the wait-for graph that starts at `node`, if there is one. Each node in
 * the cycle has sent the same request to the next node, which received it and hasn't replied.
 */
export function findWaitCycle(
  { trafficByNode }: PendingRequestTracker,
  node: EndpointId,
  request: Body,
): EndpointId[] | undefined {
  const path = [node];
  for (;;) {
    const pendingRpc = [...(trafficByNode.get(path.at(-1)!)?.pendingRpcs.values() ?? [])].findLast(
      ({ message, arrivedAt, replySentAt }) =>
        arrivedAt !== undefined &&
        replySentAt === undefined &&
        hasSamePayload(message.body, request),
    );
    const next = pendingRpc?.message.dest;
    if (next === node) return path;
    if (next === undefined || path.includes(next)) return undefined;
    path.push(next);
  }
}

/** Returns whether a request waits, or has waited, for its recipient to reply to earlier requests. */
export function isQueued(
  { trafficByNode }: PendingRequestTracker,
  { message, arrivedAt, wasQueued }: Pick<TrackedRpc, 'message' | 'arrivedAt' | 'wasQueued'>,
  now: Nanoseconds,
): boolean {
  const recipient = trafficByNode.get(message.dest);
  return wasQueued ?? (arrivedAt !== undefined && recipient?.isQueued(arrivedAt, now) === true);
}
