import {
  type FaultKind,
  simulate,
  type SimulatedOutcome,
  type SimulatedTest,
} from 'maelstate/testing';

/** A node's guarantee and the simulation that tests it. */
interface Guarantee {
  /** The guarantee, as a verb phrase that follows the name of the node. */
  description: string;
  test: Omit<SimulatedTest, 'node' | 'nodeCount'>;
  /** Additional test configurations, each merged into `test`. */
  also?: Partial<SimulatedTest>[];
  /** The faults under which the node keeps working while they last. */
  outlasts?: FaultKind[];
}

const lastingFaults: FaultKind[] = ['partition', 'one-way', 'kill', 'pause'];

const survivesNetwork: Guarantee = {
  description: 'loses no values under partitions and message loss',
  test: { workload: 'broadcast', nemesis: ['partition', 'loss'], rate: 50 },
  outlasts: ['partition', 'one-way', 'pause'],
};
const durable = (workload: string): Guarantee => ({
  description: 'loses no acknowledged updates when nodes with disks are killed',
  test: { workload, nemesis: ['kill', 'partition', 'loss', 'full-disk'], disk: 'lose-unsynced' },
  outlasts: lastingFaults,
});
const linearizable = (workload: string): Guarantee => ({
  description: 'is linearizable under kills and partitions',
  test: { workload, nemesis: ['kill', 'partition'], disk: 'lose-unsynced', rate: 30 },
  outlasts: lastingFaults,
});

/** The guarantee of each example node, keyed by its directory in `machines/`. */
export const guarantees = {
  echo: {
    description: 'replies with the value from each request',
    test: { workload: 'echo', nemesis: ['pause'] },
    outlasts: ['kill', 'pause'],
  },
  'unique-ids': {
    description: 'never generates a duplicate ID, even after a restart',
    test: { workload: 'unique-ids', nemesis: ['kill'], rate: 100 },
    outlasts: ['kill', 'pause'],
  },
  'simple-gossip': survivesNetwork,
  'delta-gossip': survivesNetwork,
  broadcast: {
    ...durable('broadcast'),
    also: [
      // Without a disk, replicated values must survive. This seed generates an unusually hard
      // schedule.
      {
        nemesis: ['kill', 'loss'],
        nemesisInterval: 1,
        killWhen: 'replicated',
        disk: undefined,
        loss: 0.8,
        rate: 50,
        seed: 2,
      },
      // A node repairs a gap even if its writes never pause.
      {
        schedule: [{ kind: 'loss', from: 0, to: 15, probability: 0.05 }],
        nemesis: [],
        timeLimit: 15,
        rate: 100,
        settings: { maxStaleness: 5000 },
      },
    ],
  },
  'g-set': durable('g-set'),
  'g-counter': durable('g-counter'),
  'pn-counter': durable('pn-counter'),
  'lin-kv': {
    ...linearizable('lin-kv'),
    // Many partitions make it likely that one isolates the leader while it gets writes.
    also: [{ nemesis: ['partition'], nemesisInterval: 1, timeLimit: 30, latency: 5 }],
  },
  kafka: {
    ...linearizable('kafka'),
    description: 'keeps every message at its acknowledged offset',
    outlasts: [], // --no-heal has no rule for this workload.
  },
  'txn-list-append': linearizable('txn-list-append'),
  'txn-rw-register': {
    description: 'provides read committed isolation under partitions',
    test: {
      workload: 'txn-rw-register',
      nemesis: ['partition'],
      settings: { consistencyModels: ['read-committed'] },
    },
    outlasts: ['partition', 'one-way', 'pause'],
  },
} satisfies Record<string, Guarantee>;

export type NodeName = keyof typeof guarantees;

/**
 * Returns the seeds for fault-free runs. A two-node cluster needs several, so that each node
 * receives the final write in at least one run.
 */
const getSeeds = (nodeCount: number) => (nodeCount === 2 ? [0, 1, 2, 3] : [0]);

/**
 * Maelstrom's clients time out after 5 seconds, and Maelstrom stops reading from a node that
 * replies to a client that no longer exists. Every node must therefore reply sooner, even during
 * partitions and kills. Only a paused node is exempt.
 */
