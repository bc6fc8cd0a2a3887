import type { EndpointId } from '../../node/wire/message.ts';
import { UsageError } from '../../node/wire/usage-error.ts';
import { type ScenarioStep, type LinkSelector, formatStep } from './step.ts';
import type { Turns } from './turns.ts';

/**
 * A step that affects one node, without the node ID. In the model checker, a `pass` without `ms`
 * stops just before the next timer is due, and one with `isPause` fires no timers.
 */
export type NodeStep =
  | { verb: 'restart'; isEmpty?: boolean; isInitOnly?: boolean }
  | { verb: 'setup' }
  | { verb: 'kill'; isForever?: boolean; isUnsynced?: boolean }
  | { verb: 'fire'; place?: number | undefined }
  | { verb: 'pass'; ms?: number; isPause?: boolean };

/** Receives each of a step's `moreNodes` for which the step isn't possible. */
export type OnSkip = (id: EndpointId, reason: string) => void;

type StepWithNode = Extract<ScenarioStep, { node?: EndpointId | undefined }>;

/** Maximum number of deliveries in one `deliver` step, because nodes can reply forever. */
export const MAX_DELIVERIES = 10_000;

/** Minimum time that one fault-free round advances the clocks. */
const ROUND_MS = 50;

/** Time that a `restart` step advances the node's clock, so that each start has its own timestamp. */
export const RESTART_MS = 10;

export const MISPLACED_START_MESSAGE =
  'A scenario must have exactly one "start" step, on its first line. Example: start 5';

/** A step refers to a message that isn't in flight, or to a timer that isn't set. */
export class MissingTargetError extends UsageError {}

/** Nodes keep replying to each other. */
export class MessageLoopError extends UsageError {
  constructor() {
    super(
      `Possible infinite loop: nodes are still sending messages after ${MAX_DELIVERIES} deliveries`,
    );
  }
}

/** The nodes that steps act on: live nodes, or interned states. `M` represents a message. */
export interface SteppedCluster<M> {
  readonly nodeIds: readonly EndpointId[];
  /** The time until the next timer of any node is due, or `Infinity` if there is none. */
  readonly nextTimerMs: number;
  /** Whether a node stopped on its own, for example by throwing. */
  readonly hasFailed: boolean;
  /** Whether a node may still be working, although no message or timer is pending. */
  readonly hasHiddenState?: boolean;
  isRunning(id: EndpointId): boolean;
  /** Returns whether a node was killed permanently. */
  isGone(id: EndpointId): boolean;
  /** Returns whether a node's setup request is held back until a `setup` step. */
  isSetupHeld(id: EndpointId): boolean;
  /** Describes why a node stopped on its own, if it did. */
  describeStop?(id: EndpointId): string | undefined;
  getEndpoints(message: M): { src: EndpointId; dest: EndpointId };
  ask(id: EndpointId, question: string): void;
  applyNodeStep(id: EndpointId, step: NodeStep): void;
  arrive(message: M): void;
  lose?(message: M): void;
  duplicate(message: M): void;
  /** Advances all clocks, and fires the timers that become due. */
  passTime(ms: number): Turns;
  /** Delivers messages until none are in flight. */
  deliverWaiting(): Turns;
}

/** Validates scenario steps and applies them to a cluster. Owns the messages and the cut links. */
export class StepRunner<M> {
  readonly #cluster: SteppedCluster<M>;
  readonly #cut = new Set<string>();
  #waiting: M[];

  constructor(cluster: SteppedCluster<M>, waiting: M[] = []) {
    this.#cluster = cluster;
    this.#waiting = waiting;
  }

  /** The in-flight messages, in send order. */
  get waiting(): readonly M[] {
    return this.#waiting;
  }

  /** The partitioned links, as keys from `getLinkKey`. */
  get cut(): ReadonlySet<string> {
    return this.#cut;
  }

  send(message: M): void {
    this.#waiting.push(message);
  }

  /** Replaces the in-flight messages. `update` may modify and return its argument. */
  updateWaiting(update: (waiting: M[]) => M[]): void {
    this.#waiting = update(this.#waiting);
  }

