import type { StandardSchemaV1 } from '@standard-schema/spec';
import {
  type Static,
  type TObject,
  type TOptional,
  type TProperties,
  type TSchema,
  type TUnknown,
  Type,
} from 'typebox';
import { Check, Compile, Errors } from 'typebox/schema';
import { ExactNumber } from '../wire/json/exact-json.ts';
import { formatInexactNumberError, getByJsonPointer } from '../wire/json/json-value.ts';
import {
  createFieldValidator,
  formatIssue,
  refuseAsyncSchema,
  toTypeBoxFields,
} from './field-schemas.ts';

/**
 * The schema of a message's payload: all body fields except `type`, `msg_id`, and `in_reply_to`.
 *
 * It is either an object with a schema for each field, or one schema for the whole payload. Both
 * forms accept any library that implements Standard Schema (https://standardschema.dev), such as
 * Zod, Valibot, or ArkType. A field can also have a TypeBox schema.
 *
 * With a schema for each field, the machine receives the values that were sent, and the defaults of
 * omitted fields. With one schema for the whole payload, it receives that schema's output.
 */
export type Shape = TProperties | StandardSchemaV1<unknown, object>;

/** The payload type that a `Shape` describes. */
export type ShapePayload<S extends Shape> =
  S extends StandardSchemaV1<unknown, infer Output>
    ? Output
    : S extends TProperties
      ? StaticPayload<TypedFields<S>>
      : never;

// Don't export the types below, or make them recursive. The declaration of a program's generic
// function has to spell them out, because it can't import this module.

type StaticPayload<P> = P extends TProperties ? Static<TObject<P>> : never;

/**
 * Marks the fields that can be omitted. The types stay as loose as TypeBox infers them, because
 * programs cast the fields, and send values such as a `Json[]` for `z.array(z.number())`.
 */
type TypedFields<P> = {
  [K in keyof P]: unknown extends FieldInput<P[K]>
    ? P[K]
    : undefined extends FieldInput<P[K]>
      ? TOptional<TUnknown>
      : P[K];
};

/** The values that a field's Standard Schema accepts, or `unknown` for a TypeBox schema. */
type FieldInput<F> = F extends { '~optional': true }
  ? unknown
  : // ArkType's `optional()` and `default()` return a tuple, which isn't a schema itself.
    F extends readonly [infer S, '?' | '=', ...unknown[]]
    ? SchemaInput<S> | undefined
    : SchemaInput<F>;

type SchemaInput<S> = S extends { '~standard': { types?: { input: infer Input } | undefined } }
  ? Input
  : unknown;

/** The validated body, or an error message. */
type ValidationResult = object | string;

/** Validates a message body. Returns the validated body, or an error message. */
export type BodyValidator = (body: object) => ValidationResult;

/**
 * The number of validations after which a schema is compiled. Doing it up front would delay the reply
 * to `init`, and waiting longer makes V8 spend time on optimizing the interpreter.
 */
const COMPILE_THRESHOLD = 10;

const INVALID_BODY_MESSAGE = 'the body is invalid';

/**
 * Creates the body validator for one message type.
 *
 * @param headerSchemas Schemas for required fields outside the payload, such as `msg_id`.
 */
export function createBodyValidator(
  type: string,
  shape: Shape,
  headerSchemas: Record<string, TSchema>,
): BodyValidator {
  const headerFields = { type: Type.Literal(type), ...headerSchemas };
  if (!isStandardSchema(shape)) return createPerFieldValidator(type, headerFields, shape);
  const validateHeader = createTypeBoxValidator(Type.Object(headerFields));
  return (body) => {
    const checked = validateHeader(body);
    return typeof checked === 'string' ? checked : validateWithStandardSchema(type, shape, body);
  };
}

function createPerFieldValidator(
  type: string,
  headerFields: TProperties,
  fields: TProperties,
): BodyValidator {
  const validateBody = createTypeBoxValidator(
    Type.Object({ ...headerFields, ...toTypeBoxFields(fields) }),
  );
  const validateFields = createFieldValidator(type, fields);
  if (!validateFields) return validateBody;
  return (body) => {
    const withDefaults = validateFields(body);
    if (typeof withDefaults === 'string') return withDefaults;
    const checked = validateBody(body);
    return typeof checked === 'string' ? checked : withDefaults;
  };
}

function createTypeBoxValidator(schema: TObject): BodyValidator {
  let validationCount = 0;
  let isValid = (body: object): boolean => {
    if (++validationCount === COMPILE_THRESHOLD) isValid = compileValidator(schema);
    return Check(schema, body);
  };
  return (body) => {
    if (isValid(body)) return body;
    const [, [error]] = Errors(schema, body);
    if (!error) return INVALID_BODY_MESSAGE;
    const { instancePath: pointer, message } = error;
    const invalidValue = getByJsonPointer(body, pointer);
    return `${pointer || 'the body'} ${invalidValue instanceof ExactNumber ? formatInexactNumberError(invalidValue) : message}`;
  };
}

function compileValidator(schema: TObject): (body: object) => boolean {
  const validator = Compile(schema);
  return (body) => validator.Check(body);
}

/** Returns whether a shape is one schema for the whole payload. */
export function isStandardSchema(shape: Shape): shape is StandardSchemaV1<unknown, object> {
  return '~standard' in shape;
}

/**
 * Body fields that aren't part of the payload. Replicated services use the last two to deduplicate
 * requests.
 */
interface HeaderFields {
  type: string;
  msg_id?: number;
  first_incomplete?: number;
  repeated_after_ms?: number;
}

/**
 * Validates a body with a Standard Schema. Header fields are removed first and restored afterward,
 * because the schema might strip or reject them.
 */
function validateWithStandardSchema(
  messageType: string,
  shape: StandardSchemaV1<unknown, object>,
  body: object,
): ValidationResult {
  const { type, msg_id, first_incomplete, repeated_after_ms, ...payload } = body as HeaderFields;
  const result = shape['~standard'].validate(payload);
  if (result instanceof Promise) refuseAsyncSchema(`message type "${messageType}"`);
  if (result.issues) {
    const [issue] = result.issues;
    return issue ? formatIssue(issue) : INVALID_BODY_MESSAGE;
  }
  const header = {
    type,
    ...(msg_id !== undefined && { msg_id }),
    ...(first_incomplete !== undefined && { first_incomplete }),
    ...(repeated_after_ms !== undefined && { repeated_after_ms }),
  };
  return Object.assign(header, result.value);
}
