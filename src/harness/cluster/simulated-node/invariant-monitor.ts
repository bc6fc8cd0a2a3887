import type { NodeView, View } from '../../../node/api/view.ts';
import type { EndpointId } from '../../../node/wire/message.ts';
import type { Finding } from '../../checkers/finding.ts';
import { createNodeViolation } from '../network/protocol-warnings.ts';
import { validateView } from './validate-view.ts';
import { captureView, checkInvariant, checkTransitionInvariant } from './view-checks.ts';

/** A node whose machine snapshot the monitor can read. */
interface MonitoredNode {
  readonly id: EndpointId;
  readonly isRunning: boolean;
  readonly snapshot: unknown;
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
  readonly #rereadsSnapshots: boolean;
  readonly #lastObserved = new Map<
    EndpointId,
    { node: MonitoredNode; snapshot: unknown; view: NodeView }
  >();
  #stateViolation: MonitoredViolation | undefined;

  /**
   * @param rereadsSnapshots Whether to also read a snapshot that is the same object as before. That
   *   is slower, but finds an action that updates the context in place without `assign`.
   */
  constructor(view: View<never>, rereadsSnapshots = false) {
    this.#rereadsSnapshots = rereadsSnapshots;
    this.#view = validateView(view);
  }

  /**
   * The total number of entries in all nodes' replicated logs, which determines the cost of a
   * check.
   */
  get logLength(): number {
    return [...this.#lastObserved.values()].reduce(
      (count, { view }) => count + (view.log?.length ?? 0),
      0,
    );
  }

  /**
   * Checks the nodes' current snapshots. Returns the violation, or `undefined` if all invariants
   * hold.
   */
  check(nodes: Iterable<MonitoredNode>): MonitoredViolation | undefined {
    let changedNodeId: EndpointId | undefined;
    let transitionViolation: MonitoredViolation | undefined;
    for (const node of nodes) {
      const { id, isRunning, snapshot } = node;
      const observed = this.#lastObserved.get(id);
      // A restarted node is a new object and has no previous state.
      const before = observed?.node === node ? observed : undefined;
      if (!isRunning || !snapshot) {
        if (this.#lastObserved.delete(id)) changedNodeId = id;
      } else if (this.#rereadsSnapshots || before?.snapshot !== snapshot) {
        const view = captureView(this.#view, snapshot, before?.view);
        this.#lastObserved.set(id, { node, snapshot, view });
        if (view === before?.view) continue;
        changedNodeId = id;
        const name = before && checkTransitionInvariant(this.#view, id, before.view, view);
        if (name)
          transitionViolation ??= createInvariantViolation(id, name.slice(id.length + 1), name);
      }
    }
    if (changedNodeId !== undefined) {
      const problem = checkInvariant(
        this.#view,
        [...this.#lastObserved].map(([id, { view }]) => ({ ...view, id })),
      );
      this.#stateViolation =
        problem === undefined
          ? undefined
          : createInvariantViolation(changedNodeId, `violated an invariant: ${problem}`, problem);
    }
    return transitionViolation ?? this.#stateViolation;
  }
}
