// Warnings about fields that have a Standard Schema. The protocol's decoder rejects invalid messages.
import { createFieldValidator } from '../../api/field-schemas.ts';
import type { Log } from '../../api/log.ts';
import type { MessageSpecs } from '../../api/protocol.ts';
import { isStandardSchema, type Shape } from '../../api/shape.ts';
import { copyJson } from '../../wire/json/copy-json.ts';
import type { Body } from '../../wire/message.ts';

type BodyCheck = (body: Body) => void;

/** Returns a function that logs the warnings about a message that the decoder accepted. */
export function createReceivedCheck(specs: MessageSpecs, log: Log): BodyCheck {
  const checkSkippedSchemas = createSkippedSchemaCheck(specs, log);
  const checkOneWayMessage = createOneWayCheck(specs, log);
  return (body) => {
    checkSkippedSchemas(body);
    checkOneWayMessage(body);
  };
}

/**
 * Returns a function that warns if the decoder skips a field's schema. It validates only the first
 * message of each type again.
 */
function createSkippedSchemaCheck(specs: MessageSpecs, log: Log): BodyCheck {
  const shapes = Object.entries(specs).map(([type, { parts }]) => [type, parts] as const);
  const validators = createValidators(shapes, (type, name) =>
    log(
      `The field "${name}" of "${type}" isn't validated, because its schema is asynchronous or threw an error. Use a synchronous schema.`,
      'warning',
    ),
  );
  return (body) => {
    if (validators.size === 0) return;
    validators.get(body.type)?.(body);
    validators.delete(body.type);
  };
}

/** Returns a function that warns, once per type, if a field of a one-way message doesn't match its schema. */
function createOneWayCheck(specs: MessageSpecs, log: Log): BodyCheck {
  const validators = createValidators(
    Object.entries(specs).flatMap(([type, spec]) =>
      'reply' in spec ? [] : [[type, spec.parts] as const],
    ),
  );
  return (body) => {
    const result = validators.get(body.type)?.(body);
    if (typeof result !== 'string') return;
    validators.delete(body.type);
    log(
      `The message "${body.type}" was delivered, but it doesn't match the protocol: ${result}. Correct the message, or make its schema accept the JSON form of the value.`,
      'warning',
    );
  };
}

/**
 * Returns a function that warns, once per reply type, if a field of a reply doesn't match its
 * schema. The reply is still sent, because its request has already taken effect.
 */
export function createReplyCheck(specs: MessageSpecs, log: Log): BodyCheck {
  const validators = createValidators(
    Object.entries(specs).flatMap(([type, spec]) =>
      'reply' in spec ? [[`${type}_ok`, spec.reply] as const] : [],
    ),
  );
  return (body) => {
    const result = validators.get(body.type)?.(toReceivedBody(body));
    if (typeof result !== 'string') return;
    validators.delete(body.type);
    log(
      `The reply "${body.type}" was sent, but it doesn't match the protocol: ${result}. Correct the reply or its schema.`,
      'warning',
    );
  };
}

/** Returns a validator for each message type that has a field with a Standard Schema. */
function createValidators(
  shapes: (readonly [type: string, shape: Shape])[],
  onSkip?: (type: string, name: string) => void,
) {
  return new Map(
    shapes.flatMap(([type, shape]) => {
      if (isStandardSchema(Object(shape))) return [];
      const validate = createFieldValidator(Object(shape), {
        onSkip: (name) => onSkip?.(type, name),
      });
      return validate ? [[type, validate] as const] : [];
    }),
  );
}

function toReceivedBody(body: Body): Body {
  try {
    return copyJson(body);
  } catch {
    return body; // A reply that stays in this process is never serialized.
  }
}
