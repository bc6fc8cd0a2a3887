import type { Body, EndpointId } from '../../node/wire/message.ts';
import { quote } from '../../node/wire/quote.ts';
import type { Finding } from '../checkers/finding.ts';
import { ClientConnection } from './network/client-connection.ts';
import { createNodeViolation, withShortName } from './network/protocol-warnings.ts';
import type { ReplyValidator } from './network/reply-validator.ts';

/** The client that sends setup requests in the player and the model checker. */
export const SETUP_CLIENT = 'c0';

export function createInitRequest(node: EndpointId, nodeIds: readonly EndpointId[]): Body {
  return { type: 'init', node_id: node, node_ids: nodeIds };
}

/**
 * Returns the violation in a node's reply to `init` or to the workload's setup request, if any.
 *
 * @param schemaViolation The result of validating the reply.
 */
export function findSetupViolation(
  node: EndpointId,
  { type }: Body,
  reply: Body,
  schemaViolation: Finding | undefined,
): Finding | undefined {
  // Maelstrom checks only the type of an `init` reply.
  if (type === 'init' && reply.type === 'init_ok') return undefined;
  if (schemaViolation || reply.type !== 'error') return schemaViolation;
  return createNodeViolation(
    'broken rule',
    node,
    `replied to ${type} with an error: ${quote(reply)}`,
    `The test cannot continue unless every node handles ${type} successfully.`,
  );
}

/** The setup of one start of a node: each request is due when the previous one has succeeded. */
export class NodeSetup {
  /** Set if the node replied with an error or a malformed body, which ends the setup. */
  violation: (Finding & { name: string }) | undefined;
  readonly #node: EndpointId;
  readonly #connection: ClientConnection;
  /** The requests that haven't succeeded yet. */
  readonly #requests: Body[];

  /** @param requests The requests to send, beginning with `init`. */
  constructor(node: EndpointId, requests: readonly Body[], checkReply: ReplyValidator) {
    this.#node = node;
    this.#requests = [...requests];
    this.#connection = new ClientConnection(SETUP_CLIENT, checkReply);
  }

  /** The type of the first request that has no reply yet, or `undefined` if the setup is over. */
  get pendingType(): string | undefined {
    return this.violation ? undefined : this.#requests[0]?.type;
  }

  /** Returns the request that is due, if any. The caller must deliver it. */
  takeRequest(msgId?: number): Body | undefined {
    const [request] = this.#requests;
    if (!request || this.violation || this.#connection.isWaitingFor(this.#node)) return undefined;
    return this.#connection.request(
      this.#node,
      request,
      (reply, schemaViolation) => {
        const violation = findSetupViolation(this.#node, request, reply!, schemaViolation);
        if (violation) this.violation = withShortName(violation);
        else this.#requests.shift();
      },
      msgId,
    );
  }

  /** Handles a message from the node to `SETUP_CLIENT`. */
  receive(body: Body): void {
    this.#connection.receive(this.#node, body);
  }
}
