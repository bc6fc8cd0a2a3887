import type { Message } from '../../../node/wire/message.ts';
import { serializeState } from '../../cluster/simulated-node/serialize-state.ts';
import type { NodeStep } from '../../stepper/step-runner.ts';
import { StringInterner, TupleInterner } from '../search/interning.ts';
import {
  type EventId,
  type MessageListId,
  isClientId,
  isNodeId,
  parseNodeIndex,
  toLinkId,
} from './ids.ts';
import type { NodeEvent } from './model-node.ts';
import { makeStale } from './request-ids.ts';

/** The kind of a node event: a step such as `kill` or `fire`, or the delivery of a message. */
export type EventKind = NodeStep['verb'] | 'node message' | 'client request';

/** Interns the events of all nodes, which include the deliveries of messages. */
export class EventTable {
  /** The event IDs behind each `MessageListId`. */
  readonly messageLists = new TupleInterner();
  readonly #ids = new StringInterner();
  readonly #events: { node: number; event: NodeEvent; kind: EventKind }[] = [];
  /** The result of `getStaleCopy` for each message. */
  readonly #staleCopies: EventId[] = [];

  constructor() {
    this.messageLists.intern(new Int32Array()); // Reserves `NO_MESSAGES`.
  }

  /** Interns an event for a node and returns its ID. */
  intern(node: number, event: NodeEvent): EventId {
    const id = this.#ids.intern(`${node} ${serializeState(event)}`);
    this.#events[id] ??= { node, event, kind: getEventKind(event) };
    return id;
  }

  get(id: EventId): NodeEvent {
    return this.#events[id]!.event;
  }

  /** Returns the index of the node that receives an event. */
  getTargetNode(event: EventId): number {
    return this.#events[event]!.node;
  }

  /** Returns the message that a delivery event delivers. */
  getMessage(event: EventId): Message {
    return this.get(event) as Message;
  }

  getKind(event: EventId): EventKind {
    return this.#events[event]!.kind;
  }

  isFromNode(event: EventId): boolean {
    return this.getKind(event) === 'node message';
  }

  /** Returns an integer that identifies the sender and receiver of a message. */
  getLinkId(message: EventId): number {
    const sender = parseNodeIndex(this.getMessage(message).src);
    return toLinkId(sender, this.getTargetNode(message));
  }

  /** Separates a node's output into messages to other nodes and replies to clients. */
  splitMessages(messages: readonly Message[]): { sent: MessageListId; clientReplies: Message[] } {
    const sent = messages
      .filter(({ dest }) => isNodeId(dest))
      .map((message) => this.intern(parseNodeIndex(message.dest), message));
    return {
      sent: this.messageLists.intern(sent),
      clientReplies: messages.filter(({ dest }) => isClientId(dest)),
    };
  }

  /** Returns a copy of a request or reply with the stale request ID. See `request-ids.ts`. */
  getStaleCopy(message: EventId): EventId {
    return (this.#staleCopies[message] ??= this.intern(
      this.getTargetNode(message),
      makeStale(this.getMessage(message)),
    ));
  }
}

function getEventKind(event: NodeEvent): EventKind {
  if ('verb' in event) return event.verb;
  return isNodeId(event.src) ? 'node message' : 'client request';
}
