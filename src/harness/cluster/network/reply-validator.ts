import { type TSchema, Type } from 'typebox';
import Schema from 'typebox/schema';
import { isLargeInteger } from '../../../node/wire/json/exact-json.ts';
import type { Body, Message } from '../../../node/wire/message.ts';
import { quote } from '../../../node/wire/quote.ts';
import { replyOf } from '../../../node/wire/schemas.ts';
import { AnyInteger } from '../../history/any-integer.ts';
import { describeSchemaViolation } from '../../history/schema-error.ts';
import type { Finding } from '../../checkers/finding.ts';
import { getOrAdd } from '../../utils/get-or-add.ts';
import { omitMsgId } from './network.ts';
import { createNodeViolation } from './protocol-warnings.ts';

/**
 * Validates a reply against the schema for its request type. Returns a finding if the reply is
 * invalid.
 */
export type ReplyValidator = (request: Message, reply: Body) => Finding | undefined;

const errorReply = Schema.Compile(Type.Object({ code: AnyInteger }));

const validatorsByReplies = new WeakMap<object, ReplyValidator>();

/** Like `createReplyValidator`, but compiles each set of schemas only once. */
export function getReplyValidator(replies: Record<string, TSchema>): ReplyValidator {
  return getOrAdd(validatorsByReplies, replies, () => createReplyValidator(replies));
}

/**
 * Creates a validator for replies to clients, with the same rules as Maelstrom.
 *
 * @param replies The schema of a successful reply for each request type.
 */
export function createReplyValidator(replies: Record<string, TSchema>): ReplyValidator {
  const validators = new Map(
    Object.entries({ init: replyOf('init_ok', {}), ...replies }).map(([type, schema]) => [
      type,
      Schema.Compile(schema),
    ]),
  );
  return ({ src: client, dest: node, body: request }, reply) => {
    const createViolation = (description: string, advice: string) =>
      createNodeViolation(
        'wrong reply',
        node,
        `replied to ${quote(request)} from ${client} with ${description}`,
        advice,
      );
    if (reply.type === 'error') {
      if (errorReply.Check(reply)) return undefined;
      return createViolation(
        `an error that has no integer code: ${quote(reply)}`,
        'Set code to a Maelstrom error code. For example, 11 means that the request had no effect and can be retried.',
      );
    }
    const validator = validators.get(request.type);
    const body = omitLargeMsgId(reply);
    if (!validator || validator.Check(body)) return undefined;
    return createViolation(
      `an invalid body: ${describeSchemaViolation(validator, body)}`,
      `Expected ${formatSchema(validator.Schema() as MessageSchema)}`,
    );
  };
}

/** Removes a `msg_id` beyond ±2^53. It is valid, but reply schemas declare `msg_id` as a number. */
function omitLargeMsgId(reply: Body): Body {
  return isLargeInteger(reply.msg_id) ? omitMsgId(reply) : reply;
}

/** The subset of JSON Schema that message schemas use. */
interface MessageSchema {
  type?: string;
  title?: string;
  const?: unknown;
  anyOf?: MessageSchema[];
  items?: MessageSchema | MessageSchema[];
  properties?: Record<string, MessageSchema>;
  required?: string[];
  additionalProperties?: MessageSchema | boolean;
}

/**
 * Formats a schema as JSON with types in place of values, such as `{"type": "read_ok", "value":
 * integer}`. Omits optional properties and the `null` branch of a union.
 */
function formatSchema(schema: MessageSchema): string {
  const { type, anyOf, items, properties, required = [], additionalProperties } = schema;
  if (schema.const !== undefined) return JSON.stringify(schema.const);
  if (anyOf) {
    const branches = anyOf.filter((branch) => branch.type !== 'null').map(formatSchema);
    return branches.join(' or ');
  }
  if (properties) {
    const fields = required.map(
      (key) => `"${key}": ${formatSchema(properties[key] as MessageSchema)}`,
    );
    return `{${fields.join(', ')}}`;
  }
  if (Array.isArray(items)) return `[${items.map(formatSchema).join(', ')}]`;
  if (type === 'array') return `[${formatSchema(items ?? {})}, …]`;
  if (type === 'object' && typeof additionalProperties === 'object') {
    return `{string: ${formatSchema(additionalProperties)}, …}`;
  }
  return type ?? schema.title ?? 'any JSON';
}
