import type { AnyActor, AnyStateMachine, InspectionEvent } from 'xstate';
import type { NodeProgram } from '../../node/api/define-node.ts';
import { type Chart, readChart } from '../../node/statechart/chart.ts';
import { listMachines } from '../../node/statechart/walk.ts';
import { UsageError } from '../../node/wire/usage-error.ts';
import {
  getActiveStateNodes,
  getMicrostepTransitions,
  getParentActor,
  isStateMachine,
} from '../../node/xstate/internals.ts';
import { mergeCoverage } from './coverage.ts';

/** @throws UsageError if the node's actors aren't the user's machine and its descendants */
export function checkCoverageSupport({ name, startSidecar }: NodeProgram): void {
  if (!startSidecar) return;
  throw new UsageError(
    `Coverage isn't available for "${name}", because its machine runs as durable actors. Remove the coverage option.`,
  );
}

/** Records the states that the machines of a simulation enter, and the transitions that they take. */
export class CoverageRecorder {
  /** One machine for each root state. Every instance of a module has its own. */
  readonly #machines = new Map<object, AnyStateMachine>();
  readonly #reached = new Set<object>();

  /** @param machine The node's machine. Its children are reported even if they never start. */
  constructor(machine: AnyStateMachine) {
    for (const declared of listMachines(machine)) this.#machines.set(declared.root, declared);
  }

  /** Call this with each new actor, before it has a snapshot. */
  watch(actor: AnyActor): void {
    // While a system is inspected, `fast()` machines run on XState's interpreter.
    if (!getParentActor(actor)) actor.system.inspect((event) => this.#record(event));
  }

  /** Returns the chart of each distinct machine, in which the unreached parts are marked. */
  toCharts(): Chart[] {
    const isReached = (part: object) => this.#reached.has(part);
    return mergeCoverage(
      [...this.#machines.values()].map((machine) => readChart(machine, isReached)),
    );
  }

  #record(event: InspectionEvent): void {
    if (!('snapshot' in event)) return;
    const machine: unknown = (event.actorRef as AnyActor).logic;
    if (!isStateMachine(machine)) return;
    if (!this.#reached.has(machine.root)) {
      this.#machines.set(machine.root, machine);
      // XState has no event for the initial states, which an `always` transition can leave at once.
      this.#addStates(machine.resolveState({ value: {}, context: {} }));
    }
    this.#addStates(event.snapshot);
    for (const transition of getMicrostepTransitions(event)) this.#reached.add(transition);
  }

  #addStates(snapshot: unknown): void {
    for (const state of getActiveStateNodes(snapshot)) this.#reached.add(state);
  }
}
