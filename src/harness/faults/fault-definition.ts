import { type Static, type TObject, type TSchema, Type } from 'typebox';
import type { EndpointId } from '../../node/wire/message.ts';
import { createCountOption, createPositiveOption } from '../utils/option-schemas.ts';
import type { HarnessClock } from '../cluster/time/clock.ts';
import type { Random } from '../cluster/time/random.ts';
import type { ClockSkewTracker } from '../cluster/time/clock-skew-tracker.ts';
import type { Cluster } from '../cluster/cluster.ts';
import type { SimulatedDiskRegistry } from '../cluster/disks/simulated-disk.ts';
import type { Network, NetworkMessage } from '../cluster/network/network.ts';
import type { MaelstromServiceHost } from '../cluster/services/maelstrom-service-host.ts';
import type { PropagationTracker } from '../cluster/propagation-tracker.ts';

type Schemas = Record<string, TSchema>;

/** The components of a running test that a fault can act on. */
export interface FaultTarget {
  cluster: Cluster;
  network: Network;
  services: MaelstromServiceHost;
  clock: HarnessClock;
  /** The random number generator for network faults. */
  random: Random;
  /**
   * Disks and clock skew are available only in simulation, because a test must not fill the host's
   * disk or change its clock.
   */
  disks?: SimulatedDiskRegistry | undefined;
  wallClocks?: ClockSkewTracker | undefined;
  /** Nodes that have acknowledged a write and could lose it if killed. */
  atRisk: ReadonlySet<EndpointId>;
  /** If set, a node is killed only after all of its values have reached another node. */
  propagation?: PropagationTracker | undefined;
  /**
   * Adds to the number of messages, nodes, or syncs that the fault affected. `count` defaults to 1.
   */
  countEffect(count?: number): void;
  /**
   * Counts a message that the fault dropped, and reports it to the journals. See `Journal.lost` for
   * `nth`.
   */
  recordDrop(message: NetworkMessage, nth?: number): void;
  /** Reports to the journals that the fault is about to kill a node. */
  recordKill(node: EndpointId): void;
}

/** Defines one kind of fault: its parameters, its options, and how the nemesis injects it. */
export interface FaultDefinition<
  K extends string = string,
  P extends Schemas = Schemas,
  O extends Schemas = Schemas,
> {
  kind: K;
  /** A one-line description for `--help`. */
  description: string;
  /** The schemas of the fault's parameters, other than `kind`, `from`, and `to`. */
  parts: P;
  /** The schemas of the test options that control the fault's severity. */
  options: O;
  /** Prerequisites for this fault: simulated time, nodes with disks, or both. */
  needs?: readonly ('simulation' | 'disk')[];
  /** The unit in which the fault's effects are counted. */
  unit: 'message' | 'node' | 'sync';
  /**
   * The phrase that follows the count and unit in summaries, such as `dropped` in "3 messages
   * dropped".
   */
  effect: string;
  /** Generates random parameters for one fault. */
  generate(
    nodes: readonly EndpointId[],
    random: Random,
    options: Static<TObject<O>>,
  ): Static<TObject<P>>;
  /** Injects the fault. Returns a function that heals it. */
  inject(fault: Static<TObject<P>>, target: FaultTarget): () => void;
  /** Formats the fault's parameters for display. By default, they are listed by name. */
  describe?(fault: Static<TObject<P>>): string;
}

/** Returns a fault definition unchanged, with its type parameters inferred. */
export function defineFault<K extends string, P extends Schemas, O extends Schemas>(
  definition: FaultDefinition<K, P, O>,
): FaultDefinition<K, P, O> {
  return definition;
}

// Schemas and helpers that several kinds of faults share.

export const probabilitySchema = Type.Number({ exclusiveMinimum: 0, maximum: 1 });
export const faultDelaySchema = Type.Number({ exclusiveMinimum: 0 });
export const faultNodesSchema = Type.Array(Type.String(), { minItems: 1 });

/** Creates the schema of an option that sets the probability that a fault affects each message. */
export const createProbabilityOption = (description: string) =>
  Type.Number({ title: 'p', exclusiveMinimum: 0, maximum: 1, default: 0.2, description });

/** Creates the schema of an option that sets a duration in milliseconds. */
export const createDurationOption = (description: string, defaultMs = 500) =>
  createPositiveOption('ms', defaultMs, description);

/** Creates the schema of an option that sets how many nodes a fault affects at a time. */
export const createNodeCountOption = (description: string) => createCountOption(1, description);

/** Picks `count` random nodes and returns their IDs in lexicographic order. */
export function pickFaultNodes(
  nodeIds: readonly EndpointId[],
  count: number,
  random: Random,
): EndpointId[] {
  return random.shuffle(nodeIds).slice(0, count).toSorted();
}

/** Builds a fault's `inject` function from a function that injects the fault into a single node. */
export function injectPerNode<F extends { nodes: readonly EndpointId[] }>(
  inject: (node: EndpointId, target: FaultTarget, fault: F) => () => void,
): (fault: F, target: FaultTarget) => () => void {
  return (fault, target) => {
    const healFunctions = fault.nodes.map((node) => inject(node, target, fault));
    return () => {
      for (const heal of healFunctions) heal();
    };
  };
}
