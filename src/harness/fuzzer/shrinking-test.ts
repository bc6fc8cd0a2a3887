import type { NodeProgram } from '../../node/api/define-node.ts';
import type { Results } from '../checkers/checker.ts';
import type { Fault } from '../faults/fault.ts';
import { runSimulation, type Simulation } from '../runner/simulate.ts';
import type { PlannedOperation, TestOptions } from '../runner/test-options.ts';
import type { Budget } from './budget.ts';
import { SimulationSeries } from './simulation-series.ts';
import type { FindingType } from '../checkers/finding-types.ts';

/** A test whose faults and operations are fixed, not random. */
export interface PlannedTest extends TestOptions {
  schedule: readonly Fault[];
  operations: readonly PlannedOperation[];
}

/** The options and node program that reproduce a failure. */
export interface FailingTest {
  options: TestOptions;
  program: NodeProgram;
  /** Replaces `runSimulation`, for callers that apply additional checks. */
  run?: typeof runSimulation;
}

/** A failing test that is being shrunk. It keeps each change that preserves the failure. */
export class ShrinkingTest {
  /** The smallest failing test so far. The first accepted change must make it a `PlannedTest`. */
  smallest: PlannedTest;
  readonly #original: FailingTest;
  readonly #budget: Budget;
  readonly #onSmaller: ((test: TestOptions) => void) | undefined;
  readonly #series = new SimulationSeries();
  #targetFailures: string[] = [];

  constructor(original: FailingTest, budget: Budget, onSmaller?: (test: TestOptions) => void) {
    this.smallest = original.options as PlannedTest;
    this.#original = original;
    this.#budget = budget;
    this.#onSmaller = onSmaller;
    this.#series.confirms = 'each kind';
  }

  /** The simulation of `smallest`, which stops at the budget's deadline. */
  get simulation(): Simulation {
    return {
      options: this.smallest,
      program: this.#original.program,
      onStep: this.#budget.checkDeadline,
    };
  }

  /** Runs the original test to learn how it fails. Call this before `fails`. */
  async recordTargetFailures(): Promise<void> {
    const { results } = await this.#run(this.#original.options);
    this.#targetFailures = getTargetFailures(results);
  }

  /**
   * Runs `smallest` with a change applied. If the test still fails, stores it in `smallest` and
   * returns `true`.
   *
   * @throws BudgetExhaustedError if no runs or time are left
   */
  async fails(change: Partial<PlannedTest>): Promise<boolean> {
    this.#budget.spendRun();
    const changed = { ...this.smallest, ...change };
    const { results } = await this.#run(changed);
    if (!this.#hasTargetFailure(results)) return false;
    this.smallest = changed;
    this.#onSmaller?.(changed);
    return true;
  }

  /**
   * Returns whether `smallest` also fails when each node has its own module instance. For speed, a
   * `SimulationSeries` shares one instance in most runs.
   */
  async failsWithIsolatedNodes(): Promise<boolean> {
    const { options, program, run } = this.#original;
    const mayDependOnSharing = !run && program.another && this.smallest !== options;
    if (!mayDependOnSharing) return true;
    const { results } = await runSimulation({ options: this.smallest, program });
    return this.#hasTargetFailure(results);
  }

  #run(options: TestOptions): Promise<{ results: Results }> {
    const simulation = { ...this.simulation, options };
    const { run } = this.#original;
    if (run) return run(simulation);
    return this.#series.run(simulation, (results) => this.#hasTargetFailure(results));
  }

  #hasTargetFailure(results: Results): boolean {
    return getTargetFailures(results).some((name) => this.#targetFailures.includes(name));
  }
}

/** Finding types that can occur merely because a test has few operations. */
const SMALL_TEST_ARTIFACTS: ReadonlySet<string> = new Set<FindingType>([
  'no success',
  'unavailable',
]);

/**
 * Returns the findings of which a smaller test must reproduce at least one. Prefers findings that
 * Maelstrom also reports, and uses `SMALL_TEST_ARTIFACTS` only if there are no others.
 */
function getTargetFailures({ findings }: Results): string[] {
  const violations = findings.filter(({ strict }) => strict === false);
  const significant = violations.filter(({ type }) => !SMALL_TEST_ARTIFACTS.has(type));
  const reportedByMaelstrom = significant.filter(({ maelstrom }) => maelstrom === false);
  const preferred =
    [reportedByMaelstrom, significant].find(({ length }) => length > 0) ?? violations;
  return preferred.map(({ type, maelstrom }) => `${type}: ${maelstrom}`);
}
