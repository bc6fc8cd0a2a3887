// An invariant is one function for all nodes, so it belongs to one instance of the module. If each
// node has its own instance, `instanceof` fails for the nodes' classes, their symbols differ, and a
// ghost variable, which actions write only for the invariant to read, stays empty.
//
// The isolated run therefore gets a twin: a silent run of the same seed, in which the nodes and the
// invariants share one instance. Sharing can change what the nodes do, so the twin's result counts
// only when both runs have the same node views at the same time, or when the invariant demonstrably
// depends on its instance. Messages can't be compared instead of views,
// because a shared message counter changes them harmlessly, and equal messages don't imply equal
// views. To keep the runs alike, all instances draw the same random numbers while they load.
import { inspect } from 'node:util';
import type { NodeProgram } from '../../../node/api/define-node.ts';
import { addFields } from '../../../node/wire/add-fields.ts';
import type { HostMode } from '../../cluster/hosts/machine-host.ts';
import { runInSandbox } from '../../cluster/sandbox/sandbox.ts';
import { NodeSandbox } from '../../cluster/simulated-node/node-sandbox.ts';
import { PausableClock } from '../../cluster/time/pausable-clock.ts';
import { SimulatedClock } from '../../cluster/time/simulated-clock.ts';
import type { InvariantCheck } from '../../cluster/simulated-node/invariant-monitor.ts';
import { areRecordingsEqual } from '../../cluster/simulated-node/recorded-value.ts';
import {
  hasInvariants,
  isPureView,
  validateView,
} from '../../cluster/simulated-node/validate-view.ts';
import {
  type CapturedView,
  checkInvariant,
  checkTransitionInvariant,
  restoreView,
} from '../../cluster/simulated-node/view-checks.ts';
import { withImmediateReads } from './immediate-reads.ts';
import {
  type RunningSimulation,
  runOnce,
  type Simulation,
  type SimulationOutcome,
  startRun,
} from './single-run.ts';

const DISAGREEMENT_WARNING =
  "An invariant gives another result if the nodes share their module. The verdict comes from the run with separate modules, in which view.node sees only its own node's variables. Return plain data about one node from view.node, and combine the nodes' data in the invariant.";

const ignore = () => {};

/** Loads an instance for a twin, or returns `undefined` if the user wrote no invariants. */
export function loadTwin({ program, options }: Simulation): NodeProgram | undefined {
  const { view, another } = withImmediateReads(program);
  if (!another || !view || !hasInvariants(view) || isPureView(validateView(view))) return undefined;
  const time = new SimulatedClock();
  const timers = new PausableClock(time, ignore);
  const sandbox = new NodeSandbox({
    time,
    timers,
    seed: options.seed,
    log: ignore,
    warn: ignore,
    crash: ignore,
  });
  const twin = sandbox.withSeparateRandom(() => runInSandbox(sandbox, another));
  if (twin?.view) validateView(twin.view, { shouldWarn: false }); // The original view has warned.
  return twin;
}

/**
 * Runs a simulation in lockstep with its twin, so that the history ends at a violation. The twin
 * completes each instant first.
 */
export async function runWithTwin(
  simulation: Simulation,
  mode: HostMode,
  program: NodeProgram,
): Promise<SimulationOutcome> {
  const checks = new TwinChecks(
    // If the trials showed that sharing changes the run, only equal views make the twin relevant.
    (check) =>
      Boolean(mode.preservesRandom) && judge(program, check) !== judge(simulation.program, check),
  );
  const twin = startRun({ options: simulation.options, program }, { reviewCheck: checks.record });
  let hasTwinThrown = false;
  const onStep = async (running: RunningSimulation) => {
    await simulation.onStep?.(running);
    const { nextDueMs } = running;
    checks.advanceTo(nextDueMs);
    if (hasTwinThrown) return;
    try {
      while (!twin.getOutcome() && twin.running.nextDueMs <= nextDueMs) await twin.step();
    } catch {
      // `checks` has any error of the view. Other errors count only if the isolated run has them.
      hasTwinThrown = true;
    }
  };
  const loadSeed = simulation.options.seed;
  const outcome = await runOnce(
    { ...simulation, onStep },
    { loadSeed, reviewCheck: checks.review, ...mode },
  );
  const disputed = checks.disputedViolation;
  if (disputed) simulation.onLog?.(disputed.node, DISAGREEMENT_WARNING, 'warning');
  return outcome;
}

