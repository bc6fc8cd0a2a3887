import { createActor, createMachine } from 'xstate';
import { fast } from '../../node/interpreter/fast.ts';
import type { NodeProgram } from '../../node/api/define-node.ts';
import { enableAsyncSandboxes } from '../cluster/sandbox/async-sandbox.ts';
import { createMachineTarget } from '../stepper/machine-target.ts';
import type { Workload } from '../workloads/workload.ts';
import { type Bounds, checkBounds } from './bounds.ts';
import { settlesRoundRobin } from './properties/model-stepper.ts';
import { findUnboundedCounter } from './find-unbounded-counter.ts';
import { type SearchMode, prepareSearch } from './prepare.ts';
import { convertTraceToSteps, findScenarioViolation } from './counterexample/replay.ts';
import { checkTraceDeterminism, checkSampledTraces } from './counterexample/check-determinism.ts';
import { MAX_IDENTICAL_MESSAGES } from './search/network-model.ts';
import { findNearestStuckState } from './properties/find-stuck-state.ts';

/**
 * The reason that a search stopped.
 *
 * - `complete`: every reachable state was checked.
 * - `problem`: a counterexample was found.
 * - `time`, `memory`: a resource limit was reached.
 * - `stopped`: the caller aborted the search.
 * - `endless`: a limit was reached, and the state space is infinite because nodes read the clock.
 * - `doubtful`: a counterexample didn't reproduce on live nodes.
 */
export type SearchEndReason =
  | 'complete'
  | 'problem'
  | 'time'
  | 'memory'
  | 'stopped'
  | 'endless'
  | 'doubtful';

/** The size of the state space explored so far. */
interface SearchProgress {
  states: number;
  transitions: number;
  depth: number;
}

/** The progress of a running search. */
interface RunningSearch extends SearchProgress {
  /** Whether any node has set a timer so far. */
  hasTimers: boolean;
}

/** The result of a model-checking run. */
export interface ModelCheckResult extends SearchProgress {
  end: SearchEndReason;
  nodeCount: number;
  /**
   * Describes each reduction that was applied and that may have hidden a violation within the
   * bounds.
   */
  reductions: readonly string[];
  /** Whether nodes read the clock, so that the time is part of their state. */
  countsTime: boolean;
  /** The client operations, in the syntax of `--operations`. */
  operations: readonly string[];
  /** For each applicable milestone, such as electing a leader, whether any state reached it. */
  achieved: ReadonlyMap<string, boolean>;
  /** Describes a context value that keeps growing and may make the state space infinite. */
  counter?: string | undefined;
  /** Describes the violation. `choices` holds the counterexample as scenario steps. */
  problem?: string;
  choices?: readonly string[];
  /**
   * The length of the counterexample in model checker steps, which can differ from the length of
   * `choices`.
   */
  steps?: number;
}

type Counterexample = Required<Pick<ModelCheckResult, 'problem' | 'choices' | 'steps'>>;

/**
 * Maximum number of states beyond the bounds to explore when checking whether a state can
 * stabilize.
 */
const MAX_STATES_BEYOND_BOUNDS = 2000;

/** How long the search runs before it yields to other tasks, in milliseconds. */
const SLICE_MS = 100;

/**
 * Model-checks a cluster: explores every interleaving of messages, timers, client requests, and
 * faults within the bounds, and checks the invariants in each state. The search is breadth-first,
 * so it finds a shortest counterexample.
 *
 * @param observer `onProgress` is called about every 100 ms. `signal` aborts the search.
 */
