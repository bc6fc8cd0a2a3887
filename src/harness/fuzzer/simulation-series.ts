import { crc32 } from 'node:zlib';
import type { Results } from '../checkers/checker.ts';
import type { Journal, NetworkMessage } from '../cluster/network/network.ts';
import { watchModuleVariables } from '../cluster/simulated-node/module-variables.ts';
import type { Nanoseconds } from '../cluster/time/clock.ts';
import { runSimulation, type Simulation, type SimulationOutcome } from '../runner/simulate.ts';
import { runOnce } from '../runner/simulation/single-run.ts';
import { runTrials } from '../runner/simulation/trial-runs.ts';
import { getOrAdd } from '../utils/get-or-add.ts';

const watchers = new WeakMap<object, ReturnType<typeof watchModuleVariables>>();

/**
 * Runs many simulations of one program. Loading its module for every node would be slow, and would
 * pile up the module's effects, such as open files. The nodes therefore share one instance until
 * a run changes one of its variables. To find state that can't be watched, runs 1, 2, 4, 8, and so
 * on, are repeated with isolated nodes, and so are the failures that `confirms` selects.
 */
export class SimulationSeries {
  /** Whether sharing has made a difference. If so, the earlier passing runs prove nothing. */
  needsIsolation = false;
  /** The number of earlier runs, which can include those of other threads. */
  runCount = 0;
  /** With `each kind`, an invalid run is repeated only if it has its kind's lowest seed so far. */
  confirms: 'each failure' | 'each kind' = 'each failure';
  /** The lowest seed that gave each kind of result with isolated nodes. */
  readonly #confirmedSeeds = new Map<string, number>();

  async run(
    simulation: Omit<Simulation, 'journals' | 'inspect'>,
    isFailure = (results: Results) => results['strictly-valid?'] !== true,
  ): Promise<SimulationOutcome> {
    const { program } = simulation;
    const findChange = getOrAdd(watchers, program.machine, () => watchModuleVariables(program));
    this.needsIsolation ||= (await runTrials(simulation)).needsIsolation;
    if (this.needsIsolation || !program.another) return runSimulation(simulation);

    const isSample = Number.isInteger(Math.log2(++this.runCount));
    const withChecksum = (sum: Journal) => ({ ...simulation, journals: isSample ? [sum] : [] });
    const sharedSum = new MessageChecksum();
    // The isolated run throws the error again, unless sharing caused it.
    const shared = await runOnce(withChecksum(sharedSum), { modules: 'shared' }).catch(
      () => undefined,
    );
    this.needsIsolation = findChange() !== undefined;
    if (this.needsIsolation) return runSimulation(simulation);
    const { seed } = simulation.options;
    const needsConfirmation = (results: Results) =>
      isFailure(results) &&
      (this.confirms === 'each failure' ||
        results['strictly-valid?'] === 'unknown' ||
        this.#isLowestSeed(seed, results));
    if (shared && !isSample && !needsConfirmation(shared.results)) return shared;

    const isolatedSum = new MessageChecksum();
    const isolated = await runSimulation(withChecksum(isolatedSum));
    this.needsIsolation =
      !shared || summarize(shared, sharedSum) !== summarize(isolated, isolatedSum);
    if (this.#isLowestSeed(seed, isolated.results))
      this.#confirmedSeeds.set(getKind(isolated.results), seed);
    return isolated;
  }

  #isLowestSeed(seed: number, results: Results): boolean {
    return seed < (this.#confirmedSeeds.get(getKind(results)) ?? Infinity);
  }
}

const getKind = (results: Results) =>
  [results['strictly-valid?'], ...new Set(results.findings.map(({ type }) => type))].join();

const summarize = ({ results }: SimulationOutcome, { value }: MessageChecksum) =>
  JSON.stringify([results['strictly-valid?'], results.net, value]);

/** A checksum of all messages that a run has sent so far. */
class MessageChecksum implements Journal {
  value = 0;

  sent({ src, dest, body }: NetworkMessage, time: Nanoseconds): void {
    this.value = crc32(JSON.stringify([time, src, dest, body]), this.value);
  }
}
