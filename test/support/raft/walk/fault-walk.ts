import type * as Raft from 'maelstate/raft';
import { Random } from '../../../../src/harness/cluster/time/random.ts';
import type { RaftTunables } from '../../../../src/replication/raft/tunables.ts';
import {
  checkBareMajority,
  checkLastingOutage,
  checkProgress,
  checkRecovery,
  checkRejoins,
} from './checks.ts';
import { FaultMix, type FaultName } from './fault-mix.ts';
import { injectRandomFault } from './faults.ts';
import { grow, startSpareNode } from './founders.ts';
import { createListBackup, defineListReleases } from './list-service.ts';
import { getMembers } from './members.ts';
import { type PickProgram, WalkCluster } from './walk-cluster.ts';
import { type Disk, emptyDisk, type Program } from './walk-node.ts';

const STEP_COUNT = 24;

/** A build of the package, such as an earlier release or one with an injected bug. */
export interface Build {
  raft: typeof Raft;
  createActor: Program['createActor'];
  addRunningMembers: Program['addRunningMembers'];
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
  const pickProgram = createProgramPicker(random, faults, builds);
  const cluster = new WalkCluster(random, faults, pickProgram, pickDisk(random, faults));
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
  if (faults.allows('slow snapshots')) enlargeSnapshots(cluster);
  if (faults.happens('growth')) grow(cluster);
  else if (faults.allows('membership')) startSpareNode(cluster);

  for (let step = 0; step < STEP_COUNT; step++) {
    injectRandomFault(cluster);
    cluster.runLoad(random.pick([20, 100, 300, 600]));
    checkLastingOutage(cluster);
  }

  cluster.heal();
  cluster.runUntil(() => !cluster.hasDelayedMessages);
  checkRecovery(cluster);
  checkBareMajority(cluster);
  checkRecovery(cluster);
  for (const node of getMembers(nodes)) checkProgress(cluster, [node]);
}

/** Creates client sessions, which every later snapshot includes. */
function enlargeSnapshots(cluster: WalkCluster): void {
  for (let count = 0; count < 10; count++)
    cluster.ask(cluster.pickNode(), { type: 'append', first_incomplete: 1 });
}

function createProgramPicker(
  random: Random,
  faults: FaultMix,
  builds: readonly Build[],
): PickProgram {
  const tunables = {
    maxEntriesPerMessage: random.pick([2, 5, 20, 500]),
    keptEntries: random.pick([3, 20, 10_000, 10_000]),
    messageLength: random.pick([1000, 100_000]),
    comparedEntries: random.pick([20, 1000]),
    // Each chunk takes a round trip, so a snapshot takes several election timeouts.
    ...(faults.happens('slow snapshots') && { keptEntries: 3, messageLength: 16 }),
  };
  const erases = faults.happens('erasure');
  const programs = new Map<string, Program>(); // A machine is expensive to create.
  return (release) => {
    const index = random.index(builds.length);
    const label = `build ${index}, release ${release}`;
    if (!programs.has(label)) {
      const { raft, createMachine, ...build } = builds[index]!;
      const service = defineListReleases(raft, erases, builds.length === 1)[release]!;
      programs.set(label, { ...build, label, service, machine: createMachine(service, tunables) });
    }
    return programs.get(label)!;
  };
}

function pickDisk(random: Random, faults: FaultMix): Disk | undefined {
  if (!faults.happens('high index'))
    return random.pick([emptyDisk, emptyDisk, emptyDisk, undefined]);
  return { ...emptyDisk, snapshot: createListBackup(2 ** random.pick([30, 31, 32, 40]) - 20) };
}
