import { createActor, createMachine } from 'xstate';
import { fast } from '../../node/interpreter/fast.ts';
import type { NodeProgram } from '../../node/api/define-node.ts';
import { enableAsyncSandboxes } from '../cluster/sandbox/async-sandbox.ts';
import { createMachineTarget } from '../stepper/machine-target.ts';
import type { Workload } from '../workloads/workload.ts';
import { type Bounds, checkBounds } from './bounds.ts';
import { checkTraceDeterminism, checkSampledTraces } from './counterexample/check-determinism.ts';
import { convertTraceToSteps, findScenarioViolation } from './counterexample/replay.ts';
import { findUnboundedCounter } from './find-unbounded-counter.ts';
import { type SearchMode, prepareSearch } from './prepare.ts';
import { findNearestStuckState } from './properties/find-stuck-state.ts';
import { settlesRoundRobin } from './properties/model-stepper.ts';
import type { ModelCheckResult, RunningSearch, SearchEndReason } from './result.ts';
import { MAX_IDENTICAL_MESSAGES } from './search/network-model.ts';
import { ObsoleteMessages } from './search/obsolete-messages.ts';
import type { StateSearch } from './search/state-search.ts';

type Counterexample = Required<
  Pick<ModelCheckResult, 'problem' | 'choices' | 'steps' | 'isShortest'>
>;

/**
 * Maximum number of states beyond the bounds to explore when checking whether a state can
 * stabilize.
 */
const MAX_STATES_BEYOND_BOUNDS = 2000;

/** After this many wrong assumptions about obsolete messages, the search keeps all messages. */
const MAX_WRONG_ASSUMPTIONS = 100;

/** Assumptions are validated at this many states, and again whenever that number has doubled. */
const FIRST_VALIDATION = 1024;

/** Maximum number of states in the unreduced search for the shortest trace to a known deadlock. */
const MAX_STATES_TO_SHORTEN = 200_000;

/** Maximum number of traces that are replayed to detect hidden state. */
const MAX_SAMPLED_TRACES = 200;

/** Settings for the project's own tests and benchmarks. */
export interface CheckerOptions {
  /** Whether to remove obsolete messages. Default: `true`. */
  isReduced?: boolean;
  maxSampledTraces?: number;
}

/**
 * Runs searches until one gives a verdict. The first search uses every reduction, and the checker
 * restarts whenever a reduction turns out not to apply. Every counterexample is replayed on live
 * nodes before it is reported.
 */
export class ModelChecker {
  /** The model in the current mode. */
  prepared!: ReturnType<typeof prepareSearch>;
  /** The current search. */
  search!: StateSearch;
  readonly #program: NodeProgram;
  readonly #workload: Workload;
  readonly #bounds: Bounds;
  readonly #maxSampledTraces: number;
  #mode: SearchMode = { countsTime: false, mergesMore: true };
  /** Which obsolete messages to remove. See `ObsoleteMessages.hasRemovedDroppableSpare`. */
  #removes: 'all' | 'all but droppable spares' | 'none';
  #obsolete: ObsoleteMessages | undefined;
  #wrongAssumptions = 0;
  /** Whether a replay for the current search has found no violation. */
  #hasFailedReplay = false;
  /** A deadlock that the reduced search found. Its trace omits deliveries of obsolete messages. */
  #deadlock: ModelCheckResult | undefined;

  constructor(
    program: NodeProgram,
    workload: Workload,
    bounds: Bounds,
    options: CheckerOptions = {},
  ) {
    const { isReduced = true, maxSampledTraces = MAX_SAMPLED_TRACES } = options;
    checkBounds(bounds, program.stores);
    enableAsyncSandboxes();
    // The first event of a fast machine runs an XState compatibility check. Trigger it now, because
    // inside a node it would count as that node reading the clock.
    createActor(fast(createMachine({})))
      .start()
      .send({ type: 'any' });
    this.#program = program;
    this.#workload = workload;
    this.#bounds = bounds;
    this.#maxSampledTraces = maxSampledTraces;
    this.#removes = isReduced && bounds.links === 'unordered' ? 'all' : 'none';
    this.#restart(this.#mode);
  }

