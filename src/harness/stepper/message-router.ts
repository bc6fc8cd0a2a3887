import type { View } from '../../node/api/view.ts';
import type { EndpointId, Message } from '../../node/wire/message.ts';
import { findDestViolation } from '../cluster/network/message-validator.ts';
import type { MaelstromService } from '../cluster/services/service.ts';
import { maelstromServices } from '../cluster/services/services.ts';
import { readView } from '../cluster/simulated-node/view-checks.ts';
import type { Random } from '../cluster/time/random.ts';
import { getOrAdd } from '../utils/get-or-add.ts';
import { formatMessageLabel } from './label.ts';
import type { StepperClients } from './stepper-clients.ts';
import type { StepperNode } from './stepper-node.ts';
import type { TurnQueue } from './turn-queue.ts';

/** A message sent during a scenario, with a unique ID. */
export interface StepperMessage extends Message {
  id: number;
  /** A short description for display. */
  label: string;
}

/** What happened to a message during a step. */
export interface MessageEffect {
  type: 'sent' | 'arrived' | 'lost';
  message: StepperMessage;
}

interface RouterOptions {
  nodes: readonly StepperNode[];
  clients: StepperClients;
  view: View<never> | undefined;
  random: Random;
  turns: TurnQueue;
  isCut: (message: Message) => boolean;
  /** Keeps a message in flight until a step delivers or drops it. */
  hold: (message: StepperMessage) => void;
  onEffect: (effect: MessageEffect) => void;
}

/** Passes the messages of a `Stepper` to its clients, nodes, and Maelstrom services. */
export class MessageRouter {
  readonly #options: RouterOptions;
  readonly #services = new Map<EndpointId, MaelstromService>();
  #lastMessageId = 0;

  constructor(options: RouterOptions) {
    this.#options = options;
  }

  /** Delivers a message to a client immediately. Labels any other message, and puts it in flight. */
  send(message: Message): void {
    const { clients, turns, hold, onEffect } = this.#options;
    this.#checkDestination(message);
    try {
      if (clients.receive(message)) return;
    } catch (error) {
      // The workload failed. Throw after the node's turn, or the error would fail the node.
      turns.defer(() => {
        throw error;
      });
      return;
    }
    const sent = { id: ++this.#lastMessageId, ...message, label: formatMessageLabel(message.body) };
    // The view must see the sender's state after its transition.
    turns.defer(() => this.#applyViewLabel(sent));
    hold(sent);
    onEffect({ type: 'sent', message: sent });
  }

  /** Delivers a message that was in flight. It is lost if its node is down or partitioned. */
  deliver(message: StepperMessage): void {
    const { isCut, onEffect } = this.#options;
    const { src, dest, body } = message;
    const service = this.#findService(dest);
    const node = this.#findNode(dest);
    if (service) {
      onEffect({ type: 'arrived', message });
      const reply = service.serve(src, body);
      if (reply) this.send({ src: dest, dest: src, body: { ...reply, in_reply_to: body.msg_id } });
    } else if (node?.isRunning && !isCut(message)) {
      onEffect({ type: 'arrived', message });
      node.deliver(src, body);
    } else {
      onEffect({ type: 'lost', message });
    }
  }

  #checkDestination(message: Message): void {
    const { nodes, clients } = this.#options;
    const nodeIds = nodes.map(({ id }) => id);
    const violation = findDestViolation(message, nodeIds, (id) => clients.has(id));
    if (violation && !clients.violations.some(({ name }) => name === violation.name))
      clients.violations.push(violation);
  }

  /** Replaces the default label if the module's view labels messages. */
  #applyViewLabel(message: StepperMessage): void {
    const { view } = this.#options;
    const sender = this.#findNode(message.src);
    const receiver = this.#findNode(message.dest);
    const senderView = sender && readView(view, sender);
    const receiverView = receiver && readView(view, receiver);
    if (!sender || !senderView || !view?.message) return;
    const receiverWithId = receiverView && { id: message.dest, ...receiverView };
    message.label = sender.observe!(() => view.message!(message.body, senderView, receiverWithId));
  }

  /** Returns a service, such as `lin-kv`. It is created for its first request. */
  #findService(id: EndpointId): MaelstromService | undefined {
    const create = Object.hasOwn(maelstromServices, id) ? maelstromServices[id] : undefined;
    return create && getOrAdd(this.#services, id, () => create(this.#options.random));
  }

  #findNode(id: EndpointId): StepperNode | undefined {
    return this.#options.nodes.find((node) => node.id === id);
  }
}
