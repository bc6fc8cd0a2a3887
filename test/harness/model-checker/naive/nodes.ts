import type { NodeProgram } from '../../../../src/node/api/define-node.ts';
import type { NodeView } from '../../../../src/node/api/view.ts';
import type { Message } from '../../../../src/node/wire/message.ts';
import { serializeState } from '../../../../src/harness/cluster/simulated-node/serialize-state.ts';
import {
  type NodeEvent,
  ModelNode,
} from '../../../../src/harness/model-checker/model/model-node.ts';

/** A node state and the events that first reached it. */
interface NodeState {
  node: number;
  events: NodeEvent[];
  isRunning: boolean;
  isSetupHeld: boolean;
  failure?: string | undefined;
  /** The timers that can fire next. */
  timers: number[];
  hasTimers: boolean;
  awaits: ModelNode['awaits'];
  view: NodeView;
}

/** Runs nodes by replaying all earlier events from the start for each new event. */
export class NaiveNodes {
  hasTimers = false;
  readonly #states = new Map<string, NodeState>();
  readonly #transitions = new Map<string, { next: string; sent: Message[] }>();
  readonly #create: (node: number) => ModelNode;
  readonly #program: NodeProgram;
  readonly #countsTime: boolean;

  constructor(program: NodeProgram, create: (node: number) => ModelNode, countsTime: boolean) {
    this.#program = program;
    this.#create = create;
    this.#countsTime = countsTime;
  }

  /** Returns the state key of a node that has never started. */
  getUnstartedKey(node: number): string {
    return this.#add(node, [], this.#create(node));
  }

  getState(key: string): NodeState {
    return this.#states.get(key)!;
  }

  getTransition(key: string, event: NodeEvent): { next: string; sent: Message[] } {
    const id = `${key} ${JSON.stringify(event)}`;
    const cached = this.#transitions.get(id);
    if (cached) return cached;
    const { node, events } = this.getState(key);
    const modelNode = this.#create(node);
    for (const earlier of events) modelNode.handle(earlier);
    const { sent } = modelNode.handle(event);
    const transition = { next: this.#add(node, [...events, event], modelNode), sent };
    this.#transitions.set(id, transition);
    return transition;
  }

  #add(node: number, events: NodeEvent[], modelNode: ModelNode): string {
    const time = this.#countsTime && [modelNode.now, modelNode.remainingTimes];
    const key = serializeState([modelNode.id, modelNode.memory, modelNode.failure, time]);
    const { timers, snapshot, failure, awaits } = modelNode;
    this.hasTimers ||= timers.length > 0;
    if (this.#states.has(key)) return key;
    const { view } = this.#program;
    this.#states.set(key, {
      node,
      events,
      isRunning: snapshot !== undefined,
      isSetupHeld: modelNode.isSetupHeld,
      failure,
      timers: timers.flatMap(({ after }, place) => (after.length === 0 ? place + 1 : [])),
      hasTimers: timers.length > 0,
      awaits,
      view: snapshot && view ? view.node(snapshot as never) : {},
    });
    return key;
  }
}
