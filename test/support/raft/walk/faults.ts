import { checkBareMajority, checkFailedLink, checkRecovery } from './checks.ts';
import type { FaultName } from './fault-mix.ts';
import { eraseFounders } from './founders.ts';
import {
  canLoseData,
  canLoseMinority,
  canLoseTwoDisks,
  findLeader,
  getMembers,
  isStable,
  isVoter,
} from './members.ts';
import { upgrade } from './upgrades.ts';
import type { WalkCluster } from './walk-cluster.ts';
import type { WalkNode } from './walk-node.ts';

const MAX_OUTAGE_MS = 2000;

/** Injects a fault, unless the cluster doesn't have to tolerate it in its current state. */
type Injector = (cluster: WalkCluster, node: WalkNode) => unknown;

/** The steps of a walk. `WalkCluster` adds the faults that affect a single message or restart. */
const steps: [FaultName, Injector][] = [
  ['crash', crash],
  ['crash', oftenOnLeader(crash)],
  ['power loss', crashAll],
  ['data loss', loseData],
  ['data loss', loseMinorityData],
  ['data loss', disturbRejoin],
  ['growth', eraseFounders],
  ['old image', restoreImage],
  ['clock jump', (cluster, node) => cluster.jumpClock(node)],
  ['partition', oftenOnLeader(partition)],
  ['partition', deposeLeader],
  ['partition', electWhileBehind],
  ['failed link', oftenOnLeader(failLink)],
  ['failed link', checkFailedLink],
  ['pause', oftenOnLeader(pause)],
  ['old messages', resendOldMessages],
  ['membership', changeMembership],
  ['membership', changeMembership],
  ['bare majority', checkBareMajority],
  ['upgrade', upgrade],
];

export function injectRandomFault(cluster: WalkCluster): void {
  const step = cluster.random.shuffle(steps).find(([name]) => cluster.faults.allows(name));
  cluster.isCalm = false;
  step?.[1](cluster, cluster.pickNode());
}

function oftenOnLeader(inject: Injector): Injector {
  return (cluster, node) =>
    inject(cluster, cluster.random.pick([node, findLeader(cluster.nodes) ?? node]));
}

function crash(cluster: WalkCluster, node: WalkNode): void {
  if (!node.disk) return void loseData(cluster, node);
  if (isVoter(cluster.nodes, node)) node.images.push(node.disk);
  if (cluster.faults.happens('crash')) cluster.restart(node);
}

/** Restarts every node. If one loses its data, it may meet a leader that hasn't replayed its log. */
function crashAll(cluster: WalkCluster, node: WalkNode): void {
  if (!node.disk || !cluster.faults.happens('power loss')) return;
  if (cluster.chance(0.7)) loseData(cluster, node);
  for (const other of cluster.nodes) cluster.restart(other);
}

/** Returns whether the node was restarted without its data. */
function loseData(cluster: WalkCluster, node: WalkNode): boolean {
  if (!canLoseData(cluster.nodes, node) || !cluster.faults.happens('data loss')) return false;
  cluster.restartEmpty(node);
  return true;
}

/** Erases the two oldest members, if possible, while they can reach only nonmembers. */
function loseMinorityData(cluster: WalkCluster, node: WalkNode): void {
  const { nodes, faults } = cluster;
  if (!canLoseTwoDisks(nodes)) return void loseData(cluster, node);
  if (!faults.happens('data loss')) return;
  const members = getMembers(nodes);
  for (const member of members.slice(2)) cluster.cut(member, MAX_OUTAGE_MS);
  cluster.runIdle(40); // A message in flight would tell an empty node about the cluster.
  for (const member of members.slice(0, 2)) cluster.restartEmpty(member);
}

/** Erases a node, and checks progress under a second fault as soon as its rejoin is committed. */
function disturbRejoin(cluster: WalkCluster, node: WalkNode): void {
  if (!loseData(cluster, node)) return;
  cluster.heal();
  cluster.runUntil(() => canLoseMinority(cluster.nodes));
  cluster.random.pick([checkBareMajority, checkFailedLink])(cluster, node);
}

