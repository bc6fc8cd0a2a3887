import type { AnyActor, AnyActorRef } from 'xstate';
import type { MessageEvent } from '../../../node/api/events.ts';
import {
  formatStateSuffix,
  getActorSourceName,
} from '../../../node/runtime/host/describe-failure.ts';
import { getActionLabel, getGuardLabel } from '../../../node/statechart/names.ts';
import type { EndpointId } from '../../../node/wire/message.ts';
import { clip, quote } from '../../../node/wire/quote.ts';
import { isStateMachine } from '../../../node/xstate/internals.ts';
import type { Transition } from '../../../node/xstate/interpreter-internals.ts';
import type { CheckerSummaryLine } from '../../checkers/checker.ts';
import { isClient } from '../../cluster/network/network.ts';
import { formatCountedNoun } from '../../utils/format.ts';
import { getOrAdd } from '../../utils/get-or-add.ts';
import { groupBy } from '../../utils/group-by.ts';
import { formatChildSuffix, formatNodes, toRow } from './machine-rows.ts';

const MAX_LABEL_LENGTH = 80;

/** The messages of one type that took one transition. */
interface HandledMessages {
  type: string;
  /** Names the transition and its state. */
  text: string;
  isFromNode: boolean;
  count: number;
  nodes: Set<EndpointId>;
}

/** Records which transitions handled messages, and the states in which the machines ended. */
export class MachineActivity {
  readonly #handled = new Map<Transition, Map<string, HandledMessages>>();
  /** For each node, what its machine and the children ended in when its last start ended. */
  readonly #finalStates = new Map<EndpointId, string[]>();

  addMessage(
    node: EndpointId,
    actor: AnyActorRef,
    { type, src }: MessageEvent,
    transitions: readonly Transition[],
  ): void {
    for (const transition of transitions) {
      // An `always` transition can follow a message that the machine ignored.
      if (transition.source.always?.includes(transition as never)) continue;
      const byType = getOrAdd(this.#handled, transition, () => new Map());
      const group: HandledMessages = getOrAdd(byType, type, () => {
        const text = describeTransition(transition, actor);
        return { type, text, isFromNode: false, count: 0, nodes: new Set() };
      });
      group.isFromNode ||= !isClient(src);
      group.count++;
      group.nodes.add(node);
    }
  }

  /** Call this before a node's actors stop. */
  addFinalStates(node: EndpointId, root: AnyActorRef): void {
    const state = formatStateSuffix(root.getSnapshot().value);
    const children = new Set(describeChildren(root));
    this.#finalStates.set(node, [...(state ? [`ended${state}`] : []), ...children]);
  }

  /** Returns the rows `handled` and `states`. */
  toRows(): CheckerSummaryLine[] {
    const states = [...this.#finalStates].flatMap(([node, texts]) =>
      texts.map((text) => ({ node, text })),
    );
    // A state that only a few nodes are in says the most, and its line names those nodes.
    const stateLines = [...groupBy(states, ({ text }) => text)]
      .toSorted(([, a], [, b]) => a.length - b.length)
      .map(([text, group]) => `${formatNodes(group.map(({ node }) => node))} ${text}`);
    return [...toRow('handled', this.#describeMessages()), ...toRow('states', stateLines)];
  }

  /** Omits the types of client requests that always took the same transition. */
  #describeMessages(): string[] {
    const all = [...this.#handled.values()].flatMap((byType) => [...byType.values()]);
    return [...groupBy(all, ({ type }) => type)]
      .map(([type, groups]) => ({ type, groups, byText: groupBy(groups, ({ text }) => text) }))
      .filter(({ groups, byText }) => byText.size > 1 || groups.some((item) => item.isFromNode))
      .toSorted((a, b) => b.byText.size - a.byText.size)
      .flatMap(({ type, byText }) =>
        // Each node can have its own instance of the machine, with its own transitions.
        [...byText].map(([text, groups]) => {
          const nodes = new Set(groups.flatMap((item) => [...item.nodes]));
          const count = groups.reduce((sum, item) => sum + item.count, 0);
          const messages = formatCountedNoun(count, `${quote(type)} message`);
          return `${formatNodes([...nodes])} handled ${messages}${text}`;
        }),
      );
  }
}

/** Describes a transition with the labels of diagrams: ` in state a: [guard] action → b`. */
function describeTransition({ source, guard, actions, target }: Transition, actor: AnyActorRef) {
  const label = [
    ...(guard ? [`[${getGuardLabel(guard)}]`] : []),
    actions.length > 0 ? actions.map(getActionLabel).join(', ') : 'no actions',
    ...(target?.length ? [`→ ${target.map(({ path }) => path.join('.')).join(', ')}`] : []),
  ];
  const state = source.path.length > 0 ? ` in state ${source.path.join('.')}` : '';
  return `${state}${formatChildSuffix(actor)}: ${clip(label.join(' '), MAX_LABEL_LENGTH)}`;
}

/** Describes the descendants that are machines with states. */
function describeChildren(parent: AnyActorRef): string[] {
  return Object.values<AnyActorRef | undefined>(parent.getSnapshot().children ?? {}).flatMap(
    (child) => {
      if (!child || !isStateMachine((child as AnyActor).logic)) return [];
      const state = formatStateSuffix(child.getSnapshot().value);
      const name = quote(getActorSourceName(child));
      return [...(state ? [`had a child actor ${name}${state}`] : []), ...describeChildren(child)];
    },
  );
}