/** Returns what the invariants of one instance say about the views of a check. */
function judge({ view }: NodeProgram, { views }: InvariantCheck): string {
  try {
    const nodes = views.map((captured) =>
      addFields(restoreView(captured), { id: captured.node.id }),
    );
    const checked = validateView(view!);
    const transitions = views.map(
      (after) =>
        after.previous && checkTransitionInvariant(checked, after.node.id, after.previous, after),
    );
    return [checkInvariant(checked, nodes), ...transitions].join();
  } catch (error) {
    return String(error);
  }
}

/** The twin's invariant checks at the current simulated time. */
class TwinChecks {
  #passed: InvariantCheck[] = [];
  #failed: InvariantCheck | undefined;
  /** A failure of an earlier instant that had no equal views, and that only the twin can see. */
  #overdue: InvariantCheck | undefined;
  #timeMs = 0;
  #twinViolation: InvariantCheck['violation'];
  #reportedViolation: InvariantCheck['violation'];

  readonly #needsInstance: (check: InvariantCheck) => boolean;

  /** @param needsInstance Returns whether another instance would misjudge the views of a check. */
  constructor(needsInstance: (check: InvariantCheck) => boolean) {
    this.#needsInstance = needsInstance;
  }

  /** The violation, if only one of the runs has had one. */
  get disputedViolation(): InvariantCheck['violation'] {
    if (this.#twinViolation && this.#reportedViolation) return undefined;
    return this.#twinViolation ?? this.#reportedViolation;
  }

  /** Forgets earlier checks, except for the last one that passed, whose views are still current. */
  advanceTo(timeMs: number): void {
    if (timeMs === this.#timeMs) return;
    this.#timeMs = timeMs;
    this.#passed = this.#passed.slice(-1);
    const isUnreported = this.#failed && !this.#reportedViolation;
    if (isUnreported && this.#needsInstance(this.#failed!)) this.#overdue = this.#failed;
    this.#failed = undefined;
  }

  readonly record = (check: InvariantCheck): InvariantCheck => {
    this.#twinViolation ??= check.violation;
    if (hasFailed(check)) this.#failed ??= check;
    else if (!this.#failed) this.#passed.push(check);
    return check;
  };

  /** Replaces a check of the isolated run with the twin's check if one applies. */
  readonly review = (own: InvariantCheck): InvariantCheck => {
    const hasSameViews = ({ views }: InvariantCheck) =>
      views.length === own.views.length &&
      views.every((view, index) => areViewsAlike(view, own.views[index]!));
    const applies = (check: InvariantCheck) => hasSameViews(check) || this.#needsInstance(check);
    let result = own;
    if (this.#overdue) result = this.#overdue;
    else if (this.#failed && hasSameViews(this.#failed)) result = this.#failed;
    else if (hasFailed(own))
      result = [this.#failed ?? [], this.#passed].flat().find(applies) ?? own;
    this.#reportedViolation ??= result.violation;
    return result;
  };
}

const hasFailed = ({ violation, error }: InvariantCheck) => Boolean(violation ?? error);

/** Compares two views, but identifies classes and symbols by their names. */
const areViewsAlike = (a: CapturedView, b: CapturedView) =>
  areRecordingsEqual(a.recording, b.recording) || formatView(a) === formatView(b);

const formattedViews = new WeakMap<CapturedView, string>();

function formatView(view: CapturedView): string {
  const text =
    formattedViews.get(view) ??
    inspect(restoreView(view), { depth: null, maxArrayLength: null, maxStringLength: null });
  formattedViews.set(view, text);
  return text;
}
