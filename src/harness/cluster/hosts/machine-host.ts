import type { NodeProgram } from '../../../node/api/define-node.ts';
import type { EndpointId } from '../../../node/wire/message.ts';
import type { Inspection } from '../../../node/inspector/inspection.ts';
import type { SimulatedDiskRegistry } from '../disks/simulated-disk.ts';
import { NANOSECONDS_PER_MS } from '../time/clock.ts';
import type { SimulatedClock } from '../time/simulated-clock.ts';
import type { ClockSkewTracker } from '../time/clock-skew-tracker.ts';
import type { Random } from '../time/random.ts';
import { SimulatedNode } from '../simulated-node/simulated-node.ts';
import { hasInvariants } from '../simulated-node/validate-view.ts';
import { InvariantMonitor, createNodeStoppedFinding } from '../simulated-node/invariant-monitor.ts';
import { RealIoDetector } from './real-io-detector.ts';
import type { Host, HostedNode, NodeCallbacks } from './host.ts';

interface MachineHostOptions {
  program: NodeProgram;
  /**
   * Whether each node loads its own instance of the module, so that nodes don't share module-level
   * variables.
   */
  areModulesIsolated?: boolean;
  clock: SimulatedClock;
  /** Generates a seed each time a node starts. */
  random: Random;
  /** The nodes' disks. Omit to run without persistence. */
  disks?: SimulatedDiskRegistry | undefined;
  /** The clock skew of each node. Omit to run without skew. */
  wallClocks?: ClockSkewTracker | undefined;
  /** Receives the nodes' log messages. */
  onLog?: (node: EndpointId, text: string) => void;
  /** Creates an inspector for a node. */
  inspect?: ((node: EndpointId, nodes: EndpointId[]) => Inspection) | undefined;
}

/**
 * Throttles invariant checks: one check is skipped for every this many entries in the nodes'
 * replicated logs.
 */
const LOG_ENTRIES_PER_SKIPPED_CHECK = 8;

/**
 * Runs each node as an XState actor in this process, in simulated time. The machine is the same one
 * that the node's executable runs.
 */
export class MachineHost implements Host {
  readonly #options: MachineHostOptions;
  readonly #invariantMonitor: InvariantMonitor | undefined;
  readonly #nodes = new Map<EndpointId, SimulatedNode>();
  readonly #callbacks = new Map<EndpointId, NodeCallbacks>();
  /**
   * The number of upcoming invariant checks to skip. A check takes time proportional to the log
   * length, so checking every step would make long tests quadratic.
   */
  #checksToSkip = 0;

  constructor(options: MachineHostOptions) {
    this.#options = options;
    const { view } = options.program;
    this.#invariantMonitor = view && hasInvariants(view) ? new InvariantMonitor(view) : undefined;
  }

  /** Checks the invariants in the module's `view`, and fails the test if one is violated. */
  checkInvariants(): void {
    if (!this.#invariantMonitor || this.#checksToSkip-- > 0) return;
    const violation = this.#invariantMonitor.check(this.#nodes.values());
    this.#checksToSkip = Math.floor(
      this.#invariantMonitor.logLength / LOG_ENTRIES_PER_SKIPPED_CHECK,
    );
    if (violation) this.#callbacks.get(violation.node)?.onFailure(violation.finding);
  }

  launch(id: EndpointId, callbacks: NodeCallbacks): HostedNode {
    const { program, areModulesIsolated, clock, random, disks, wallClocks, onLog, inspect } =
      this.#options;
    const disk = disks?.getDisk(id);
    const realIoDetector = new RealIoDetector(id, callbacks.onFailure);
    const node = new SimulatedNode({
      id,
      program,
      isApart: areModulesIsolated,
      clock,
      disk,
      getSkewMs: wallClocks && (() => wallClocks.readSkew(id, clock.now() / NANOSECONDS_PER_MS)),
      generateSeed: () => random.index(2 ** 32) | 0,
      soon: (callback) => clock.setTimeout(callback, 0),
      send: callbacks.onMessage,
      log: (text) => onLog?.(id, text),
      inspect: inspect && ((nodes) => inspect(id, nodes)),
      onActor: realIoDetector.trackActor,
      onOutsideWork: realIoDetector.reportAsyncResource,
      onEnd: (failure) => {
        if (disk?.hasFailedWrite)
          callbacks.onStopped?.((restart) => disk.whenSpaceAvailable(restart));
        else callbacks.onFailure(createNodeStoppedFinding(id, failure));
      },
    });
    this.#nodes.set(id, node);
    this.#callbacks.set(id, callbacks);
    node.start();
    return node;
  }
}
