import type { AnyActor, AnyEventObject, AnyMachineSnapshot } from 'xstate';
import { isRequest, type MessageEvent, type NodeInput } from '../../../node/api/events.ts';
import { formatStateSuffix } from '../../../node/runtime/host/describe-failure.ts';
import { matchesAnyDescriptor } from '../../../node/statechart/events.ts';
import type { EndpointId } from '../../../node/wire/message.ts';
import { quote } from '../../../node/wire/quote.ts';
import {
  getActiveStateNodes,
  getParentActor,
  isStateMachine,
} from '../../../node/xstate/internals.ts';
import {
  watchActorEvents,
  watchIgnoredEvents,
  watchTimers,
} from '../../../node/xstate/system-internals.ts';
import { hasMissingValues } from '../../checkers/checker.ts';
import { type Nanoseconds, NANOSECONDS_PER_SECOND } from '../../cluster/time/clock.ts';
import { formatCountedNoun } from '../../utils/format.ts';
import { getOrAdd } from '../../utils/get-or-add.ts';
import { groupBy } from '../../utils/group-by.ts';
import type { TestOutcome } from '../test-run.ts';
import { MachineActivity } from './machine-activity.ts';
import { formatChildSuffix, formatNodes, toRow } from './machine-rows.ts';

/** The messages, or the events from other actors, of one type that machines ignored in one state. */
interface IgnoredMessages {
  type: string;
  noun: 'message' | 'event';
  /** Names the state, and the machine unless it is the root. */
  place: string;
  /** Whether the state has a transition for the type, so that its guard was false. */
  isGuarded: boolean;
  count: number;
  nodes: Set<EndpointId>;
}

/** A timer whose event took no transition, because every guard was false. */
interface StoppedTimer {
  node: EndpointId;
  name: string;
  firedAt: Nanoseconds;
}

/**
 * Records the messages, events, and timers that took no transition in the machines of a simulation. XState
 * discards such events silently. Correct nodes rely on that too, so only a failed test lists them.
 */
export class IgnoredEvents {
  readonly #now: () => Nanoseconds;
  readonly #messages = new Map<string, IgnoredMessages>();
  /** For each node, the timers that were still stopped when its last start ended. */
  readonly #stoppedTimers = new Map<EndpointId, StoppedTimer[]>();
  readonly #activity = new MachineActivity();
  readonly #watchers = new WeakMap<object, (actor: AnyActor) => void>();
  readonly #isBuiltIn: boolean;

  /** @param isBuiltIn Whether the machine is maelstate's own, whose events would tell a user nothing. */
  constructor(now: () => Nanoseconds, isBuiltIn = false) {
    this.#now = now;
    this.#isBuiltIn = isBuiltIn;
  }

  /** Call this with each new actor. A node creates its root actor first. */
  watch(actor: AnyActor): void {
    if (!isStateMachine(actor.logic)) return;
    if (!getParentActor(actor)) this.#watchers.set(actor.system, this.#watchNode(actor));
    this.#watchers.get(actor.system)?.(actor);
  }

