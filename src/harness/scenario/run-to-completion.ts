import type { Turns } from '../stepper/turns.ts';

/**
 * If the nodes are still changing after this many rounds, the final reads are sent anyway. If those
 * fail, they are retried after twice as many rounds, and so on, because nodes may converge slowly.
 */
export const FIRST_CHECK_ROUND = 20;
/** A violation that persists after this many rounds is reported. */
export const MAX_ROUNDS = 200;
/** Maximum number of hops of a cycle after which the final operations run. */
export const MAX_CYCLE_HOPS = 40;

/**
 * A cluster that can run without faults. `E` is the type of a violation. Live nodes run their rounds
 * as `Turns`, while the model checker returns each result directly, which is faster.
 */
export interface CompletableCluster<E> {
  /** A comparable key for the current state, used to detect cycles. */
  readonly state: unknown;
  /**
   * Runs one fault-free round, until the next timers have fired. Returns whether a node has failed.
   */
  runRound(): boolean | Turns<boolean>;
  /**
   * Runs part of a round: delivers the messages in flight but not their replies, or else fires the
   * next timers. Returns whether the round is over. If it is unset, cycles aren't checked.
   */
  runHop?: (() => boolean | Turns<boolean>) | undefined;
  /**
   * Runs the final operations on a copy of the cluster and returns the violation, if any.
   *
   * @param isRepeating Whether the cluster has been in this state before.
   */
  ask(isRepeating: boolean): Turns<E | undefined>;
}

/**
 * Runs a cluster without faults until a state repeats, a node fails, or `MAX_ROUNDS` is reached,
 * and then checks the final operations. If a state repeats, they must pass throughout the cycle.
 * Returns early if an intermediate check passes. Yields after each round so that the caller can do
 * other work.
 *
 * @param outcomeCache The known outcome of each state. All visited states are added.
 */
export function* runToCompletion<E>(
  cluster: CompletableCluster<E>,
  outcomeCache = new Map<unknown, E | undefined>(),
): Turns<E | undefined> {
  const visited = new Set<unknown>();
  let outcome: E | undefined;
  let nextCheckRound = FIRST_CHECK_ROUND;
  let hasFailed = false;
  for (;;) {
    const { state } = cluster;
    if (!hasFailed && outcomeCache.has(state)) {
      outcome = outcomeCache.get(state);
      break;
    }
    const isRepeating = visited.has(state);
    const isOver = hasFailed || isRepeating || visited.size === MAX_ROUNDS;
    if (isOver || visited.size === nextCheckRound) {
      outcome = yield* cluster.ask(isRepeating);
      if (outcome === undefined && isRepeating && !hasFailed) {
        const cycleRounds = visited.size - [...visited].indexOf(state);
        outcome = yield* checkCycle(cluster, cycleRounds);
      }
      if (isOver || outcome === undefined) break;
      nextCheckRound *= 2;
    }
    visited.add(state);
    const round = cluster.runRound();
    hasFailed = typeof round === 'boolean' ? round : yield* round;
    yield;
  }
  for (const state of visited) outcomeCache.set(state, outcome);
  return outcome;
}

/** Runs the final operations after each hop of a cycle, because each of its states recurs forever. */
function* checkCycle<E>(cluster: CompletableCluster<E>, roundCount: number): Turns<E | undefined> {
  if (!cluster.runHop) return undefined;
  let rounds = 0;
  for (let hops = 0; hops < MAX_CYCLE_HOPS; hops++) {
    const hop = cluster.runHop();
    const isRoundOver = typeof hop === 'boolean' ? hop : yield* hop;
    if (isRoundOver) rounds++;
    if (rounds === roundCount) break; // The first state has been checked.
    const outcome = yield* cluster.ask(true);
    if (outcome !== undefined) return outcome;
  }
  return undefined;
}
