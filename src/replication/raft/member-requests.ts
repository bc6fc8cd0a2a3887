import { type Body, type EndpointId, request, RpcError, Type } from 'maelstate';

const memberFields = { node: Type.String({ minLength: 1 }) };

/**
 * Membership change requests, which any node accepts. A request only records the target membership.
 * The leader then moves the cluster toward that target, one node at a time.
 */
export const memberRequests = {
  'members.add': request(memberFields),
  'members.remove': request(memberFields),
};

export function isMemberRequest({ type }: Body): boolean {
  return Object.hasOwn(memberRequests, type);
}

/** The current cluster membership, and the target membership while a change is in progress. */
export interface ClusterMembers {
  members?: readonly EndpointId[] | undefined;
  /** The target membership. `undefined` if it equals `members`. */
  wanted?: readonly EndpointId[] | undefined;
}

/**
 * Applies a `members.add` or `members.remove` request. Returns the new target membership and the
 * reply.
 */
export function applyMemberRequest(
  { members, wanted }: ClusterMembers,
  { type, node }: Body,
): Pick<ClusterMembers, 'wanted'> & { reply: object } {
  if (!members)
    return { wanted, reply: new RpcError('temporarily-unavailable', 'The log has no members yet') };
  const otherMembers = (wanted ?? members).filter((id) => id !== node);
  const next = type === 'members.add' ? [...otherMembers, node as EndpointId] : otherMembers;
  if (next.length > 0) return { wanted: getPendingTarget(members, next), reply: {} };
  const text = `Cannot remove ${node} because it is the only member. Add another member first.`;
  return { wanted, reply: new RpcError('precondition-failed', text) };
}

/** Returns the target membership `wanted`, or `undefined` if it has the same nodes as `members`. */
export function getPendingTarget(
  members: readonly EndpointId[],
  wanted: readonly EndpointId[] | undefined,
): ClusterMembers['wanted'] {
  return wanted?.toSorted().join() === members.toSorted().join() ? undefined : wanted;
}