  /**
   * Adds the rows `ignored` and `timers` to the summary of a test that completed without passing,
   * and what the machines did if a value is missing.
   */
  addRows<T extends TestOutcome>(outcome: T): T {
    const { end, results, loadBeganAt } = outcome;
    const hasPassed = results['valid?'] === true && results['strictly-valid?'] === true;
    if (end !== 'completed' || hasPassed) return outcome;
    const timers = [...this.#stoppedTimers.values()].flat();
    const summary = [
      ...(results.summary ?? []),
      ...toRow('ignored', describeMessages([...this.#messages.values()])),
      ...toRow('timers', describeTimers(timers, loadBeganAt)),
      ...(hasMissingValues(results) ? this.#activity.toRows() : []),
    ];
    return { ...outcome, results: { ...results, summary } };
  }

  #watchNode(root: AnyActor): (actor: AnyActor) => void {
    const { nodeId: node } = root.options.input as NodeInput;
    const delayedTypes = new Set<string>();
    const stopped = new Map<AnyActor, Map<string, StoppedTimer>>();
    // Exiting a state cancels its `after` timers, even those that have fired.
    watchTimers(root, {
      onSchedule: (actor, type) => {
        delayedTypes.add(type);
        stopped.get(actor)?.delete(type);
      },
      onCancel: (actor, id) => stopped.get(actor)?.delete(id),
    });
    const sentTypes = new Set<string>();
    if (!this.#isBuiltIn) watchActorEvents(root, ({ type }) => sentTypes.add(type));
    return watchIgnoredEvents(root, {
      onIgnored: (actor, event) => {
        if (isMessage(event)) {
          // The host answers such a request with an error that names the state.
          if (actor !== root || !isRequest(event)) this.#addMessage(node, actor, event.type);
        } else if (delayedTypes.has(event.type)) {
          const name = nameGuardedTimer(actor, event.type);
          const timers = getOrAdd(stopped, actor, () => new Map());
          if (name) timers.set(event.type, { node, name, firedAt: this.#now() });
        } else if (sentTypes.has(event.type) && !event.type.startsWith('xstate.')) {
          // A false guard is the machine's decision about an event that it knows.
          if (!findHandlingState(actor, event.type))
            this.#addMessage(node, actor, event.type, 'event');
        }
      },
      onHandled: (actor, event, transitions) => {
        if (isMessage(event)) this.#activity.addMessage(node, actor, event, transitions);
      },
      onStop: () => {
        this.#activity.addFinalStates(node, root);
        const running = [...stopped].filter(([actor]) => actor.getSnapshot().status === 'active');
        this.#stoppedTimers.set(
          node,
          running.flatMap(([, timers]) => [...timers.values()]),
        );
      },
    });
  }

  #addMessage(
    node: EndpointId,
    actor: AnyActor,
    type: string,
    noun: IgnoredMessages['noun'] = 'message',
  ): void {
    const place = `${formatStateSuffix(actor.getSnapshot().value)}${formatChildSuffix(actor)}`;
    const group = getOrAdd(this.#messages, `${noun} ${type}${place}`, () => {
      const isGuarded = findHandlingState(actor, type) !== undefined;
      return { type, noun, place, isGuarded, count: 0, nodes: new Set<EndpointId>() };
    });
    group.count++;
    group.nodes.add(node);
  }
}

const isMessage = (event: AnyEventObject): event is MessageEvent =>
  typeof event['src'] === 'string' && event['body']?.type === event.type;

/** Returns an active state that has a transition for an event type. */
function findHandlingState(actor: AnyActor, type: string) {
  return getActiveStateNodes(actor.getSnapshot() as AnyMachineSnapshot).find(({ transitions }) =>
    matchesAnyDescriptor([...transitions.keys()], type),
  );
}

/** Names a timer, unless no active state has a transition for its event. */
function nameGuardedTimer(actor: AnyActor, type: string): string | undefined {
  const states = getActiveStateNodes(actor.getSnapshot() as AnyMachineSnapshot);
  const after = states.flatMap((state) => state.after).find(({ eventType }) => eventType === type);
  const state = after?.source ?? findHandlingState(actor, type);
  if (!state) return undefined;
  const timer = after ? `"after" timer ${quote(after.delay)}` : `delayed ${quote(type)} event`;
  const place = state.path.length > 0 ? ` in state ${state.path.join('.')}` : '';
  return `${timer}${place}${formatChildSuffix(actor)}`;
}

/** A false guard often filters duplicates on purpose, so missing transitions come first. */
function describeMessages(groups: readonly IgnoredMessages[]): string[] {
  return groups
    .toSorted((a, b) => Number(a.isGuarded) - Number(b.isGuarded) || b.count - a.count)
    .map(({ type, noun, place, isGuarded, count, nodes }) => {
      const messages = formatCountedNoun(count, `${quote(type)} ${noun}`);
      const reason = isGuarded
        ? 'no guard passed'
        : 'no active state has a transition for that type';
      const advice = noun === 'event' && type === 'send' ? '. To send a message, use emit' : '';
      return `${formatNodes([...nodes])} ignored ${messages}${place}, because ${reason}${advice}`;
    });
}

/** Describes each timer with the node on which it stopped first. */
function describeTimers(timers: readonly StoppedTimer[], loadBeganAt: Nanoseconds): string[] {
  const sorted = timers.toSorted((a, b) => a.firedAt - b.firedAt);
  return [...groupBy(sorted, ({ name }) => name)].map(([name, group]) => {
    const { node, firedAt } = group[0]!;
    const seconds = Math.max(0, firedAt - loadBeganAt) / NANOSECONDS_PER_SECOND;
    const others = new Set(group.map((timer) => timer.node)).size - 1;
    return [
      `The ${name} fired on ${node} at ${seconds.toFixed(2)} s, but no guard passed, and it never started again`,
      ...(others > 0 ? [`It also stopped on ${formatCountedNoun(others, 'other node')}`] : []),
      'To keep it running, add a transition without a guard that restarts it',
    ].join('. ');
  });
}
