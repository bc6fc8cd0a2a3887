// Standard Schemas for single fields of a payload, as in `request({ ids: z.array(z.number()) })`.
//
// Such a schema validates its field, but doesn't convert it, so the machine gets the JSON that was sent.
import type { StandardSchemaV1 } from '@standard-schema/spec';
import { type TProperties, type TSchema, Type } from 'typebox';
import { copyJson } from '../wire/json/copy-json.ts';
import { getOwn } from '../wire/get-own.ts';

type Result = StandardSchemaV1.Result<unknown>;

/** Never throws. Returns `undefined` if the schema is asynchronous. */
type Validate = (value: unknown) => Result | undefined;

/** Returns the validator of a field's Standard Schema, or `undefined` for a TypeBox schema. */
export function getValidator(field: unknown): Validate | undefined {
  if (Array.isArray(field)) {
    const [schema, , fallback] = field;
    const validate = getValidator(schema);
    const getDefault = () => (typeof fallback === 'function' ? fallback() : fallback);
    return (
      validate && ((value) => (value === undefined ? { value: getDefault() } : validate(value)))
    );
  }
  const schema = Object(field);
  // `Type.Optional` turns any schema into a TypeBox schema.
  if (!('~standard' in schema) || '~optional' in schema) return undefined;
  return (value) => {
    try {
      const result = schema['~standard'].validate(value);
      if (!('then' in result)) return result;
      result.catch(() => {});
      if (getVendor(schema) === 'zod') rethrowCallbackError(schema, value);
      return undefined;
    } catch (error) {
      // A transform such as `JSON.parse` throws for bad input, which must not crash the node.
      const hint = Object(error).name === 'TypeError' ? NESTING_HINT : '';
      return { issues: [{ message: `is invalid: ${error}${hint}` }] };
    }
  };
}

const NESTING_HINT = ". If its schema contains another library's schema, use only one library";

/** Anchored, because another error can quote the input. */
const ZOD_ASYNC_ERROR =
  /^\S*Error: (?:Encountered Promise|Async\w* \w+ encountered) during synchronous/;

/** Zod also returns a promise if a callback throws. Only an error message tells the two apart. */
function rethrowCallbackError(schema: { safeParse?(value: unknown): unknown }, value: unknown) {
  try {
    schema.safeParse?.(value);
  } catch (error) {
    if (!ZOD_ASYNC_ERROR.test(String(error))) throw error;
  }
}

const JSON_TYPES = new Set(['array', 'boolean', 'null', 'number', 'object', 'string']);

function accepts(field: TSchema, value: unknown): boolean {
  const result = getValidator(field)!(value);
  return result !== undefined && !result.issues;
}

const getVendor = (field: TSchema) => (field as Partial<StandardSchemaV1>)['~standard']?.vendor;

/**
 * Returns the check of a field's outer type. A schema keeps its `type` if it is optional or nullable
 * in Joi, or has a fallback in Valibot. In Zod, it accepts those values only by coercion.
 */
function createOuterSchema(field: TSchema, type: string): TSchema {
  if (getVendor(field) === 'zod') return { type };
  // A fallback accepts `null` too, but the handler would get it instead of the fallback.
  if (getVendor(field) === 'valibot')
    return accepts(field, undefined) ? Type.Optional({ type }) : { type };
  const nullable = { type: [type, 'null'] };
  if (accepts(field, undefined)) return Type.Optional(nullable);
  return accepts(field, null) ? nullable : { type };
}

/**
 * Replaces each Standard Schema with a TypeBox schema for the checks that its validator can't make.
 * A schema that coerces accepts values of other types, which would reach the machine unconverted,
 * and a schema for any value accepts an omitted field.
 */
