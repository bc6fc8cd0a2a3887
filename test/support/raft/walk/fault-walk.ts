import type * as Raft from 'maelstate/raft';
import { Random } from '../../../../src/harness/cluster/time/random.ts';
import type { RaftTunables } from '../../../../src/replication/raft/tunables.ts';
import { checkBareMajority, checkProgress, checkRecovery, checkRejoins } from './checks.ts';
import { FaultMix, type FaultName } from './fault-mix.ts';
import { injectRandomFault } from './faults.ts';
import { createListBackup, defineListReleases } from './list-service.ts';
import { findLeader, getMembers } from './members.ts';
import { WalkCluster } from './walk-cluster.ts';
import { type Disk, emptyDisk, type Program, type WalkNode } from './walk-node.ts';

const STEP_COUNT = 24;

/** A build of the package, such as an earlier release or one with an injected bug. */
export interface Build {
  raft: typeof Raft;
  createActor: Program['createActor'];
  createMachine(service: Program['service'], tunables: Partial<RaftTunables>): Program['machine'];
}

export interface WalkResult {
  /** Each violation has the form `kind: details`. */
  violations: string[];
  /** What was done to the cluster, for a failure report. */
  trace: string[];
  injected: Set<FaultName>;
}

/**
 * Runs a cluster under a random mix of faults, heals it, and checks what its clients saw. Each
 * process runs a random one of `builds`.
 *
 * A walk has no faults during bootstrap, no node with two live processes, no old image of a
 * leader's disk, and no real file store.
 */
export function runFaultWalk(
  seed: number,
  builds: readonly Build[],
  without: readonly FaultName[] = [],
): WalkResult {
  const random = Random.fromSeed(seed);
  const faults = new FaultMix(random, without);
  const programs = createPrograms(random, faults, builds);
  const cluster = new WalkCluster(random, faults, programs, pickDisk(random, faults));
  const { violations, history, trace } = cluster;
  try {
    walk(cluster);
    if (builds.length === 1) checkRejoins(cluster); // Earlier releases fail this check.
  } catch (error) {
    violations.push((error as Error).message);
  }
  return { violations: [...violations, ...history.checkList()], trace, injected: faults.injected };
}

function walk(cluster: WalkCluster): void {
  const { nodes, faults, random } = cluster;
  for (const node of nodes) cluster.restart(node);
  checkRecovery(cluster);
  if (faults.happens('growth')) grow(cluster);
  else if (faults.allows('membership')) startSpareNode(cluster);

  for (let step = 0; step < STEP_COUNT; step++) {
    injectRandomFault(cluster);
    cluster.runLoad(random.pick([20, 100, 300, 600]));
  }

  cluster.heal();
  cluster.runUntil(() => !cluster.hasDelayedMessages);
  checkRecovery(cluster);
  checkBareMajority(cluster);
  checkRecovery(cluster);
  for (const node of getMembers(nodes)) checkProgress(cluster, [node]);
}

function startSpareNode(cluster: WalkCluster): WalkNode {
  const node = cluster.addNode(cluster.nodes[0]!.disk && emptyDisk);
  cluster.restart(node);
  return node;
}

/** Adds three members and removes a founder, which leaves the founders in the minority. */
function grow(cluster: WalkCluster): void {
  const { nodes, random } = cluster;
  const founders = nodes.map(({ id }) => id);
  for (const node of nodes) node.outdatedNodeIds = founders;
  const change = (verb: string, id: string) => {
    cluster.note(`${verb} ${id}`);
    cluster.ask(findLeader(nodes)!, { type: `members.${verb}`, node: id });
    cluster.runIdle(20);
    checkRecovery(cluster);
  };
  for (let count = 0; count < 3; count++) change('add', startSpareNode(cluster).id);
  change('remove', random.pick(founders));
}

function createPrograms(random: Random, faults: FaultMix, builds: readonly Build[]): Program[][] {
  const tunables = {
    maxEntriesPerMessage: random.pick([2, 5, 20, 500]),
    keptEntries: random.pick([3, 20, 10_000, 10_000]),
    messageLength: random.pick([1000, 100_000]),
    comparedEntries: random.pick([20, 1000]),
  };
  const erases = faults.happens('erasure');
  return builds.map(({ raft, createActor, createMachine }) =>
    defineListReleases(raft, erases, builds.length === 1)
      .slice(0, faults.allows('upgrade') ? undefined : 1) // A machine is expensive to create.
      .map((service) => ({ createActor, service, machine: createMachine(service, tunables) })),
  );
}

function pickDisk(random: Random, faults: FaultMix): Disk | undefined {
  if (!faults.happens('high index'))
    return random.pick([emptyDisk, emptyDisk, emptyDisk, undefined]);
  return { ...emptyDisk, snapshot: createListBackup(2 ** random.pick([30, 31, 32, 40]) - 20) };
}
