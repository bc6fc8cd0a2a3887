import type { NodeProgram } from '../../node/api/define-node.ts';
import { createMachineTarget } from '../stepper/machine-target.ts';
import type { Workload } from '../workloads/workload.ts';
import type { Bounds } from './bounds.ts';
import { checkTraceDeterminism, checkSampledTraces } from './counterexample/check-determinism.ts';
import { convertTraceToSteps, findScenarioViolation } from './counterexample/replay.ts';
import type { PreparedSearch, SearchMode } from './prepare.ts';
import { findNearestStuckState } from './properties/find-stuck-state.ts';
import { settlesRoundRobin } from './properties/model-stepper.ts';
import type { ModelCheckResult, SearchEndReason } from './result.ts';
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

/** What to check. It is the same in every attempt. */
export interface CheckerSettings {
  program: NodeProgram;
  workload: Workload;
  bounds: Bounds;
  maxSampledTraces: number;
}

/** The reductions that an attempt uses, and what earlier attempts found. */
export interface SearchPlan {
  mode: SearchMode;
  /** Which obsolete messages to remove. See `ObsoleteMessages.hasRemovedDroppableSpare`. */
  removes: 'all' | 'all but droppable spares' | 'none';
  wrongAssumptions: number;
  /** A deadlock that a reduced search found. Its trace omits deliveries of obsolete messages. */
  deadlock?: ModelCheckResult;
}

type SearchOutcome = { result: ModelCheckResult } | { next: SearchPlan };

/** One search of the state space. It ends with a result, or with the plan for a finer search. */
export class SearchAttempt {
  readonly search: StateSearch;
  readonly #prepared: PreparedSearch;
  readonly #plan: Readonly<SearchPlan>;
  readonly #settings: CheckerSettings;
  readonly #obsolete: ObsoleteMessages | undefined;
  /** Whether a replay has found no violation. */
  #hasFailedReplay = false;

