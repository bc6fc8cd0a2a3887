import { checkRecovery } from './checks.ts';
import { canLoseData, findLeader, getMembers } from './members.ts';
import type { WalkCluster } from './walk-cluster.ts';
import { emptyDisk, type WalkNode } from './walk-node.ts';

/* The founders of a grown cluster keep their original `--nodes`, so they know only each other. */

export function startSpareNode(cluster: WalkCluster): WalkNode {
  const node = cluster.addNode(cluster.nodes[0]!.disk && emptyDisk);
  cluster.restart(node);
  return node;
}

/** Adds members and removes founders, until the founders are one of three members, or two of five. */
export function grow(cluster: WalkCluster): void {
  const { nodes, random } = cluster;
  const founders = nodes.map(({ id }) => id);
  for (const node of nodes) node.outdatedNodeIds = founders;
  const change = (verb: string, id: string) => {
    cluster.note(`${verb} ${id}`);
    cluster.ask(findLeader(nodes)!, { type: `members.${verb}`, node: id });
    cluster.runIdle(20);
    checkRecovery(cluster);
  };
  const remainingCount = random.pick([1, 2]);
  for (let count = 0; count <= remainingCount; count++) change('add', startSpareNode(cluster).id);
  for (const id of random.shuffle(founders).slice(remainingCount)) change('remove', id);
  // Once a founder has rejoined, the log has an epoch for it, which hides some bugs.
  if (cluster.chance(0.5)) eraseFounders(cluster);
}

/** Erases every founder, including the removed ones, if the founders are a minority of the members. */
export function eraseFounders(cluster: WalkCluster): void {
  const { nodes, faults } = cluster;
  if (!faults.allows('erased founders')) return;
  cluster.heal();
  cluster.runLoad(300);
  checkRecovery(cluster);
  const members = getMembers(nodes);
  const founders = nodes.filter(({ outdatedNodeIds }) => outdatedNodeIds);
  const remaining = founders.filter((node) => members.includes(node));
  const added = members.filter((node) => !remaining.includes(node));
  if (remaining.length >= added.length || !faults.happens('erased founders')) return;
  if (remaining.length === 1 && cluster.chance(0.7))
    eraseInTurn(cluster, founders, remaining[0]!, added);
  else eraseTogether(cluster, founders, added);
  cluster.heal();
  checkRecovery(cluster);
}

/** The founders get the other members' status, as on NATS, and then reach only each other. */
function eraseTogether(cluster: WalkCluster, founders: WalkNode[], added: WalkNode[]): void {
  for (const node of founders) cluster.cut(node, Infinity);
  for (const node of founders) cluster.restartEmpty(node, added);
  cluster.runLoad(1000);
}

/** Erases the removed founders, and then `member` while it reaches only a member that is behind. */
function eraseInTurn(
  cluster: WalkCluster,
  founders: WalkNode[],
  member: WalkNode,
  added: WalkNode[],
): void {
  for (const node of founders) if (node !== member) cluster.restartEmpty(node);
  cluster.cut(cluster.random.pick(added), Infinity);
  cluster.runLoad(1000);
  if (!canLoseData(cluster.nodes, member)) return;
  for (const node of founders) cluster.cut(node, Infinity);
  cluster.restartEmpty(member);
  cluster.runLoad(1500);
}
