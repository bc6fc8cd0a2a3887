import { isOk } from './list-history.ts';
import { canLoseMinority, findLeader, getMembers, isStable, isVoter } from './members.ts';
import { RECOVERY_MS, type WalkCluster } from './walk-cluster.ts';
import type { WalkNode } from './walk-node.ts';

/* A failed check throws, which ends the walk. */

const describeRoles = (nodes: readonly WalkNode[]) =>
  nodes.map(({ id, status }) => `${id} (${status.role})`).join(', ');

/** Checks that the cluster becomes stable, with the members that its clients requested. */
export function checkRecovery(cluster: WalkCluster): void {
  const { nodes, history } = cluster;
  if (!cluster.runUntil(() => isStable(nodes)))
    throw new Error(`no recovery: ${describeRoles(nodes)}`);
  const [violation] = history.checkMembers(getMembers(nodes).map(({ id }) => id));
  if (violation) throw new Error(violation);
}

/** Checks that each rejoin is a membership change. Clients rarely notice a violation. */
export function checkRejoins({ nodes }: WalkCluster): void {
  for (const { id, state } of nodes) {
    const { log } = state.persistent;
    if (log.from(log.base + 1).some((entry) => 'rejoins' in entry && !entry.members))
      throw new Error(`rejoin without members: in the log of ${id}`);
  }
}

/** Checks that a client that retries on `nodes` can write and then read. */
export function checkProgress(cluster: WalkCluster, nodes: readonly WalkNode[]): void {
  const succeeds = (type: string) => {
    const { replies } = cluster.ask(cluster.random.pick(nodes), { type });
    return cluster.runUntil(() => replies.length > 0) && replies.every(isOk);
  };
  for (const type of ['append', 'read']) {
    const deadline = cluster.now + RECOVERY_MS;
    while (!succeeds(type))
      if (cluster.now >= deadline)
        throw new Error(`no progress: ${describeRoles(nodes)} cannot ${type}`);
  }
}

/**
 * Checks progress while the largest minority is down, whether or not the rest has caught up.
 *
 * @param needed A node that keeps running.
 */
export function checkBareMajority(cluster: WalkCluster, needed?: WalkNode): void {
  const { nodes, random, faults } = cluster;
  if (!canLoseMinority(nodes) || !faults.happens('bare majority')) return;
  cluster.heal();
  const members = getMembers(nodes);
  const leader = findLeader(nodes)!;
  const running = new Set(members);
  while (running.size - 1 > members.length / 2) {
    const node = random.pick([leader, random.pick(members)]);
    if (node === needed) continue;
    running.delete(node);
    cluster.takeDown(node);
  }
  if (leader.disk && faults.happens('crash', 0.5)) {
    cluster.runIdle(140); // A promotion counts after a restart only if the commit index is stored.
    for (const node of running) if (node !== needed) cluster.restart(node);
  }
  checkProgress(cluster, [...running]);
  // After a restart, the nodes must find each other's epochs in logs that they haven't replayed.
  const canRestart = [...running].every((node) => node.disk && isVoter(nodes, node));
  if (canRestart && faults.happens('power loss')) {
    for (const node of running) {
      node.sync();
      cluster.restart(node);
    }
    checkProgress(cluster, [...running]);
  }
  cluster.heal();
}

/** Checks progress on a member, which may be catching up, while two others can't reach each other. */
export function checkFailedLink(cluster: WalkCluster, node: WalkNode): void {
  const { nodes, random, faults } = cluster;
  const members = getMembers(nodes);
  if (members.length < 3 || !members.includes(node)) return;
  if (!canLoseMinority(nodes) || !faults.happens('failed link')) return;
  cluster.heal();
  const others = random.shuffle(members.filter((member) => member !== node));
  cluster.failLink(others.slice(0, 2), Infinity);
  cluster.runIdle(600); // An end of the link may start an election.
  checkProgress(cluster, [node]);
  cluster.heal();
}

/** Checks that a connected majority makes progress if the current partitions and pauses last. */
export function checkLastingOutage(cluster: WalkCluster): void {
  const { nodes, faults, now } = cluster;
  const members = getMembers(nodes);
  const cut = nodes.filter(({ cutUntil }) => cutUntil > now);
  const paused = nodes.filter(({ pausedUntil }) => pausedUntil > now);
  const healthy = members.filter((node) => !cut.includes(node) && !paused.includes(node));
  if (healthy.length === members.length || healthy.length <= members.length / 2) return;
  if (!canLoseMinority(nodes) || !faults.happens('lasting outage', 0.3)) return;
  cluster.heal();
  for (const node of cut) cluster.cut(node, Infinity);
  for (const node of paused) cluster.pause(node, Infinity);
  checkProgress(cluster, healthy);
  cluster.heal();
}
