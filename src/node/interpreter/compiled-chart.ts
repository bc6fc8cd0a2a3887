import type { AnyStateMachine, AnyStateNode } from 'xstate';
import { ContextMerger } from './context-merger.ts';
import { Configuration, type Microstep, type TransitionSelection } from './configuration.ts';
import { planMicrostep } from './plan/microstep-plan.ts';
import type { PreparedAction } from './steps/step.ts';
import { prepareAction } from './steps/prepare-action.ts';
import {
  type Action,
  resolveValueAndTags,
  type Snapshot,
} from '../xstate/interpreter-internals.ts';

/**
 * The configuration cache is cleared when it reaches this size, because the number of
 * configurations grows exponentially with the number of parallel regions.
 */
const MAX_CONFIGURATIONS = 4096;

/**
 * Caches a machine's configurations, microsteps, and prepared actions. All actors of the machine
 * share one instance.
 */
export class CompiledChart {
  readonly machine: AnyStateMachine;
  readonly contextMerger = new ContextMerger();
  readonly #configurations = new Map<string, Configuration>();
  readonly #configurationsByNodes = new WeakMap<AnyStateNode[], Configuration>();
  readonly #namedActions = new Map<string, PreparedAction>();

  constructor(machine: AnyStateMachine) {
    this.machine = machine;
  }

  /**
   * Returns the cached configuration for a list of active state nodes, creating it if necessary.
   *
   * @param nodes The active state nodes. Their order is significant, because it determines the
   *   order of actions in XState.
   * @param sample Any snapshot of this machine.
   */
  getConfiguration(nodes: AnyStateNode[], sample: Snapshot): Configuration {
    let configuration = this.#configurationsByNodes.get(nodes);
    if (configuration) return configuration;
    const key = nodes.map(({ order }) => order).join();
    configuration = this.#configurations.get(key);
    if (!configuration) {
      if (this.#configurations.size >= MAX_CONFIGURATIONS) this.#configurations.clear();
      configuration = new Configuration(
        nodes,
        this.machine.root,
        resolveValueAndTags(sample, nodes),
      );
      this.#configurations.set(key, configuration);
    }
    this.#configurationsByNodes.set(nodes, configuration);
    return configuration;
  }

  /**
   * Returns the microstep for the selected transitions. The result is cached unless it depends on
   * history states.
   */
  getMicrostep(
    configuration: Configuration,
    selection: TransitionSelection,
    snapshot: Snapshot,
  ): Microstep {
    if (selection.microstep) return selection.microstep;
    const { historyValue } = snapshot;
    const plan = planMicrostep(selection.transitions, configuration.nodes, historyValue);
    const { actions, entries, lastActions, outcome, dependsOnHistory } = plan;
    const microstep: Microstep = {
      steps: this.#prepareActions(actions),
      entries: entries.map((entry) => ({ ...entry, steps: this.#prepareActions(entry.actions) })),
      lastSteps: this.#prepareActions(lastActions),
      outcome: outcome && {
        configuration: this.getConfiguration(outcome.nodes, snapshot),
        historyValue: outcome.historyValue,
      },
    };
    if (!dependsOnHistory) selection.microstep = microstep;
    return microstep;
  }

  /** Resolves an action to its executable form. Named actions are cached. */
  prepareAction(action: Action): PreparedAction {
    if (typeof action !== 'string') return prepareAction(action, this.machine);
    let step = this.#namedActions.get(action);
    if (!step) {
      step = prepareAction(action, this.machine);
      this.#namedActions.set(action, step);
    }
    return step;
  }

  #prepareActions(actions: readonly Action[]): PreparedAction[] {
    return actions.map((action) => this.prepareAction(action));
  }
}
