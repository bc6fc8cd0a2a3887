import type { Branches } from '../../harness/player/branches.ts';
import type { Frame } from '../../harness/player/frame.ts';

/** A predefined run that the player offers in its scenario menu. */
export interface Scenario {
  name: string;
  /** Text that replaces the generated description of a step, by step index. */
  captions?: Readonly<Record<number, string>>;
  /** Prompts, by step index. A prompt is the label of the button that executes the step. */
  requests?: Readonly<Record<number, string>>;
  /** The scenario's steps, such as `cut n0 n1`. */
  choices: readonly string[];
  /** Whether the steps reproduce the failure of a saved run. */
  isFailure?: boolean;
}

/** The scenario that the current run follows, if any, and its text for the current step. */
export interface ScenarioProgress {
  scenario?: Scenario | undefined;
  caption?: string | undefined;
  /** The most recent caption. It stays set until the run passes the scenario's last step. */
  latestCaption?: string | undefined;
  /** The label of the button that executes the next step, if that step has a prompt. */
  request?: string | undefined;
  isEnd: boolean;
}

/** Returns the number of steps before a scenario's first prompt, which is at least 1. */
function countStepsBeforePrompt({ requests = {} }: Scenario): number {
  return Math.max(1, Number(Object.keys(requests)[0] ?? 1));
}

/** Returns the step at which the page opens a scenario. A saved run opens at its end. */
export function getFirstShownStep(scenario: Scenario, startsAtPrompt: boolean): number {
  if (scenario.isFailure) return scenario.choices.length;
  return startsAtPrompt ? countStepsBeforePrompt(scenario) : 1;
}

/**
 * Returns the number of the first step that violates an invariant. Without one, returns the step that
 * makes a failure unavoidable, or else the last step.
 */
export function findFailingStep(
  frames: readonly Pick<Frame, 'problem'>[],
  unavoidableSince = frames.length,
): number {
  const violation = frames.findIndex(({ problem }) => problem !== undefined);
  return violation === -1 ? unavoidableSince : violation + 1;
}

/**
 * Finds the first scenario whose steps are a prefix of the current run, and returns its text for
 * the current step.
 */
export function getScenarioProgress(
  scenarios: readonly Scenario[],
  branches: Branches,
): ScenarioProgress {
  const { at, choices } = branches;
  const scenario = scenarios.find((candidate) =>
    candidate.choices.every((choice, index) => choice === choices[index]),
  );
  const { captions = {}, choices: scenarioSteps = [] } = scenario ?? {};
  const lastCaptionIndex = Object.keys(captions).findLast((index) => Number(index) < at);
  return {
    scenario,
    caption: captions[at - 1],
    latestCaption:
      at <= scenarioSteps.length && lastCaptionIndex !== undefined
        ? captions[Number(lastCaptionIndex)]
        : undefined,
    request: scenario?.requests?.[at],
    isEnd: at > 1 && at === scenario?.choices.length,
  };
}
