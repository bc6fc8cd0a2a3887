import { type ScenarioStep, formatStep } from '../../stepper/step.ts';
import type { NodeStep } from '../../stepper/base-stepper.ts';
import { Stepper, type ScenarioTarget, type StepperMessage } from '../../stepper/stepper.ts';
import type { StepperNode } from '../../stepper/stepper-node.ts';
import { formatOperationText } from '../../stepper/operation-text.ts';
import {
  findInvariantViolations,
  getScenarioEnding,
  summarizeFinding,
} from '../../player/ending.ts';
import { formatMessageStep, findMatchingMessage } from '../../player/next-step.ts';
import { getOrAdd } from '../../utils/get-or-add.ts';
import type { EndpointId, Message } from '../../../node/wire/message.ts';
import { UsageError } from '../../../node/wire/usage-error.ts';
import type { TransitionFunction } from '../model/transition-function.ts';
import type { TraceStep } from '../model/node-transition.ts';
import type { ClientHistories } from '../properties/client-histories.ts';
import { getMaxIdleMs } from '../model/model-node.ts';
import { getRequest, isRenumbered, isStale } from '../model/request-ids.ts';

/** A path through the state space, with the tables needed to decode it. */
interface Trace {
  /** The initial cluster state, which starts with the node state IDs. */
  start: Int32Array;
  steps: readonly TraceStep[];
  /**
   * The messages in flight at the end of the trace. Set only for `latest` links, where all other
   * messages must be dropped.
   */
  waiting: readonly number[] | undefined;
  behavior: TransitionFunction;
  histories: ClientHistories;
}

/**
 * Converts a trace to scenario steps by replaying it on live nodes.
 *
 * @param initialSteps The steps that lead to the initial state of the search.
 * @returns the steps, or `undefined` if the trace delivers a message that the live nodes didn't
 *   send
 */
export function convertTraceToSteps(
  { start, steps, waiting, behavior, histories }: Trace,
  subject: ScenarioTarget,
  initialSteps: readonly string[],
): readonly string[] | undefined {
  const play = new Stepper(subject, initialSteps);
  const matcher = new MessageMatcher(play);
  const states = [...start];
  for (const { kind, event } of steps) {
    const nodeEvent = behavior.getEvent(event);
    const index = behavior.getTargetNode(event);
    const node = play.nodes[index]!;
    if ('verb' in nodeEvent) {
      matcher.choose(formatStep(toNodeStep(node, nodeEvent)));
    } else if (nodeEvent.src.startsWith('n')) {
      const message = matcher.find(nodeEvent);
      if (!message) return undefined;
      if (kind === 'duplicate') play.choose(formatMessageStep('double', play, message));
      matcher.choose(formatMessageStep(kind === 'drop' ? 'drop' : 'deliver', play, message));
    } else if (nodeEvent.body.msg_id === 1) {
      // Only the first request of an operation is a step. The stepper's client sends the rest
      // automatically.
      const operation = histories.operations[Number(nodeEvent.src.slice(1)) - 1]!;
      matcher.choose(`ask ${node.id} ${formatOperationText(subject.workload, operation)}`);
    }
    if (kind === 'drop') continue;
    const { next, sent } = behavior.getTransition(event, states[index]!);
    states[index] = next;
    for (const message of behavior.sent.getTuple(sent)) matcher.add(behavior.getMessage(message));
  }
  if (waiting) {
    const inFlight = new Set(waiting.map((message) => matcher.find(behavior.getMessage(message))));
    for (const message of play.waiting) {
      if (!inFlight.has(message)) play.choose(formatMessageStep('drop', play, message));
    }
  }
  return play.choices;
}

/** Finds the live message for a message of the search, whose request ID may be renumbered. */
class MessageMatcher {
  readonly #play: Stepper;
  /** The live requests that no request of the search has been paired with yet. */
  readonly #unpaired: Message[] = [];
  /** The real ID behind each renumbered ID that isn't stale, by requester. */
  readonly #realIds = new Map<EndpointId, Map<number, number>>();

  constructor(play: Stepper) {
    this.#play = play;
  }

  /** Applies a step and records the requests that the live nodes send. */
  choose(step: string): void {
    for (const effect of this.#play.choose(step)) {
      if (effect.type === 'sent' && getRequest(effect.message)?.isReply === false)
        this.#unpaired.push(effect.message);
    }
  }

  /** Pairs a message that a node sent during the search with the live node's next request. */
  add(message: Message): void {
    const request = getRequest(message);
    if (request?.isReply !== false) return;
    const index = this.#unpaired.findIndex(
      ({ src, dest }) => src === message.src && dest === message.dest,
    );
    if (index === -1) return;
    const realId = this.#unpaired.splice(index, 1)[0]!.body.msg_id!;
    if (isRenumbered(request.id) && !isStale(request.id))
      getOrAdd(this.#realIds, message.src, () => new Map()).set(request.id, realId);
  }

  find(message: Message): StepperMessage | undefined {
    const request = getRequest(message);
    if (!request) return findMatchingMessage(message, this.#play);
    const realIds = this.#realIds.get(request.requester) ?? new Map<number, number>();
    const hasId = (id = NaN) =>
      isRenumbered(request.id) && isStale(request.id)
        ? ![...realIds.values()].includes(id)
        : id === (realIds.get(request.id) ?? request.id);
    const waiting = this.#play.waiting.filter((other) => hasId(getRequest(other)?.id));
    return findMatchingMessage(message, { waiting }) ?? findMatchingMessage(message, this.#play);
  }
}

/**
 * Replays a scenario and describes its first violation, including one that only appears after
 * faults stop. Returns `undefined` if there is none.
 */
export function findScenarioViolation(
  subject: ScenarioTarget,
  choices: readonly string[],
): string | undefined {
  try {
    const finding =
      findInvariantViolations(subject, choices)[0] ??
      getScenarioEnding(subject, choices).findings[0];
    return finding && summarizeFinding(finding);
  } catch (error) {
    // The nodes exchange messages in an infinite loop.
    if (error instanceof UsageError) return error.message;
    throw error;
  }
}

/** Converts a model checker event for one node to a scenario step. */
function toNodeStep({ id, timers, nextTimerMs }: StepperNode, event: NodeStep): ScenarioStep {
  if (event.verb === 'pass') return { verb: 'pass', node: id, ms: getMaxIdleMs(nextTimerMs) };
  if (event.verb !== 'fire') return { ...event, node: id };
  // A `fire` step without a position fires every timer that is due by then.
  const dueAt = timers[(event.place ?? 0) - 1]?.dueAt ?? 0;
  const isAlone = timers.filter((timer) => timer.dueAt <= dueAt).length === 1;
  return { verb: 'fire', node: id, place: isAlone ? undefined : event.place };
}
