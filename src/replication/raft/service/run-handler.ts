import { isRpcError } from 'maelstate';
import { callHandler, discardPromise, HandlerFailure } from '../../call-handler.ts';
import type { ApplyResult, ReplicatedService } from '../service.ts';
import { getOwnProperty } from '../state/get-own-property.ts';
import { findDifference, isSameState } from './compare-states.ts';
import { StateViews } from './state-view.ts';
import { areWritesChecked, isStateFrozen, type Versions } from './versions.ts';

/** The part of the applied state that running a handler reads and updates. */
export interface HandlerState {
  /** Index of the last applied entry (`lastApplied` in the Raft paper). */
  index: number;
  /** The service state. */
  state: unknown;
  /** The engine and service versions that all nodes support. */
  versions: Versions;
  /** For request types that read much of the state, the index from which a trial is due again. */
  nextTrials?: Readonly<Record<string, number>>;
}

/** Calls a handler. In a trial, the result is discarded. */
type Run = (state: unknown, isTrial: boolean) => ApplyResult;

/**
 * Reading through a view is slow, so the trials of a request type get this many reads for each log
 * entry, and can save up the reads of `SAVED_ENTRIES`. A handler that needs more skips some trials.
 */
const READS_PER_ENTRY = 16;
const SAVED_ENTRIES = 10_000;

/** Runs the handler of a write or an alarm, and adopts its new state unless that breaks a rule. */
export function runHandler(
  applied: HandlerState,
  service: ReplicatedService,
  type: string,
  run: Run,
): ApplyResult {
  const outcome = isStateFrozen(applied.versions)
    ? callHandler(type, runChecked, applied, service, type, run)
    : run(applied.state, false);
  if (outcome instanceof HandlerFailure) return { state: applied.state, ...outcome };
  applied.state = outcome.state;
  return outcome;
}

function runChecked(applied: HandlerState, service: ReplicatedService, type: string, run: Run) {
  const { state: before, versions } = applied;
  const isChecked = areWritesChecked(versions);
  const outcome = isChecked ? runAfterTrial(applied, type, run) : run(before, false);
  const { state, reply } = outcome;
  if (discardPromise(state) || discardPromise(reply))
    throw new TypeError('The handler returned a promise. Make it synchronous.');
  if (state === undefined && before !== undefined)
    throw new TypeError('The new state is undefined. Return the state, or null for an empty one.');
  if (isChecked && isRpcError(reply) && reply.isDefinite && !isSameState(service, before, state))
    throw new TypeError(
      `The handler returned a new state with error ${reply.code}, which means that nothing changed. Return the old state, or an ordinary reply.`,
    );
  service.freeze(state, before);
  return outcome;
}

/** Runs a handler on a view of the state first, which reveals a lost write or a random reply. */
function runAfterTrial(applied: HandlerState, type: string, run: Run): ApplyResult {
  const { state, index, nextTrials = {} } = applied;
  const due = getOwnProperty(nextTrials, type) ?? -Infinity;
  if (index < due) return run(state, false);
  const views = new StateViews();
  const trial = views.use(state, (view) => run(view, true));
  if (views.modifiedKey !== undefined)
    throw new TypeError(
      `Cannot modify the read only property "${views.modifiedKey}", even in a helper function`,
    );
  const outcome = run(state, false);
  const differs = ({ reply }: ApplyResult) => findDifference(outcome.reply, reply) !== undefined;
  // A view isn't identical to its value, so only another real call proves that the reply varies.
  const isComplete = !trial.problem && !views.hasInstance;
  if (isComplete && callHandler(type, differs, trial) === true && differs(run(state, true)))
    throw new TypeError(
      'The handler is not deterministic, so a restart would change its result. Pass random values in the request, and take the time from the third argument.',
    );
  if (views.reads > READS_PER_ENTRY) {
    const next = Math.max(due, index - SAVED_ENTRIES) + Math.ceil(views.reads / READS_PER_ENTRY);
    applied.nextTrials = { ...nextTrials, [type]: next };
  }
  return outcome;
}
