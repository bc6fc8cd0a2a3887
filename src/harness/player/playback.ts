import { UsageError } from '../../node/wire/usage-error.ts';
import { type Frame, captureFrame } from './frame.ts';
import { Stepper, type ScenarioTarget } from '../stepper/stepper.ts';
import { awaitTurns, waitForNextTask } from '../stepper/turns.ts';

/**
 * Applies a step, and resolves when its effects are visible.
 */
type ApplyStep = (stepper: Stepper, choice: string) => Promise<unknown>;

const applyStepInProcess: ApplyStep = (stepper, choice) =>
  awaitTurns(stepper.run(choice), () => stepper.subject.hasHiddenState?.() && waitForNextTask());

/** Runs scenarios and caches their frames, so that stepping backward needs no replay. */
export class Playback {
  readonly #subject: ScenarioTarget;
  readonly #applyStep: ApplyStep;
  #frames: readonly Frame[] = [];
  /** The cluster after the last cached step. */
  #stepper: Stepper;

  constructor(subject: ScenarioTarget, applyStep: ApplyStep = applyStepInProcess) {
    this.#subject = subject;
    this.#applyStep = applyStep;
    this.#stepper = new Stepper(subject);
  }

  /**
   * Returns the frame after each step.
   *
   * @param onStep Awaited before each step that has to run, with the number of finished steps.
   * @throws UsageError if a step is invalid. The message includes the step number.
   */
  async getFrames(
    choices: readonly string[],
    onStep?: (count: number) => unknown,
  ): Promise<readonly Frame[]> {
    const firstDifference = choices.findIndex(
      (choice, index) => choice !== this.#frames[index]?.choice,
    );
    if (firstDifference === -1) {
      this.#refresh();
      return this.#frames.slice(0, choices.length);
    }
    if (firstDifference < this.#frames.length) this.rewind();
    for (const choice of choices.slice(this.#frames.length)) {
      if (onStep) await onStep(this.#frames.length);
      await this.#add(choice);
    }
    return this.#frames;
  }

  /** Kills all nodes and clears the cached frames. */
  rewind(): void {
    for (const node of this.#stepper.nodes) node.kill();
    this.#stepper = new Stepper(this.#subject);
    this.#frames = [];
  }

  /**
   * Updates the last frame, because external processes may have produced more effects since the
   * last step.
   */
  #refresh(): void {
    const last = this.#frames.at(-1);
    if (!last || last.effects.length === this.#stepper.effects.length) return;
    this.#frames = [...this.#frames.slice(0, -1), captureFrame(this.#stepper, last.choice, last)];
  }

  async #add(choice: string): Promise<void> {
    const { effects } = this.#stepper;
    try {
      await this.#applyStep(this.#stepper, choice);
      this.#frames = [...this.#frames, captureFrame(this.#stepper, choice, this.#frames.at(-1))];
    } catch (error) {
      const stepNumber = this.#frames.length + 1;
      if (this.#stepper.effects !== effects) this.rewind(); // The step was partially applied.
      if (!(error instanceof UsageError)) throw error;
      throw new UsageError(`Step ${stepNumber} ("${choice}") failed: ${error.message}`);
    }
  }
}
