import type { NodeView, View } from '../../../node/api/view.ts';
import type { EndpointId } from '../../../node/wire/message.ts';
import type { Finding } from '../../checkers/finding.ts';
import { createNodeViolation } from '../network/protocol-warnings.ts';
import { validateView } from './validate-view.ts';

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
  readonly #lastObserved = new Map<
    EndpointId,
    { node: MonitoredNode; snapshot: unknown; view: NodeView }
  >();
  #stateViolation: MonitoredViolation | undefined;

  constructor(view: View<never>) {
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
      } else if (before?.snapshot !== snapshot) {
        const view = this.#view.node(snapshot as never);
        const isSame = before !== undefined && areViewsEqual(before.view, view);
        this.#lastObserved.set(id, { node, snapshot, view: isSame ? before.view : view });
        if (isSame) continue;
        changedNodeId = id;
        const description = before && this.#view.transitionInvariant?.(before.view, view);
        if (description)
          transitionViolation ??= createInvariantViolation(id, description, `${id} ${description}`);
      }
    }
    if (changedNodeId !== undefined) {
      const problem = this.#view.invariant?.(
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

function areViewsEqual(a: NodeView, b: NodeView): boolean {
  const names = Object.keys(b) as (keyof NodeView)[];
  return names.length === Object.keys(a).length && names.every((name) => a[name] === b[name]);
}