  constructor(prepared: PreparedSearch, plan: Readonly<SearchPlan>, settings: CheckerSettings) {
    const { behavior, networks } = prepared.model;
    // Sequence numbers merge clusters whose nodes are in different states, so the transitions from
    // one node state wouldn't cover the future of the other.
    const removes = behavior.hasSequenceNumbers ? 'none' : plan.removes;
    this.#prepared = prepared;
    this.#plan = { ...plan, removes };
    this.#settings = settings;
    this.#obsolete =
      removes === 'none' ? undefined : new ObsoleteMessages(behavior, networks, removes !== 'all');
    this.search = prepared.createSearch(this.#obsolete);
  }

  /** Runs the search incrementally. */
  *run(): Generator<void, SearchOutcome> {
    const { search } = this;
    const { invariants, model, getRequiredMode } = this.#prepared;
    const { mode, deadlock } = this.#plan;
    for (let state = 0, nextValidation = FIRST_VALIDATION; ; state++) {
      while (state === search.count && !search.isComplete) {
        search.expand();
        yield;
      }
      const requiredMode = getRequiredMode();
      if (requiredMode) return this.#retryWith({ mode: requiredMode });
      if (state === search.count) return yield* this.#checkCompleteSearch();
      if (deadlock && state > MAX_STATES_TO_SHORTEN) return { result: deadlock };
      const violation = invariants.findViolation(search.read(state).subarray(0, -1));
      if (!violation && state !== nextValidation) continue;
      if (state === nextValidation) nextValidation *= 2;
      const retry = yield* this.#retryIfUnsound();
      if (retry) return retry;
      if (!violation) continue;
      const counterexample = this.#replay(state, violation.text);
      if (counterexample && this.#obsolete?.hasRemoved && violation.isDeadlock) {
        const found = this.createResult('problem', { ...counterexample, isShortest: false });
        return this.#retryWith({ removes: 'none', deadlock: found });
      }
      if (counterexample) return { result: this.createResult('problem', counterexample) };
      const retryAfterReplay = yield* this.#retryIfUnsound();
      if (retryAfterReplay) return retryAfterReplay;
      if (invariants.defersFinalReads) {
        return mode.mergesMore && model.networks.hasMerged
          ? this.#retryWith({ mode: { ...mode, mergesMore: false } })
          : { result: this.createResult('doubtful') };
      }
      invariants.defersFinalReads = true;
      state--; // Recheck this state, because it may violate another invariant.
    }
  }

  #retryWith(changes: Partial<SearchPlan>): SearchOutcome {
    return { next: { ...this.#plan, ...changes } };
  }

  /** Returns the next plan if the search so far relies on a wrong assumption. */
  *#retryIfUnsound(): Generator<void, SearchOutcome | undefined> {
    const obsolete = this.#obsolete;
    const mode = this.#prepared.getRequiredMode();
    if (mode) return this.#retryWith({ mode });
    if (!obsolete?.hasRemoved) return undefined;
    // The live nodes may have recovered through a copy that the search had removed.
    if (obsolete.hasRemovedDroppableSpare && this.#hasFailedReplay)
      return this.#retryWith({ removes: 'all but droppable spares' });
    if (yield* obsolete.validate()) {
      const { hasSequenceNumbers } = this.#prepared.model.behavior;
      return hasSequenceNumbers ? this.#retryWith({ removes: 'none' }) : undefined;
    }
    const wrongAssumptions = this.#plan.wrongAssumptions + 1;
    const removes = wrongAssumptions === MAX_WRONG_ASSUMPTIONS ? 'none' : this.#plan.removes;
    return this.#retryWith({ wrongAssumptions, removes });
  }

  /** Checks for hidden state and for states that can't stabilize, after all states are known. */
  *#checkCompleteSearch(): Generator<void, SearchOutcome> {
    const retry = yield* this.#retryIfUnsound();
    if (retry) return retry;
    const { search } = this;
    const { invariants, model, ids } = this.#prepared;
    const isSettled = (cluster: Int32Array) => invariants.isSettled(cluster);
    // In a reduced search, few states stand for many.
    const size = this.#obsolete?.hasRemoved ? search.transitions : search.count;
    checkSampledTraces(this.#replayContext, Math.min(this.#settings.maxSampledTraces, 10 + size));
    const stuck = yield* findNearestStuckState({
      search,
      isSettled,
      settlesBeyond: (state) =>
        settlesRoundRobin(model, ids, search.read(state).subarray(0, -1), isSettled) ||
        !this.#replay(state) ||
        this.#canStabilize(state),
    });
    const finalRetry = yield* this.#retryIfUnsound();
    if (finalRetry) return finalRetry;
    const counterexample = stuck === undefined ? undefined : this.#replay(stuck);
    return { result: this.createResult(counterexample ? 'problem' : 'complete', counterexample) };
  }

  /**
   * Returns whether a stable state is reachable without faults and with unlimited timers. Gives up
   * after `MAX_STATES_BEYOND_BOUNDS` states.
   */
  #canStabilize(state: number): boolean {
    const { search } = this;
    const { invariants } = this.#prepared;
    const faultFreeSearch = search.createFaultFreeSearch(state);
    for (let stateId = 0; stateId < MAX_STATES_BEYOND_BOUNDS; stateId++) {
      while (stateId === faultFreeSearch.count && !faultFreeSearch.isComplete)
        faultFreeSearch.expand();
      if (stateId === faultFreeSearch.count) return false;
      if (invariants.isSettled(faultFreeSearch.read(stateId).subarray(0, -1))) return true;
    }
    return false;
  }

  createResult(end: SearchEndReason, counterexample?: Counterexample): ModelCheckResult {
    const { search } = this;
    const { ids, operations, invariants } = this.#prepared;
    const { count: states, transitions, depth } = search;
    return {
      end,
      nodeCount: ids.length,
      reductions: this.#reductions,
      countsTime: this.#plan.mode.countsTime,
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
    const { sendsOnStart, model } = this.#prepared;
    const { behavior, networks } = model;
    const canSync = this.#settings.program.stores && this.#settings.bounds.kills > 0;
    // Stubborn links merge identical messages regardless of the timer bound.
    const hint =
      this.#settings.bounds.links === 'stubborn'
        ? ''
        : ' (disable with a timer bound, such as --timers 3)';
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
      this.#plan.mode.countsTime &&
        'Clocks advance in large steps, so most instants between two timers are skipped',
      canSync &&
        'Nodes are never killed before a disk write has synced (`maelstate explore` tests this)',
    ];
    return reductions.filter((reduction) => reduction !== false);
  }

  get #replayContext() {
    const { search } = this;
    const { create, model } = this.#prepared;
    return {
      search,
      create,
      behavior: model.behavior,
      load: () => this.#settings.program.another?.(),
    };
  }

  /**
   * Replays the trace to a state on fresh nodes. Returns a counterexample if a violation occurs in
   * that state or after faults stop.
   *
   * @param expected The violation that the search found.
   */
  #replay(state: number, expected?: string): Counterexample | undefined {
    const { search } = this;
    const { initialSteps, model } = this.#prepared;
    const { behavior, networks, clients: histories } = model;
    const steps = search.getTrace(state);
    if (expected !== undefined) checkTraceDeterminism(steps, this.#replayContext);
    const waiting = [...networks.getMessages(search.read(state).at(-3) as number)];
    const trace = {
      start: search.read(0),
      steps,
      waiting: this.#settings.bounds.links === 'latest' ? waiting : undefined,
      behavior,
      histories,
    };
    const subject = createMachineTarget(
      this.#settings.program,
      this.#settings.workload,
      expected !== undefined,
    );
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
          isShortest: this.#settings.bounds.links !== 'stubborn',
        };
  }
}
