import type { NodeView, View } from '../../../node/api/view.ts';
import type { EndpointId } from '../../../node/wire/message.ts';
import type { Finding } from '../../checkers/finding.ts';
import { createNodeViolation } from '../network/protocol-warnings.ts';
import { validateView } from './validate-view.ts';
import {
  captureView,
  checkInvariant,
  checkTransitionInvariant,
  type ViewedNode,
} from './view-checks.ts';

/** A node whose machine snapshot the monitor can read. */
interface MonitoredNode extends ViewedNode {
  readonly id: EndpointId;
  readonly isRunning: boolean;
  /** How often the node or its view has read the clock. */
  readonly clockReads?: number;
}

/** The most recent view of a running node. */
interface Observation {
  node: MonitoredNode;
  view: NodeView;
  /** Whether the view read the clock, so that it can change without a step of the node. */
  readsClock: boolean;
}

/** An invariant violation and the node whose step caused it. */
interface MonitoredViolation {
  node: EndpointId;
  finding: Finding;
}

const INVARIANT_HINT =
  "This invariant is defined in the module's view export. Use maelstate play to step through the run.";

function createInvariantViolation(
  node: EndpointId,
  description: string,
  name: string,
): MonitoredViolation {
  return {
    node,
    finding: { ...createNodeViolation('broken rule', node, description, INVARIANT_HINT), name },
  };
}

/**
 * Creates the finding for a node that stopped on its own, because it either failed or reached a
 * final state.
 */
export function createNodeStoppedFinding(node: EndpointId, failure?: string): Finding {
  const [reason, ...details] = (failure ?? 'its machine reached a final state').split('\n');
  const hint =
    "A node's root machine must keep running. Move work that finishes into a child actor and `invoke` it.";
  const finding =
    failure === undefined
      ? createNodeViolation('broken rule', node, `exited unexpectedly: ${reason}`, hint)
      : createNodeViolation('broken rule', node, `stopped: ${reason}`, ...details);
  return { ...finding, name: `${node} stops: ${reason}` };
}

/**
 * Checks the state invariant and the transition invariant from a module's `view` against the nodes
 * of a cluster.
 */
export class InvariantMonitor {
  readonly #view: View<never>;
  readonly #observations = new Map<EndpointId, Observation>();
  /** The nodes whose machine has started at least once. */
  readonly #startedNodeIds = new Set<EndpointId>();
  #stateViolation: MonitoredViolation | undefined;

  constructor(view: View<never>) {
    this.#view = validateView(view);
  }

  /**
   * Checks the cluster after a step. Returns the violation, or `undefined` if all invariants hold.
   * The state invariant applies once every node has started.
   *
   * @param nodes All nodes of the cluster, in the order in which the invariant receives them.
   * @param activeNodes The nodes that may have run since the last check. An unchanged snapshot
   *   proves nothing, because actions can update it in place, and child actors have their own.
   */
  check(
    nodes: readonly MonitoredNode[],
    activeNodes: readonly MonitoredNode[] = nodes,
  ): MonitoredViolation | undefined {
    let changedNodeId: EndpointId | undefined;
    let transitionViolation: MonitoredViolation | undefined;
    for (const node of nodes) {
      const { id } = node;
      const observed = this.#observations.get(id);
      // A restarted node is a new object and has no previous state.
      const before = observed?.node === node ? observed : undefined;
      if (before && node.isRunning && !before.readsClock && !activeNodes.includes(node)) continue;
      const view = this.#observe(node, before?.view);
      if (view === observed?.view) continue;
      changedNodeId = id;
      const name = before && view && checkTransitionInvariant(this.#view, id, before.view, view);
      if (name)
        transitionViolation ??= createInvariantViolation(id, name.slice(id.length + 1), name);
    }
    if (changedNodeId !== undefined && this.#startedNodeIds.size === nodes.length)
      this.#stateViolation = this.#checkState(nodes, changedNodeId);
    return transitionViolation ?? this.#stateViolation;
  }

  /** Records and returns a node's view, or `undefined` if its machine isn't running. */
  #observe(node: MonitoredNode, previous: NodeView | undefined): NodeView | undefined {
    const { id, isRunning, snapshot, clockReads } = node;
    if (snapshot) this.#startedNodeIds.add(id);
    if (!isRunning || !snapshot) {
      this.#observations.delete(id);
      return undefined;
    }
    const view = node.observe!(() => captureView(this.#view, snapshot, previous));
    this.#observations.set(id, { node, view, readsClock: node.clockReads !== clockReads });
    return view;
  }

  #checkState(nodes: readonly MonitoredNode[], cause: EndpointId): MonitoredViolation | undefined {
    const running = nodes.flatMap(({ id }) => {
      const observation = this.#observations.get(id);
      return observation ? { ...observation.view, id } : [];
    });
    const problem = checkInvariant(this.#view, running);
    return problem === undefined
      ? undefined
      : createInvariantViolation(cause, `violated an invariant: ${problem}`, problem);
  }
}