export async function verifyCluster(
  program: NodeProgram,
  workload: Workload,
  bounds: Bounds,
  observer: { signal?: AbortSignal; onProgress?: (progress: RunningSearch) => void } = {},
): Promise<ModelCheckResult> {
  checkBounds(bounds, program.stores);
  enableAsyncSandboxes();
  // The first event of a fast machine runs an XState compatibility check. Trigger it now, because
  // inside a node it would count as that node reading the clock.
  createActor(fast(createMachine({})))
    .start()
    .send({ type: 'any' });
  const startedAt = performance.now();
  let checker = new ModelChecker(program, workload, bounds, {
    countsTime: false,
    mergesMore: true,
  });
  let steps = checker.run();
  for (;;) {
    const sliceEnd = performance.now() + SLICE_MS;
    while (performance.now() < sliceEnd) {
      const { done, value } = steps.next();
      if (!done) continue;
      if ('end' in value) return value;
      checker = new ModelChecker(program, workload, bounds, value);
      steps = checker.run();
    }
    const isTimedOut = performance.now() - startedAt > bounds.timeLimit * 1000;
    if (isTimedOut || getUsedMegabytes() > bounds.memory) {
      const isEndless =
        checker.manner.countsTime && bounds.timers === undefined && !program.view?.counts;
      const result = checker.createResult(isEndless ? 'endless' : isTimedOut ? 'time' : 'memory');
      return bounds.timers === undefined ? { ...result, counter: checker.counter } : result;
    }
    observer.onProgress?.(checker.progress);
    await new Promise((resolve) => setImmediate(resolve));
    if (observer.signal?.aborted) return checker.createResult('stopped');
  }
}

function getUsedMegabytes(): number {
  const { heapUsed, arrayBuffers } = process.memoryUsage();
  return (heapUsed + arrayBuffers) / 1e6;
}

/**
 * One model-checking pass in a fixed search mode. Every counterexample is replayed on live nodes
 * before it is reported.
 */
class ModelChecker {
  readonly manner: SearchMode;
  readonly #program: NodeProgram;
  readonly #workload: Workload;
  readonly #bounds: Bounds;
  readonly #prepared: ReturnType<typeof prepareSearch>;

  constructor(program: NodeProgram, workload: Workload, bounds: Bounds, mode: SearchMode) {
    this.manner = mode;
    this.#program = program;
    this.#workload = workload;
    this.#bounds = bounds;
    this.#prepared = prepareSearch(program, workload, bounds, mode);
  }

  /**
   * Runs the search incrementally. Returns the result, or a new mode if the search must restart in
   * that mode.
   */
  *run(): Generator<void, ModelCheckResult | SearchMode> {
    const { search, rules, model, ids, getRequiredMode } = this.#prepared;
    const readCluster = (state: number) => search.read(state).subarray(0, -1);
    for (let state = 0; ; state++) {
      while (state === search.count && !search.isComplete) {
        search.expand();
        yield;
      }
      const requiredMode = getRequiredMode();
      if (requiredMode) return requiredMode;
      if (state === search.count) break;
      const problem = rules.findViolation(readCluster(state));
      if (problem === undefined) continue;
      const counterexample = this.#replay(state, problem);
      if (counterexample) return this.createResult('problem', counterexample);
      if (rules.defersFinalReads) {
        const canRefine = this.manner.mergesMore && model.networks.hasMerged;
        return canRefine ? { ...this.manner, mergesMore: false } : this.createResult('doubtful');
      }
      rules.defersFinalReads = true;
      state--; // Recheck this state, because it may violate another invariant.
    }
    checkSampledTraces(this.#replayContext);
    const isSettled = (cluster: Int32Array) => rules.isSettled(cluster);
    const stuck = yield* findNearestStuckState({
      search,
      isSettled,
      settlesBeyond: (state) =>
        settlesRoundRobin(model, ids, readCluster(state), isSettled) ||
        !this.#replay(state) ||
        this.#canStabilize(state),
    });
    const counterexample = stuck !== undefined && this.#replay(stuck);
    if (counterexample) return this.createResult('problem', counterexample);
    return getRequiredMode() ?? this.createResult('complete');
  }

  /**
   * Returns whether a stable state is reachable without faults and with unlimited timers. Gives up
   * after `MAX_STATES_BEYOND_BOUNDS` states.
   */
  #canStabilize(state: number): boolean {
    const { search, rules } = this.#prepared;
    const faultFreeSearch = search.createFaultFreeSearch(state);
    for (let stateId = 0; stateId < MAX_STATES_BEYOND_BOUNDS; stateId++) {
      while (stateId === faultFreeSearch.count && !faultFreeSearch.isComplete)
        faultFreeSearch.expand();
      if (stateId === faultFreeSearch.count) return false;
      if (rules.isSettled(faultFreeSearch.read(stateId).subarray(0, -1))) return true;
    }
    return false;
  }

