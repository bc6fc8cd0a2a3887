import { getCurrentMembers } from '../../../../src/replication/raft/state/members.ts';
import type { WalkNode } from './walk-node.ts';

/* These functions look inside the nodes to decide which faults the cluster must tolerate now. */

type Nodes = readonly WalkNode[];

/** Returns the leader of the latest term, once it has applied an entry of that term. */
export function findLeader(nodes: Nodes): WalkNode | undefined {
  const voters = nodes.filter(({ state }) => state.persistent.membership.status === 'member');
  const term = Math.max(...voters.map(({ state }) => state.persistent.currentTerm));
  return voters.find(({ state }) => state.leaderState && state.applied.term === term);
}

export function getMembers(nodes: Nodes): WalkNode[] {
  const members = findLeader(nodes)?.state.applied.members;
  return nodes.filter(({ id }) => members?.includes(id));
}

/** Returns whether a node and the leader agree that the node votes. */
export function isVoter(nodes: Nodes, { id, state }: WalkNode): boolean {
  const { epoch, status } = state.persistent.membership;
  const applied = findLeader(nodes)?.state.applied;
  if (!applied?.members?.includes(id) || state.persistent.log.last === 0) return false;
  return status === 'member' && (applied.epochs[id] ?? epoch) === epoch;
}

/** Returns whether there is a leader, and no membership change is requested or under way. */
function hasFixedMembers(nodes: Nodes): boolean {
  const leader = findLeader(nodes)?.state;
  if (!leader?.applied.members || leader.applied.wanted) return false;
  const entries = leader.persistent.log.from(leader.applied.index + 1);
  const requests = nodes.flatMap(({ state }) => [...state.commands.from()].map(([, item]) => item));
  return ![...entries, ...requests].some(
    (item) => 'members' in item || ('command' in item && item.command.type.startsWith('members.')),
  );
}

export function isStable(nodes: Nodes): boolean {
  const isReady = (node: WalkNode) => isVoter(nodes, node) && node.status.isReady;
  return getMembers(nodes).every(isReady) && hasFixedMembers(nodes);
}

/** Returns whether a founder could bootstrap a second cluster together with another empty founder. */
function mayBootstrap({ outdatedNodeIds, state: { persistent, disk } }: WalkNode): boolean {
  const isLearner = persistent.membership.status === 'learner' && disk.synced === disk.appended;
  return outdatedNodeIds !== undefined && persistent.log.last === 0 && !isLearner;
}

/** One member at a time can be without its data, and not while the members change. */
export function canLoseData(nodes: Nodes, node: WalkNode): boolean {
  if (node.outdatedNodeIds && nodes.some((other) => other !== node && mayBootstrap(other)))
    return false;
  const others = getMembers(nodes).filter((member) => member !== node);
  return (
    others.length > 1 && others.every((other) => isVoter(nodes, other)) && hasFixedMembers(nodes)
  );
}

/**
 * Two of five members can lose their data together, unless a removed node has forgotten its removal.
 * Founders that all know only each other can't tell that the cluster exists.
 */
export function canLoseTwoDisks(nodes: Nodes): boolean {
  const members = getMembers(nodes);
  const hasForgotten = (node: WalkNode) =>
    node.outdatedNodeIds &&
    !members.includes(node) &&
    getCurrentMembers(node.state).includes(node.id);
  return members.length >= 5 && isStable(nodes) && !nodes.some(hasForgotten);
}

/** A minority can stop once every member votes, even if only its peers know of its promotion. */
export function canLoseMinority(nodes: Nodes): boolean {
  const members = getMembers(nodes);
  const isPromoted = ({ id, state }: WalkNode) =>
    members.every(
      (peer) =>
        peer.id === id || peer.state.applied.epochs[id] === state.persistent.membership.epoch,
    );
  return (
    hasFixedMembers(nodes) && members.every((node) => isVoter(nodes, node) || isPromoted(node))
  );
}