  /** Runs the model checker incrementally. */
  *run(): Generator<void, ModelCheckResult> {
    for (;;) {
      const result = yield* this.#runSearch();
      if (result) return result.end === 'problem' ? result : (this.#deadlock ?? result);
    }
  }

  /** Returns the result for a search that the caller ends early. */
  giveUp(reason: 'time' | 'memory' | 'stopped'): ModelCheckResult {
    if (this.#deadlock) return this.#deadlock;
    if (reason === 'stopped' || this.#bounds.timers !== undefined)
      return this.#createResult(reason);
    const { model, create } = this.prepared;
    const isEndless = this.#mode.countsTime && !this.#program.view?.counts;
    const counter = findUnboundedCounter(model.behavior, (node) => create(node));
    return { ...this.#createResult(isEndless ? 'endless' : reason), counter };
  }

  /** Starts a new search. Without a new mode, it keeps the node transitions that are known. */
  #restart(mode?: SearchMode): undefined {
    if (mode) {
      this.#mode = mode;
      this.prepared = prepareSearch(this.#program, this.#workload, this.#bounds, mode);
    }
    const { behavior, networks } = this.prepared.model;
    // Sequence numbers merge clusters whose nodes are in different states, so the transitions from
    // one node state wouldn't cover the future of the other.
    if (behavior.hasSequenceNumbers) this.#removes = 'none';
    this.#obsolete =
      this.#removes === 'none'
        ? undefined
        : new ObsoleteMessages(behavior, networks, this.#removes !== 'all');
    this.#hasFailedReplay = false;
    this.search = this.prepared.createSearch(this.#obsolete);
    return undefined;
  }

  /** Restarts if the search so far relies on a wrong assumption, and returns whether it did. */
  *#restartIfUnsound(): Generator<void, boolean> {
    const obsolete = this.#obsolete;
    const mode = this.prepared.getRequiredMode();
    if (!mode) {
      if (!obsolete?.hasRemoved) return false;
      if (obsolete.hasRemovedDroppableSpare && this.#hasFailedReplay) {
        // The live nodes may have recovered through a copy that the search had removed.
        this.#removes = 'all but droppable spares';
      } else if (yield* obsolete.validate()) {
        if (!this.prepared.model.behavior.hasSequenceNumbers) return false;
      } else if (++this.#wrongAssumptions === MAX_WRONG_ASSUMPTIONS) this.#removes = 'none';
    }
    this.#restart(mode);
    return true;
  }

  /** Runs the current search. Returns `undefined` if it was replaced by a new one. */
  *#runSearch(): Generator<void, ModelCheckResult | undefined> {
    const { search } = this;
    const { invariants, model, getRequiredMode } = this.prepared;
    for (let state = 0, nextValidation = FIRST_VALIDATION; ; state++) {
      while (state === search.count && !search.isComplete) {
        search.expand();
        yield;
      }
      const mode = getRequiredMode();
      if (mode) return this.#restart(mode);
      if (state === search.count) return yield* this.#checkCompleteSearch();
      if (this.#deadlock && state > MAX_STATES_TO_SHORTEN) return this.#deadlock;
      const problem = invariants.findViolation(search.read(state).subarray(0, -1));
      if (problem === undefined && state !== nextValidation) continue;
      if (state === nextValidation) nextValidation *= 2;
      if (yield* this.#restartIfUnsound()) return undefined;
      if (problem === undefined) continue;
      const counterexample = this.#replay(state, problem);
      if (counterexample && this.#obsolete?.hasRemoved && problem.startsWith('deadlock')) {
        this.#deadlock = this.#createResult('problem', { ...counterexample, isShortest: false });
        this.#removes = 'none';
        return this.#restart();
      }
      if (counterexample) return this.#createResult('problem', counterexample);
      if (yield* this.#restartIfUnsound()) return undefined;
      if (invariants.defersFinalReads) {
        const canRefine = this.#mode.mergesMore && model.networks.hasMerged;
        return canRefine
          ? this.#restart({ ...this.#mode, mergesMore: false })
          : this.#createResult('doubtful');
      }
      invariants.defersFinalReads = true;
      state--; // Recheck this state, because it may violate another invariant.
    }
  }

  /** Checks for hidden state and for states that can't stabilize, after all states are known. */
  *#checkCompleteSearch(): Generator<void, ModelCheckResult | undefined> {
    if (yield* this.#restartIfUnsound()) return undefined;
    const { search } = this;
    const { invariants, model, ids } = this.prepared;
    const isSettled = (cluster: Int32Array) => invariants.isSettled(cluster);
    // In a reduced search, few states stand for many.
    const size = this.#obsolete?.hasRemoved ? search.transitions : search.count;
    checkSampledTraces(this.#replayContext, Math.min(this.#maxSampledTraces, 10 + size));
    const stuck = yield* findNearestStuckState({
      search,
      isSettled,
      settlesBeyond: (state) =>
        settlesRoundRobin(model, ids, search.read(state).subarray(0, -1), isSettled) ||
        !this.#replay(state) ||
        this.#canStabilize(state),
    });
    if (yield* this.#restartIfUnsound()) return undefined;
    const counterexample = stuck === undefined ? undefined : this.#replay(stuck);
    return this.#createResult(counterexample ? 'problem' : 'complete', counterexample);
  }

  /**
   * Returns whether a stable state is reachable without faults and with unlimited timers. Gives up
   * after `MAX_STATES_BEYOND_BOUNDS` states.
   */
  #canStabilize(state: number): boolean {
    const { search } = this;
    const { invariants } = this.prepared;
    const faultFreeSearch = search.createFaultFreeSearch(state);
    for (let stateId = 0; stateId < MAX_STATES_BEYOND_BOUNDS; stateId++) {
      while (stateId === faultFreeSearch.count && !faultFreeSearch.isComplete)
        faultFreeSearch.expand();
      if (stateId === faultFreeSearch.count) return false;
      if (invariants.isSettled(faultFreeSearch.read(stateId).subarray(0, -1))) return true;
    }
    return false;
  }

  get progress(): RunningSearch {
    const { search } = this;
    const { model } = this.prepared;
    const { count: states, transitions, depth } = search;
    return { states, transitions, depth, hasTimers: model.behavior.hasTimers };
  }

  #createResult(end: SearchEndReason, counterexample?: Counterexample): ModelCheckResult {
    const { search } = this;
    const { ids, operations, invariants } = this.prepared;
    const { count: states, transitions, depth } = search;
    return {
      end,
      nodeCount: ids.length,
      reductions: this.#reductions,
      countsTime: this.#mode.countsTime,
      operations,
      states,
      transitions,
      depth,
      achieved: invariants.achieved,
      ...counterexample,
    };
  }

  get #reductions(): string[] {
    const { search } = this;
    const { sendsOnStart, model } = this.prepared;
    const { behavior, networks } = model;
    const canSync = this.#program.stores && this.#bounds.kills > 0;
    // Stubborn links merge identical messages regardless of the timer bound.
    const hint =
      this.#bounds.links === 'stubborn' ? '' : ' (disable with a timer bound, such as --timers 3)';
    const reductions = [
      sendsOnStart &&
        'Messages that nodes send at initial startup are delivered before the search begins',
      this.#obsolete?.hasRemoved === true &&
        'Obsolete messages, which can no longer have an effect, are removed',
      networks.hasMerged &&
        `A message that a timer resends is merged with an identical message in flight${hint}`,
      networks.hasHitMessageLimit &&
        `A link holds at most ${MAX_IDENTICAL_MESSAGES} identical messages at a time${hint}`,
      (behavior.hasAbstraction || search.hasMergedStates) &&
        "States that are equivalent under the view's `counts` or `symmetry` are merged",
      behavior.usage.has('random') && 'Each node start uses one fixed sequence of random numbers',
      behavior.usage.has('requests') && 'Request IDs are renumbered, because no node reads them',
      this.#mode.countsTime &&
        'Clocks advance in large steps, so most instants between two timers are skipped',
      canSync &&
        'Nodes are never killed before a disk write has synced (`maelstate explore` tests this)',
    ];
    return reductions.filter((reduction) => reduction !== false);
  }

  get #replayContext() {
    const { search } = this;
    const { create, model } = this.prepared;
    return { search, create, behavior: model.behavior, load: () => this.#program.another?.() };
  }

  /**
   * Replays the trace to a state on fresh nodes. Returns a counterexample if a violation occurs in
   * that state or after faults stop.
   *
   * @param expected The violation that the search found.
   */
  #replay(state: number, expected?: string): Counterexample | undefined {
    const { search } = this;
    const { initialSteps, model } = this.prepared;
    const { behavior, networks, clients: histories } = model;
    const steps = search.getTrace(state);
    if (expected !== undefined) checkTraceDeterminism(steps, this.#replayContext);
    const waiting = [...networks.getMessages(search.read(state).at(-3) as number)];
    const trace = {
      start: search.read(0),
      steps,
      waiting: this.#bounds.links === 'latest' ? waiting : undefined,
      behavior,
      histories,
    };
    const subject = createMachineTarget(this.#program, this.#workload, expected !== undefined);
    const choices = convertTraceToSteps(trace, subject, initialSteps);
    const problem = choices && findScenarioViolation(subject, choices);
    this.#hasFailedReplay ||= problem === undefined;
    return problem === undefined
      ? undefined
      : {
          problem: expected ?? problem,
          choices: choices!,
          steps: steps.length,
          // On stubborn links, deliveries without effect don't count as steps.
          isShortest: this.#bounds.links !== 'stubborn',
        };
  }
}
