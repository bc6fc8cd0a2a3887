import { RaftScenario } from './raft-scenario.ts';
import { createLinKvProgram } from './raft-test.ts';

/** Returns the steps for a few heartbeats of a leader, which are enough for a node to rejoin. */
export const heartbeats = (leader = 'n0', count = 3) =>
  Array.from({ length: count }, () => [`pass ${leader} 100`, 'settle']).flat();

/** Returns the steps in which `voters` lose track of their leader and `candidate` asks for votes. */
export const campaign = (candidate: string, ...voters: string[]) => [
  ...voters.map((voter) => `pass ${voter} 600`),
  'drop',
  `pass ${candidate} 600`,
  'settle',
];

/** Starts three nodes with disks, and elects `n0`. `play` runs steps and returns the replies to clients. */
export function startElectedCluster(
  program: ConstructorParameters<typeof RaftScenario>[0] = createLinKvProgram(),
) {
  const scenario = new RaftScenario(program);
  const play = (...steps: string[]) =>
    steps.flatMap((step) => scenario.step(step)).filter((line) => line.includes('→ c1 '));
  /** Restarts a node with an empty disk. */
  const wipe = (id: string, clockMs?: number) => {
    scenario.restore(id);
    play(`restart ${id} ${clockMs ?? ''}`.trimEnd(), 'settle');
  };
  play('start 3 disks', 'pass n0 50', 'settle', ...heartbeats());
  return { scenario, play, wipe };
}
