import type { NodeView } from '../../node/api/view.ts';
import type { Message } from '../../node/wire/message.ts';

/** The views of a cluster's nodes, and its in-flight messages. */
export interface ClusterObservation {
  nodes: readonly NodeView[];
  waiting: readonly Message[];
}

/** A condition that a cluster can reach. */
export interface Goal {
  name: string;
  /** Returns whether the nodes' views expose the fields that this goal needs. */
  isApplicable(now: ClusterObservation): boolean;
  isReached(now: ClusterObservation, before: ClusterObservation): boolean;
}

const countCommitted = ({ log = [] }: NodeView) => log.filter((entry) => entry.isCommitted).length;
const getMaxCommitted = ({ nodes }: ClusterObservation) => Math.max(...nodes.map(countCommitted));

/** The player can stop at these goals, and the model checker reports whether each is reachable. */
export const clusterMilestones: readonly Goal[] = [
  {
    name: 'a leader is elected',
    isApplicable: ({ nodes }) => nodes.some(({ isLeader }) => isLeader !== undefined),
    isReached: ({ nodes }, before) =>
      nodes.some(({ isLeader }, index) => isLeader && !before.nodes[index]?.isLeader),
  },
  {
    name: 'an entry is committed',
    isApplicable: ({ nodes }) => nodes.some(({ log }) => log),
    isReached: (now, before) => getMaxCommitted(now) > getMaxCommitted(before),
  },
  {
    name: 'all nodes have the same values',
    isApplicable: ({ nodes }) => nodes.some(({ values }) => values),
    isReached: ({ nodes }) =>
      new Set(nodes.map(({ values = [] }) => JSON.stringify(values.toSorted()))).size === 1,
  },
];