export function toTypeBoxFields(fields: TProperties): TProperties {
  const replace = (field: TSchema): TSchema => {
    // Zod and Valibot name a schema's kind in `type`, and ArkType in `expression`.
    const { type = '', expression } = field as { type?: string; expression?: string };
    if (JSON_TYPES.has(type)) return createOuterSchema(field, type);
    const acceptsAnyValue = type === 'any' || type === 'unknown' || expression === 'unknown';
    // Joi has `required()` to say so.
    const isRequired = acceptsAnyValue && getVendor(field) !== 'joi';
    return isRequired ? Type.Unknown() : Type.Optional(Type.Unknown());
  };
  return Object.fromEntries(
    Object.entries(fields).map(([name, field]) => [
      name,
      getValidator(field) ? replace(field) : field,
    ]),
  );
}

/**
 * Validates fields. Returns the body with the defaults of omitted fields, or an error message.
 *
 * @throws TypeError if a schema is asynchronous.
 */
type FieldValidator = (body: object) => object | string;

/** Creates a validator for the fields that have a Standard Schema, if there are any. */
export function createFieldValidator(
  type: string,
  fields: TProperties,
): FieldValidator | undefined {
  const checks = Object.entries(fields).flatMap(([name, field]) => {
    const validate = getValidator(field);
    if (!validate) return [];
    const run: SyncValidate = (value) =>
      validate(value) ?? refuseAsyncSchema(`the field "${name}" of message type "${type}"`);
    return [{ name, run }];
  });
  if (checks.length === 0) return undefined;
  return (body) => {
    let result: object | string = body;
    for (const { name, run } of checks) {
      result = validateField(result, name, run);
      if (typeof result === 'string') break;
    }
    return result;
  };
}

export function refuseAsyncSchema(subject: string): never {
  throw new TypeError(
    `The schema for ${subject} is asynchronous. Use a synchronous schema, because messages are validated as they arrive.`,
  );
}

type SyncValidate = (value: unknown) => Result;

/** Returns whether a value is valid if each string that `Date.toJSON` could have written is a `Date`. */
function acceptsAsDates(value: unknown, validate: SyncValidate): boolean {
  try {
    const revived = JSON.parse(JSON.stringify(value), (_, part) =>
      // oxlint-disable-next-line no-restricted-globals -- This doesn't read the clock.
      typeof part === 'string' && new Date(part).toJSON() === part ? new Date(part) : part,
    );
    return !validate(revived).issues;
  } catch {
    return false; // The value is nested too deeply.
  }
}

function validateField(body: object, name: string, validate: SyncValidate): object | string {
  const value = getOwn(body as Record<string, unknown>, name);
  if (value === undefined)
    return addDefault(body, name, validate) ?? `the body must have required properties ${name}`;
  const { issues } = validate(value);
  if (!issues || acceptsAsDates(value, validate)) return body;
  // Many clients encode a missing value as `null`.
  const completed = value === null && addDefault(body, name, validate);
  // Standard Schema treats an empty list of issues as a failure too.
  return completed || formatIssue(issues[0] ?? { message: 'is invalid' }, [name]);
}

/** Returns the body with a field's default or without the field, or `undefined` if it is required. */
function addDefault(body: object, name: string, validate: SyncValidate): object | undefined {
  const result = validate(undefined);
  if (result.issues) return undefined;
  const { [name]: _, ...rest } = body as Record<string, unknown>;
  // A default that the schema rejects has passed through a transform, unlike a value that was sent.
  if (result.value === undefined || validate(result.value).issues) return rest;
  // The default must be JSON, because a service writes it to its log.
  return { ...rest, [name]: copyJson(result.value) };
}

/** Formats a Standard Schema's issue, starting with the JSON pointer of the invalid value. */
export function formatIssue(
  { path = [], message }: StandardSchemaV1.Issue,
  parents: string[] = [],
): string {
  const keys = Array.from(path, (segment) =>
    String(typeof segment === 'object' ? segment.key : segment),
  );
  const pointer = [...parents, ...keys].map((key) => `/${key}`).join('');
  return `${pointer || 'the body'} ${message}`;
}