const REPLY_DEADLINE_SECONDS = 4.5;

/** Partitions and outages that last longer than the client timeout. */
const longOutages = { nemesis: ['partition', 'kill'], nemesisInterval: 7, timeLimit: 30 } as const;

/** Describes the first reply that missed the deadline, or returns `undefined` if there is none. */
function findLateReply({ messages }: SimulatedOutcome): string | undefined {
  const requestTimes = new Map<string, number>();
  for (const { seconds, src, dest, body } of messages) {
    const { type, msg_id: id, in_reply_to: repliesTo } = body;
    if (src.startsWith('c') && id !== undefined) requestTimes.set(`${id} ${src} ${dest}`, seconds);
    if (!dest.startsWith('c') || repliesTo === undefined) continue;
    const waited = seconds - (requestTimes.get(`${repliesTo} ${dest} ${src}`) ?? seconds);
    if (waited > REPLY_DEADLINE_SECONDS)
      return `${src} sent ${type} to ${dest} after ${waited.toFixed(1)} s`;
  }
  return undefined;
}

/**
 * Tests a node's guarantee without faults, and then with each fault separately, because one fault
 * can mask the effect of another.
 *
 * @returns A description of the first violation, or `undefined` if the guarantee holds.
 */
export async function findGuaranteeViolation(
  name: NodeName,
  node: SimulatedTest['node'],
  nodeCount: number,
): Promise<string | undefined> {
  const { description, test, also = [] }: Guarantee = guarantees[name];
  const faultFree = getSeeds(nodeCount).map((seed) => ({ nemesis: [], seed }));
  const faulty = (test.nemesis ?? []).map((kind) => ({ nemesis: [kind] }));
  // The last run, which has kills, doesn't check the verdict of a node that may lose data in a kill.
  const hasOnlyNetworkGuarantee =
    test.nemesis?.includes('partition') && !test.nemesis.includes('kill');
  const longPartitions = hasOnlyNetworkGuarantee
    ? [{ ...longOutages, nemesis: ['partition' as const] }]
    : [];
  for (const environment of [...faultFree, ...faulty, ...longPartitions, ...also]) {
    const outcome = await simulate({ ...test, ...environment, node, nodeCount });
    const { valid, summary } = outcome;
    const faults = environment.nemesis?.join() || 'no faults';
    if (valid !== true) {
      return `With ${nodeCount} nodes and ${faults}, ${name} violated the guarantee that it ${description}:\n${summary}`;
    }
    const problem = faults === 'pause' ? undefined : findLateReply(outcome);
    if (problem !== undefined) return `With ${nodeCount} nodes and ${faults}, ${problem}`;
  }
  const outcome = await simulate({ ...test, ...longOutages, node, nodeCount });
  const isBroken = outcome.valid === false && test.nemesis?.includes('kill');
  const problem = isBroken ? outcome.summary : findLateReply(outcome);
  return problem && `With ${nodeCount} nodes and long partitions and outages, ${problem}`;
}

/**
 * Tests a node with `noHeal`: under the network faults that it outlasts, under its node faults, and
 * under both.
 *
 * @returns The summary of the first run that is invalid under the strict rules, if any.
 */
export async function findLastingFaultViolation(
  name: NodeName,
  node: SimulatedTest['node'],
  seed: number,
): Promise<string | undefined> {
  const { test, outlasts = [] }: Guarantee = guarantees[name];
  const onNodes = outlasts.filter((kind) => kind === 'kill' || kind === 'pause');
  const onNetwork = outlasts.filter((kind) => kind !== 'kill' && kind !== 'pause');
  for (const nemesis of onNetwork.length > 0 ? [onNetwork, onNodes, outlasts] : [onNodes]) {
    // The course's gossip nodes send only to their neighbors, so they need every link.
    const topology = test.workload === 'broadcast' && { topology: 'total' as const };
    const lasting = { nemesis, noHeal: true, strict: true, rate: 10, timeLimit: 6, ...topology };
    const { valid, summary } = await simulate({ ...test, ...lasting, node, seed });
    if (valid === false) return summary;
  }
  return undefined;
}
