import { checkProgress, checkRecovery } from './checks.ts';
import { Release } from './list-service.ts';
import { canLoseData, findLeader, getMembers, isStable } from './members.ts';
import type { WalkCluster } from './walk-cluster.ts';
import { COMPACTION_MS, type WalkNode } from './walk-node.ts';

const hasMigrated = ({ state }: WalkNode) => state.applied.versions.service === 2;

/** Rolls out the migration, or the release without it once every member has migrated. */
export function upgrade(cluster: WalkCluster): void {
  const { nodes, faults, random } = cluster;
  const dropsPrevious = isStable(nodes) && getMembers(nodes).every(hasMigrated);
  const release = dropsPrevious ? Release.withoutPrevious : Release.migrating;
  if (dropsPrevious) {
    cluster.heal();
    cluster.runLoad(2 * COMPACTION_MS);
  }
  for (const node of nodes.filter((other) => other.release < release)) {
    const losesData = !node.disk || (dropsPrevious && !hasMigrated(node));
    if ((losesData && !canLoseData(nodes, node)) || !faults.happens('upgrade')) return;
    if (!dropsPrevious && migrateWithoutMember(cluster, node)) continue;
    node.release = release;
    if (dropsPrevious) node.images = [];
    if (losesData) cluster.restartEmpty(node);
    else cluster.restart(node);
    cluster.runLoad(random.pick([100, 300, 600]));
  }
}

/**
 * If `last` is the only member that isn't upgraded, upgrades it while another member is down. That
 * member returns after the migration. Returns whether `last` was upgraded.
 */
function migrateWithoutMember(cluster: WalkCluster, last: WalkNode): boolean {
  const { nodes, faults, random } = cluster;
  if (!last.disk || !faults.allows('missed migration')) return false;
  const outdated = () => getMembers(nodes).filter(({ release }) => release === Release.original);
  if (outdated().length > 1) return false;
  cluster.heal();
  checkRecovery(cluster);
  // The leader must keep running, because only it knows which versions the absent member supports.
  if (last === findLeader(nodes)) cluster.pause(last, 900);
  cluster.runLoad(1000);
  checkRecovery(cluster);
  const members = getMembers(nodes);
  const leader = findLeader(nodes);
  const isLast = outdated().length === 1 && outdated().includes(last);
  if (!isLast || last === leader || members.length < 3) return false;

  const absent = random.pick(members.filter((node) => node !== last && node !== leader));
  const running = members.filter((node) => node !== absent);
  cluster.takeDown(absent);
  last.release = Release.migrating;
  cluster.restart(last);
  cluster.runLoad(1000);
  checkProgress(cluster, running);
  const hasMissed = running.every(hasMigrated) && faults.happens('missed migration');
  // Without `previous`, a node rejects to load a snapshot from before the migration.
  if (hasMissed && !absent.disk?.snapshot) {
    absent.release = Release.withoutPrevious;
    for (const node of nodes) node.images = [];
  }
  cluster.heal();
  cluster.restart(absent);
  checkProgress(cluster, [absent]);
  return true;
}
