import { Stepper, type ScenarioTarget } from '../stepper/stepper.ts';

/** Previews steps on a second cluster that mirrors the current scenario. */
export class StepPreviewer {
  readonly #subject: ScenarioTarget;
  #stepper: Stepper;

  constructor(subject: ScenarioTarget) {
    this.#subject = subject;
    this.#stepper = new Stepper(subject);
  }

  /**
   * Returns whether applying `choice` after `choices` would have no effect: no node changes state,
   * sends a message, or logs. Returns `false` for nodes with hidden state, whose changes aren't visible.
   */
  isIdle(choices: readonly string[], choice: string): boolean {
    if (this.#subject.hasHiddenState?.()) return false;
    this.#syncTo(choices);
    return !this.#stepper.chooseUnlessIdle(choice);
  }

  #syncTo(choices: readonly string[]): void {
    if (!this.#stepper.choices.every((choice, index) => choice === choices[index])) {
      this.#stepper = new Stepper(this.#subject);
    }
    for (const choice of choices.slice(this.#stepper.choices.length)) this.#stepper.choose(choice);
  }
}