  /** The length of the next fault-free round, which lasts at least until a timer is due. */
  get roundMs(): number {
    const { nextTimerMs } = this.#cluster;
    return Math.max(ROUND_MS, Number.isFinite(nextTimerMs) ? Math.ceil(nextTimerMs) : 0);
  }

  /**
   * Runs the cluster without faults while a client waits for a final operation. Stops at the
   * client's timeout, or when a node fails.
   */
  *awaitReply(isWaiting: () => boolean, timeoutMs: number): Turns {
    const cluster = this.#cluster;
    const canContinue = () => isWaiting() && !cluster.hasFailed;
    for (let remainingMs = timeoutMs; canContinue();) {
      if (this.#waiting.length > 0) yield* cluster.deliverWaiting();
      const isIdle = this.#waiting.length === 0 && cluster.nextTimerMs === Infinity;
      if (!canContinue() || remainingMs <= 0 || (isIdle && !cluster.hasHiddenState)) return;
      const ms = Math.min(this.roundMs, remainingMs);
      remainingMs -= ms;
      yield* cluster.passTime(ms);
    }
  }

  /** Generates the steps that end all faults. Apply each step before requesting the next. */
  *generateRecoverySteps(): Generator<ScenarioStep> {
    if (this.#cut.size > 0) yield { verb: 'heal' };
    for (const node of this.stoppedNodes) yield { verb: 'restart', node };
    for (const node of this.#cluster.nodeIds)
      if (this.#cluster.isSetupHeld(node)) yield { verb: 'setup', node };
  }

  /**
   * Applies a parsed step. A plain `deliver` covers only the messages that are already in flight.
   *
   * @throws UsageError if the step isn't possible in the current state
   */
  applyStep(parsed: ScenarioStep, onSkip?: OnSkip): void {
    const { moreNodes = [], unusedWords: _, ...step } = parsed;
    this.#applySingleStep(step);
    const part = step.verb === 'cut' || step.verb === 'heal' ? 'other' : 'node';
    for (const id of moreNodes) {
      try {
        this.#applySingleStep({ ...step, [part]: id });
      } catch (error) {
        if (!(error instanceof UsageError)) throw error;
        onSkip?.(id, error.message);
      }
    }
  }

  #applySingleStep(step: ScenarioStep): void {
    const cluster = this.#cluster;
    switch (step.verb) {
      case 'start':
        throw new UsageError(MISPLACED_START_MESSAGE);
      case 'ask':
        return cluster.ask(this.#requireRunningNode(step), step.question);
      case 'deliver':
        for (const message of this.#remove(step.link)) cluster.arrive(message);
        return undefined;
      case 'drop':
        for (const message of this.#remove(step.link)) cluster.lose?.(message);
        return undefined;
      case 'double':
        for (const index of this.#findIndices(step.link)) cluster.duplicate(this.#waiting[index]!);
        return undefined;
      case 'pass': {
        const { node, ...event } = step;
        if (!(event.ms > 0))
          throw new UsageError(
            'The "pass" step needs a positive number of milliseconds. Example: pass n0 100',
          );
        const runningNodes = cluster.nodeIds.filter((id) => cluster.isRunning(id));
        for (const id of node === undefined ? runningNodes : [this.#requireKnownNode(step)])
          cluster.applyNodeStep(id, event);
        return undefined;
      }
      case 'cut':
        for (const link of this.#getAffectedLinks(step)) this.#cut.add(link);
        return undefined;
      case 'heal':
        if (step.node === undefined) this.#cut.clear();
        else for (const link of this.#getAffectedLinks(step)) this.#cut.delete(link);
        return undefined;
      case 'setup':
        if (!cluster.isSetupHeld(this.#requireRunningNode(step))) {
          throw new MissingTargetError(
            `No setup request is held back for ${step.node}. It must follow: restart ${step.node} init-only`,
          );
        }
        return cluster.applyNodeStep(step.node, { verb: 'setup' });
      case 'fire':
      case 'kill': {
        const { node: _, ...event } = step;
        return cluster.applyNodeStep(this.#requireRunningNode(step), event);
      }
      case 'restart': {
        const { node, ...event } = step;
        if (cluster.isRunning(this.#requireKnownNode(step))) {
          throw new UsageError(
            `Cannot restart ${node} because it is running. Kill it first: kill ${node}`,
          );
        }
        if (cluster.isGone(node))
          throw new UsageError(`Cannot restart ${node} because it was killed permanently`);
        return cluster.applyNodeStep(node, event);
      }
    }
  }

  get stoppedNodes(): readonly EndpointId[] {
    const cluster = this.#cluster;
    return cluster.nodeIds.filter((id) => !cluster.isRunning(id) && !cluster.isGone(id));
  }

  isCut({ src, dest }: { src: EndpointId; dest: EndpointId }): boolean {
    return this.#cut.has(getLinkKey(src, dest));
  }

  /** Delivers up to `limit` messages, including those sent in response. */
  deliver(limit: number): void {
    for (let count = 0; count < limit && this.#waiting.length > 0; count++)
      this.#cluster.arrive(this.#waiting.shift()!);
  }

  #remove(link?: LinkSelector): M[] {
    const taken = new Set(this.#findIndices(link));
    const messages = this.#waiting;
    this.#waiting = messages.filter((_, place) => !taken.has(place));
    return messages.filter((_, place) => taken.has(place));
  }

  /** Returns the indices in `waiting` of the selected messages. The default is all messages. */
  #findIndices(link?: LinkSelector): number[] {
    const indices = [...this.#waiting.keys()];
    if (!link) return indices;
    const { src, dest, place } = link;
    const onLink = indices.filter((index) => {
      const ends = this.#cluster.getEndpoints(this.#waiting[index] as M);
      return isNamedBy(ends.src, src) && isNamedBy(ends.dest, dest);
    });
    const selected = place === undefined ? onLink : onLink.slice(place - 1, place);
    if (selected.length > 0) return selected;
    throw new MissingTargetError(
      `No ${place ? `message number ${place}` : 'message'} is in flight from ${src} to ${dest}`,
    );
  }

  #getAffectedLinks(step: ScenarioStep & { verb: 'cut' | 'heal' }): string[] {
    const id = this.#requireKnownNode(step);
    if (step.other === id)
      throw new UsageError(
        `A link needs two different nodes. For all links of ${id}, use: ${step.verb} ${id}`,
      );
    const others = step.other
      ? [this.#requireKnownNode(step, 'other')]
      : this.#cluster.nodeIds.filter((nodeId) => nodeId !== id);
    return others.map((nodeId) => getLinkKey(id, nodeId));
  }

  #requireRunningNode(step: StepWithNode): EndpointId {
    const id = this.#requireKnownNode(step);
    if (this.#cluster.isRunning(id)) return id;
    const stop = this.#cluster.describeStop?.(id);
    throw new UsageError(
      `Node ${id} is not running${stop ? ` (${stop})` : ''}. Restart it first: restart ${id}`,
    );
  }

  #requireKnownNode(step: StepWithNode, part: 'node' | 'other' = 'node'): EndpointId {
    const { [part]: id }: { node?: EndpointId | undefined; other?: EndpointId | undefined } = step;
    const { nodeIds } = this.#cluster;
    if (id !== undefined && nodeIds.includes(id)) return id;
    const exampleNode = nodeIds.find((nodeId) => part === 'node' || nodeId !== step.node);
    const example = formatStep({ ...step, [part]: exampleNode });
    throw new UsageError(
      id
        ? `Unknown node "${id}". Example: ${example}`
        : `This step needs a node ID. Example: ${example}`,
    );
  }
}

const isNamedBy = (id: EndpointId, word: string) => id === word || id === word.toLowerCase();

/** Returns the key of the undirected link between two nodes, in either order. */
export function getLinkKey(first: EndpointId, second: EndpointId): string {
  return first < second ? `${first} ${second}` : `${second} ${first}`;
}
