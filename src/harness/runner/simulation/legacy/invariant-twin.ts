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
//
// The twin repeats the nodes' side effects, so it writes to private copies of files. It uses the real
// files if it fails a trial because of the copies, or if `detect-fs-bypass.ts` in the bundler finds:
//
// - In any module, a deletion from `require.cache`, or a module name that ends in `child_process`,
//   `sqlite`, or `sqlite3`.
// - In the user's code, worker threads, or an `fs` function that can't see the copies, such as
//   `cpSync`, `opendirSync`, `symlinkSync`, `readlink`, `watch`, or an asynchronous `readdir`.
// - A computed path for `import()`, `require`, or `loadEnvFile`, or a renamed `createRequire` result.
// - Inside a function, `realpathSync`, `loadEnvFile`, or a file path for `require` or `require.resolve`.
//
// So does an older bundle without `FS_ONLY_MARKER`, or one whose code is too deeply nested to
// search. The search can miss a renamed function, and can match a comment or an unrelated name.
// A twin that first fails after the trials causes a warning, and the verdict can then be wrong.
import { inspect } from 'node:util';
import type { NodeProgram } from '../../../../node/api/define-node.ts';
import { addFields } from '../../../../node/wire/add-fields.ts';
import { splitDescription } from '../../../../node/wire/user-frame.ts';
import type { HostMode } from '../../../cluster/hosts/machine-host.ts';
import { NodeSandbox } from '../../../cluster/simulated-node/node-sandbox.ts';
import { PausableClock } from '../../../cluster/time/pausable-clock.ts';
import { SimulatedClock } from '../../../cluster/time/simulated-clock.ts';
import type { InvariantCheck } from '../../../cluster/simulated-node/invariant-monitor.ts';
import { areRecordingsEqual } from '../../../cluster/simulated-node/recorded-value.ts';
import {
  hasInvariants,
  isPureView,
  validateView,
} from '../../../cluster/simulated-node/validate-view.ts';
import {
  type CapturedView,
  checkInvariant,
  checkTransitionInvariant,
  restoreView,
} from '../../../cluster/simulated-node/view-checks.ts';
import type { TrialResults } from '../choose-mode.ts';
import { withImmediateReads } from '../immediate-reads.ts';
import { PrivateFiles } from './private-files.ts';
import {
  logWarning,
  type RunningSimulation,
  runOnce,
  type Simulation,
  type SimulationOutcome,
  startRun,
  type SteppedRun,
} from '../single-run.ts';

const DISAGREEMENT_WARNING =
  "An invariant gives another result if the nodes share their module. The verdict comes from the run with separate modules, in which view.node sees only its own node's variables. Return plain data about one node from view.node, and combine the nodes' data in the invariant.";

const formatStoppedWarning = (reason: string) =>
  `The invariant can't see the nodes' classes or module variables for the whole test. Return plain data from view.node, and use only that data in the invariant. The parallel run in which the nodes share their module failed: ${splitDescription(reason).message}`;

const formatRealFilesWarning = (reason: string) =>
  `The invariant's parallel run repeats the nodes' writes to real files. To avoid that, keep the data on the node's disk, or test the node as real processes. With private copies of the files, the run failed: ${splitDescription(reason).message}`;

const REPEATED_WRITES_WARNING =
  "If the nodes write files, the invariant's parallel run repeated each write, which may have caused this result. To rule that out, keep the data on the node's disk.";

const ignore = () => {};

type TwinFiles = Pick<PrivateFiles, 'run'>;
const REAL_FILES: TwinFiles = { run: (callback) => callback() };

/** Returns whether a program has an invariant that doesn't come from the library. */
export const definesOwnInvariant = ({ view }: NodeProgram): boolean =>
  view !== undefined && hasInvariants(view) && !isPureView(validateView(view));

interface TwinOptions extends Partial<Pick<TrialResults, 'needsRealFiles' | 'realFilesReason'>> {
  isSharingHarmless?: boolean;
}

/**
 * Runs a simulation in lockstep with its twin, so that the history ends at a violation. The twin
 * completes each instant first. Unless sharing is harmless, only equal views make the twin relevant.
 */