  get progress(): RunningSearch {
    const { search, model } = this.#prepared;
    const { count: states, transitions, depth } = search;
    return { states, transitions, depth, hasTimers: model.behaviour.hasTimers };
  }

  get counter(): string | undefined {
    const { model, create } = this.#prepared;
    return findUnboundedCounter(model.behaviour, (node) => create(node));
  }

  createResult(end: SearchEndReason, counterexample?: Counterexample): ModelCheckResult {
    const { ids, operations, search, rules } = this.#prepared;
    const { count: states, transitions, depth } = search;
    return {
      end,
      nodeCount: ids.length,
      reductions: this.#reductions,
      countsTime: this.manner.countsTime,
      operations,
      states,
      transitions,
      depth,
      achieved: rules.achieved,
      ...counterexample,
    };
  }

  get #reductions(): string[] {
    const { isBegun, search, model } = this.#prepared;
    const { behaviour, networks } = model;
    const canSync = this.#program.stores && this.#bounds.kills > 0;
    // Stubborn links merge identical messages regardless of the timer bound.
    const hint =
      this.#bounds.links === 'stubborn' ? '' : ' (disable with a timer bound, such as --timers 3)';
    const reductions = [
      isBegun &&
        'Messages that nodes send at initial startup are delivered before the search begins',
      networks.hasMerged &&
        `A message that a timer resends is merged with an identical message in flight${hint}`,
      networks.hasHitMessageLimit &&
        `A link holds at most ${MAX_IDENTICAL_MESSAGES} identical messages at a time${hint}`,
      (behaviour.hasAbstraction || search.hasMergedStates) &&
        "States that are equivalent under the view's `counts` or `symmetry` are merged",
      behaviour.usage.has('random') && 'Each node start uses one fixed sequence of random numbers',
      behaviour.usage.has('requests') && 'Request IDs are renumbered, because no node reads them',
      this.manner.countsTime &&
        'Clocks advance in large steps, so most instants between two timers are skipped',
      canSync &&
        'Nodes are never killed before a disk write has synced (`maelstate explore` tests this)',
    ];
    return reductions.filter((reduction) => reduction !== false);
  }

  get #replayContext() {
    const { search, create, model } = this.#prepared;
    return { search, create, behaviour: model.behaviour, load: () => this.#program.another?.() };
  }

  /**
   * Replays the trace to a state on fresh nodes. Returns a counterexample if a violation occurs in
   * that state or after faults stop.
   *
   * @param expected The violation that the search found.
   */
  #replay(state: number, expected?: string): Counterexample | undefined {
    const { initialSteps, model, search } = this.#prepared;
    const { behaviour, networks, clients: histories } = model;
    const steps = search.getTrace(state);
    if (expected !== undefined) checkTraceDeterminism(steps, this.#replayContext);
    const waiting = [...networks.getMessages(search.read(state).at(-3) as number)];
    const trace = {
      start: search.read(0),
      steps,
      waiting: this.#bounds.links === 'latest' ? waiting : undefined,
      behaviour,
      histories,
    };
    const subject = createMachineTarget(this.#program, this.#workload, expected !== undefined);
    const choices = convertTraceToSteps(trace, subject, initialSteps);
    const problem = choices && findScenarioViolation(subject, choices);
    return problem === undefined
      ? undefined
      : {
          problem: expected ?? problem,
          choices: choices!,
          steps: steps.length,
        };
  }
}
