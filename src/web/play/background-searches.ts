import { useEffect, useMemo, useState } from 'preact/hooks';
import type { Frame } from '../../harness/player/frame.ts';
import { listDeliverySteps } from '../../harness/player/next-step.ts';
import { type FailurePrediction, predictFailure } from '../../harness/player/predict-failure.ts';
import { StepPreviewer } from '../../harness/player/step-previewer.ts';
import type { ScenarioTarget } from '../../harness/stepper/stepper.ts';
import { awaitTurns, type Turns, waitForNextTask } from '../../harness/stepper/turns.ts';
import { getOrAdd } from '../../harness/utils/get-or-add.ts';

/**
 * Delay after a step before searching for no-op deliveries, in milliseconds. It lets the step
 * render first.
 */
const NO_OP_SEARCH_DELAY_MS = 60;
/** Delay after a step before searching for an unavoidable failure, in milliseconds. */
const FAILURE_SEARCH_DELAY_MS = 500;

export const NO_STEPS: ReadonlySet<string> = new Set();

/** The point in a run from which a search starts. A new frame cancels and restarts the search. */
export interface SearchStart {
  /** The node under test. Without it, the nodes run on a server and nothing is searched. */
  subject: ScenarioTarget | undefined;
  executedSteps: string[];
  frame: Frame;
}

/**
 * Finds the delivery steps that would have no effect. `noOpSteps` is empty until the search
 * finishes, and `isNoOp` checks one step immediately.
 */
export function useNoOpSteps({ subject, executedSteps, frame }: SearchStart) {
  const previewer = useMemo(() => subject && new StepPreviewer(subject), [subject]);
  const cache = useMemo(() => new Map<string, boolean>(), [frame]);
  const isNoOp = (choice: string): boolean =>
    getOrAdd(cache, choice, () => previewer?.isIdle(executedSteps, choice) ?? false);
  const [result, setResult] = useState<{ frame: Frame; noOpSteps: ReadonlySet<string> }>();
  useEffect(() => {
    if (!subject) return undefined;
    return runInTimeSlices(subject, NO_OP_SEARCH_DELAY_MS, function* () {
      const noOpSteps = new Set<string>();
      for (const choice of listDeliverySteps(frame)) {
        if (isNoOp(choice)) noOpSteps.add(choice);
        yield;
      }
      setResult({ frame, noOpSteps });
    });
  }, [frame]);
  return { noOpSteps: result?.frame === frame ? result.noOpSteps : NO_STEPS, isNoOp };
}

/**
 * Finds the failure that the run leads to even without further faults. Until `isReady` is true,
 * `failure` is the result for the frame that was searched before.
 */
export function useFailurePrediction(
  { subject, executedSteps, frame }: SearchStart,
  onError: (error: unknown) => void,
) {
  const [result, setResult] = useState<{ frame: Frame; failure: FailurePrediction | undefined }>();
  useEffect(() => {
    if (!subject) return undefined;
    return runInTimeSlices(subject, FAILURE_SEARCH_DELAY_MS, function* () {
      try {
        setResult({ frame, failure: yield* predictFailure(subject, executedSteps) });
      } catch (error) {
        onError(error);
      }
    });
  }, [frame]);
  return { failure: result?.failure, isReady: result?.frame === frame };
}

/**
 * Background work yields to the event loop after this many milliseconds, so that the page stays
 * responsive.
 */
const SLICE_MS = 6;

/** Runs a generator in time slices after a delay. Returns a function that cancels it. */
function runInTimeSlices(subject: ScenarioTarget, delayMs: number, work: () => Turns): () => void {
  const turns = work();
  let deadline = 0;
  const startNextSlice = async () => {
    await waitForNextTask();
    deadline = performance.now() + SLICE_MS;
  };
  const pause = () =>
    (performance.now() >= deadline || subject.hasHiddenState?.()) && startNextSlice();
  const timer = setTimeout(() => void awaitTurns(turns, pause), delayMs);
  return () => {
    clearTimeout(timer);
    turns.return();
  };
}