/** Only reachable peers can detect an old image of a disk, and not always that of a leader. */
function restoreImage(cluster: WalkCluster, node: WalkNode): void {
  const { nodes, faults, random } = cluster;
  if (node.images.length === 0) return;
  cluster.heal();
  cluster.runLoad(200);
  const isFollower = isVoter(nodes, node) && !node.state.leaderState;
  if (!isFollower || !isStable(nodes) || !faults.happens('old image')) return;
  cluster.note(`restore an image of ${node.id}`);
  node.disk = random.pick(node.images);
  cluster.restart(node);
  cluster.runLoad(200);
}

function partition(cluster: WalkCluster, node: WalkNode): void {
  if (cluster.faults.happens('partition')) cluster.cut(node, cluster.random.index(MAX_OUTAGE_MS));
}

function failLink(cluster: WalkCluster, node: WalkNode): void {
  const { nodes, faults, random } = cluster;
  const peer = random.pick(nodes.filter((other) => other !== node));
  if (faults.happens('failed link')) cluster.failLink([node, peer], random.index(MAX_OUTAGE_MS));
}

function pause(cluster: WalkCluster, node: WalkNode): void {
  if (cluster.faults.happens('pause')) cluster.pause(node, cluster.random.index(MAX_OUTAGE_MS));
}

function resendOldMessages(cluster: WalkCluster): void {
  if (cluster.faults.happens('old messages')) cluster.resendOldMessages();
}

/** Cuts off the leader just as a node that has missed some writes comes back. */
function electWhileBehind(cluster: WalkCluster, node: WalkNode): void {
  cluster.cut(node, 400);
  cluster.runLoad(380);
  cluster.cut(findLeader(cluster.nodes) ?? node, 1000);
  cluster.runLoad(600);
}

/**
 * Pauses and cuts off the leader until its successor has committed a write, and then reads from the
 * old leader's side. That side gets no writes, because an uncommitted entry would block the read.
 */
function deposeLeader(cluster: WalkCluster, node: WalkNode): void {
  const { nodes } = cluster;
  if (cluster.chance(0.5)) {
    // The leader first loses its quorum, and usually wins the next term too.
    for (const other of nodes) if (!other.state.leaderState) cluster.pause(other, 1200);
    cluster.runIdle(1800);
  }
  resendOldMessages(cluster);
  cluster.runIdle(100);
  const leader = findLeader(nodes);
  if (!leader) return;
  cluster.cut(leader, 1300);
  cluster.pause(leader, 1000);
  cluster.runIdle(800);
  cluster.ask(findLeader(nodes) ?? leader, { type: 'append' });
  cluster.runIdle(200);
  // A node that forgets the new term can follow the old leader.
  const hasForgotten = cluster.chance(0.5) && loseData(cluster, node);
  if (hasForgotten) cluster.cut(node, 300);
  cluster.ask(hasForgotten ? node : leader, { type: 'read' });
  cluster.runIdle(200);
}

/** Adds or removes a node, and sometimes withdraws the request at once. */
function changeMembership(cluster: WalkCluster, node: WalkNode): void {
  const { nodes, faults, random } = cluster;
  if (!isStable(nodes) || !faults.happens('membership')) return;
  checkRecovery(cluster);
  // Both requests go to one node, so that their replies are in log order.
  const leader = findLeader(nodes)!;
  const outsider = nodes.find((other) => !getMembers(nodes).includes(other));
  const { id } = outsider ?? node;
  const verbs = outsider ? ['add', 'remove'] : ['remove', 'add'];
  for (const verb of verbs.slice(0, random.pick([1, 1, 2]))) {
    cluster.note(`ask ${leader.id} to ${verb} ${id}`);
    cluster.ask(leader, { type: `members.${verb}`, node: id });
    cluster.runLoad(20);
  }
  if (cluster.chance(0.5)) return;
  cluster.runLoad(300);
  checkBareMajority(cluster);
}
