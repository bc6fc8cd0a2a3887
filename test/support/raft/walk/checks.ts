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

/** Checks progress while the largest minority is down, whether or not the rest has caught up. */
export function checkBareMajority(cluster: WalkCluster): void {
  const { nodes, random, faults } = cluster;
  if (!canLoseMinority(nodes) || !faults.happens('bare majority')) return;
  cluster.heal();
  const members = getMembers(nodes);
  const running = new Set(members);
  while (running.size - 1 > members.length / 2) {
    const node = random.pick([findLeader(nodes)!, random.pick(members)]);
    running.delete(node);
    cluster.cut(node, Infinity);
    cluster.pause(node, Infinity);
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