export async function runWithTwin(
  simulation: Simulation,
  mode: HostMode,
  twinOptions: TwinOptions,
): Promise<SimulationOutcome> {
  if (twinOptions.needsRealFiles) return runInLockstep(simulation, mode, REAL_FILES, twinOptions);
  const files = new PrivateFiles();
  return runInLockstep(simulation, mode, files, twinOptions).finally(() => files.close());
}

async function runInLockstep(
  simulation: Simulation,
  mode: HostMode,
  files: TwinFiles,
  { isSharingHarmless = false, realFilesReason }: TwinOptions,
): Promise<SimulationOutcome> {
  const { options, isTrial } = simulation;
  /** Why the twin ended early. */
  let failure: string | undefined;
  const program = files.run(() => loadInstance(simulation, (reason) => (failure = reason)));
  if (!program) {
    // If the nodes can't load the module either, they share it with the invariant.
    if (failure && loadInstance(simulation)) logWarning(simulation, formatStoppedWarning(failure));
    return runOnce(simulation, mode);
  }
  if (realFilesReason) logWarning(simulation, formatRealFilesWarning(realFilesReason));
  const checks = new TwinChecks(
    (check) => isSharingHarmless && judge(program, check) !== judge(simulation.program, check),
  );
  const twin = files.run(() =>
    startRun({ options, program, isTrial }, { modules: 'shared', reviewCheck: checks.record }),
  );
  const onStep = async (running: RunningSimulation) => {
    await simulation.onStep?.(running);
    const { nextDueMs } = running;
    checks.advanceTo(nextDueMs);
    failure ??= await files.run(() => advanceTwin(twin, nextDueMs));
  };
  const outcome = await runOnce(
    { ...simulation, onStep },
    { loadSeed: options.seed, reviewCheck: checks.review, ...mode },
  );
  if (files === REAL_FILES && !realFilesReason && outcome.results['valid?'] === false)
    logWarning(simulation, REPEATED_WRITES_WARNING);
  const disputed = checks.disputedViolation;
  // A twin that crashed hasn't disagreed about a later violation.
  if (failure && !checks.twinViolation && (disputed || outcome.end === 'completed'))
    logWarning(simulation, formatStoppedWarning(failure));
  else if (disputed) simulation.onLog?.(disputed.node, DISAGREEMENT_WARNING, 'warning');
  return outcome;
}

/** Processes the twin's events up to a time. Returns the reason if the twin has ended early. */
async function advanceTwin(twin: SteppedRun, timeMs: number): Promise<string | undefined> {
  try {
    while (!twin.getOutcome() && twin.running.nextDueMs <= timeMs) await twin.step();
    const outcome = twin.getOutcome();
    return outcome?.failure?.problem ?? outcome?.reason ?? undefined;
  } catch (error) {
    // The checks have any error of the view. Other errors count only if the isolated run has them.
    return String(error);
  }
}

/** Loads an instance that belongs to no node. Its module-level timers never fire. */
export function loadInstance(
  { program, options }: Simulation,
  onFailure?: (reason: string) => void,
): NodeProgram | undefined {
  const { another } = withImmediateReads(program);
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
  const instance = sandbox.withSeparateRandom(() => sandbox.loadModule(() => another?.(onFailure)));
  // The original view has already warned about unknown properties.
  if (instance?.view) validateView(instance.view, { shouldWarn: false });
  return instance;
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
  twinViolation: InvariantCheck['violation'];
  #passed: InvariantCheck[] = [];
  #failed: InvariantCheck | undefined;
  /** A failure of an earlier instant that had no equal views, and that only the twin can see. */
  #overdue: InvariantCheck | undefined;
  #timeMs = 0;
  #reportedViolation: InvariantCheck['violation'];

  readonly #needsInstance: (check: InvariantCheck) => boolean;

  /** @param needsInstance Returns whether another instance would misjudge the views of a check. */
  constructor(needsInstance: (check: InvariantCheck) => boolean) {
    this.#needsInstance = needsInstance;
  }

  /** The violation, if only one of the runs has had one. */
  get disputedViolation(): InvariantCheck['violation'] {
    if (this.twinViolation && this.#reportedViolation) return undefined;
    return this.twinViolation ?? this.#reportedViolation;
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
    this.twinViolation ??= check.violation;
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
