import { Type } from 'typebox';
import Schema from 'typebox/schema';
import type { EndpointId, Message } from '../../../node/wire/message.ts';
import { quote } from '../../../node/wire/quote.ts';
import { AnyInteger } from '../../history/any-integer.ts';
import { describeSchemaViolation } from '../../history/schema-error.ts';
import type { Finding } from '../../checkers/finding.ts';
import { isService } from '../services/services.ts';
import {
  createNodeViolation,
  type PrintedLine,
  quoteStdoutLine,
  withShortName,
} from './protocol-warnings.ts';

const envelopeValidator = Schema.Compile(
  Type.Object(
    {
      id: Type.Optional(AnyInteger),
      src: Type.String(),
      dest: Type.String(),
      body: Type.Optional(Type.Union([Type.Object({}), Type.Null()])),
    },
    { additionalProperties: false },
  ),
);

const SRC_ADVICE =
  'Set src to the node_id from the init message. A node must not send messages before it gets init.';

/**
 * Creates a validator for messages that nodes send, with the same rules as Maelstrom. `src` may be
 * any endpoint, because a node may forward a request on behalf of a client.
 *
 * @returns A function that returns the valid message, or a finding that explains why it can't be
 *   delivered.
 */
export function createNodeMessageValidator(isEndpoint: (id: EndpointId) => boolean) {
  return (node: EndpointId, candidate: unknown, line?: PrintedLine): Message | Finding => {
    const reject = (description: string, advice: string) =>
      createNodeViolation('not heard', node, description, quoteStdoutLine(line), advice);
    if (!envelopeValidator.Check(candidate)) {
      const { src, dest } = Object(candidate);
      const lacksId = (src ?? null) === null && typeof dest === 'string';
      return reject(
        `sent a malformed message: ${describeSchemaViolation(envelopeValidator, candidate)}`,
        lacksId
          ? SRC_ADVICE
          : 'Expected {"src": string, "dest": string, "body": {…}}. Put all other fields in the body.',
      );
    }
    const message = candidate as Message;
    const { src, dest, body } = message;
    if (!isEndpoint(src)) {
      return reject(`sent a message with unknown src ${quote(src)}`, SRC_ADVICE);
    }
    if (!isEndpoint(dest)) return createDestViolation(node, dest, line);
    return body ? message : { src, dest, body: {} as Message['body'] };
  };
}

/** Returns the violation if a message isn't addressed to a node, a service, or a client. */
export function findDestViolation(
  { src, dest }: Message,
  nodeIds: readonly EndpointId[],
  isClient = (id: EndpointId) => /^c\d+$/.test(id),
) {
  const isKnown = nodeIds.includes(dest) || isService(dest) || isClient(dest);
  return isKnown ? undefined : withShortName(createDestViolation(src, dest));
}

function createDestViolation(node: EndpointId, dest: EndpointId, line?: PrintedLine): Finding {
  return createNodeViolation(
    'not heard',
    node,
    `sent a message to unknown dest ${quote(dest)}`,
    quoteStdoutLine(line),
    'Set dest to one of the node_ids from the init message, a service such as seq-kv, or the src of the request that you are replying to.',
  );
}
