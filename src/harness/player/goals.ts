import { clusterMilestones, type Goal } from '../scenario/milestones.ts';

/** The conditions at which automatic playback can stop. */
export const goals: readonly Goal[] = [
  {
    name: 'no messages are in flight',
    isApplicable: () => true,
    isReached: ({ waiting }) => waiting.length === 0,
  },
  {
    name: 'a node changes state',
    isApplicable: ({ nodes }) => nodes.some(({ role }) => role),
    isReached: ({ nodes }, before) =>
      nodes.some(({ role }, index) => role !== before.nodes[index]?.role),
  },
  ...clusterMilestones,
];
