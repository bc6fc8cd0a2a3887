// Standard Schemas for a node's options, as in `options: { fanout: z.number().default(4) }`.
import type { StandardJSONSchemaV1, StandardSchemaV1 } from '@standard-schema/spec';
import { type Static, type TObject, type TProperties, type TSchema, Type } from 'typebox';
import { formatIssue, getValidator } from './field-schemas.ts';
import { isStandardSchema, type Shape } from './shape.ts';

/** The values that a node's machine gets for its option schemas. */
export type OptionValues<O extends Shape> =
  O extends StandardSchemaV1<unknown, infer Output>
    ? Output
    : O extends TProperties
      ? [StandardKeys<O>] extends [never]
        ? Static<TObject<O>>
        : Static<TObject<Omit<O, StandardKeys<O>>>> & { [K in StandardKeys<O>]: FieldOutput<O[K]> }
      : never;

type StandardKeys<O> = {
  [K in keyof O]: O[K] extends StandardSchemaV1 | readonly unknown[] ? K : never;
}[keyof O];

// ArkType's `optional()` and `default()` return a tuple, which isn't a schema itself.
type FieldOutput<F> = F extends readonly [
  StandardSchemaV1<unknown, infer Output>,
  infer Kind,
  ...unknown[],
]
  ? Output | (Kind extends '?' ? undefined : never)
  : F extends StandardSchemaV1<unknown, infer Output>
    ? Output
    : never;

type Values = Record<string, unknown>;

/** The JSON Schema keywords that decide how a flag is parsed and described. */
const FLAG_KEYWORDS = new Set(['type', 'enum', 'items', 'title', 'description']);

/**
 * Converts a node's option schemas to the TypeBox schema from which its flags are built. `parse`
 * applies the defaults and transforms of Standard Schemas to the values of those flags.
 */
export function readOptionSchemas(shape: Shape): {
  options: TObject;
  parse(values: Values): Values;
} {
  const fields = isStandardSchema(shape) ? listFields(shape) : shape;
  const entries = Object.entries(fields);
  const options = Type.Object(
    Object.fromEntries(entries.map(([name, field]) => [name, toFlagSchema(name, field)])),
  );
  const parse = (values: Values) => {
    if (isStandardSchema(shape)) {
      const given = Object.entries(values).filter(([, value]) => value !== undefined);
      return getOutput(validate(shape, Object.fromEntries(given))) as Values;
    }
    const standard = entries.filter(([, field]) => getValidator(field));
    const parsed = standard.map(([name, field]) => [
      name,
      getOutput(validate(field, values[name]), name),
    ]);
    return { ...values, ...Object.fromEntries(parsed) };
  };
  return { options, parse };
}

/** Standard Schema can't list an object's fields, but Zod, Valibot, and JSON Schema can. */
function listFields(schema: StandardSchemaV1): TProperties {
  const { shape, entries } = schema as { shape?: TProperties; entries?: TProperties };
  const fields = shape ?? entries;
  if (typeof fields === 'object') return fields;
  const { properties } = toJsonSchema(schema) as { properties?: TProperties };
  // The schema itself supplies the defaults, and rejects a missing option.
  if (properties)
    return Object.fromEntries(
      Object.entries(properties).map(([name, field]) => [name, Type.Optional(field)]),
    );
  throw new TypeError(
    "The fields of the node's options schema can't be listed. Give each option its own schema, as in options: { fanout: z.number().default(4) }.",
  );
}

function toFlagSchema(name: string, field: TSchema): TSchema {
  if (!getValidator(field)) return field;
  const omitted = validate(field, undefined);
  if (omitted.issues)
    throw new TypeError(
      `The option "${name}" has no default, but defineNode() creates the machine before it has any values. Give the schema a default, or make it optional.`,
    );
  const fallback = omitted.value;
  const json = { type: getTypeOfDefault(fallback), ...toJsonSchema([field].flat()[0]!) };
  const keywords = Object.entries(json).filter(
    ([key, value]) => FLAG_KEYWORDS.has(key) && value !== undefined,
  );
  // The default is parsed like any other value, so the output of a transform can't be the default.
  const again = validate(field, fallback);
  const isInput = !again.issues && JSON.stringify(again.value) === JSON.stringify(fallback);
  const flag = Type.Refine(
    Type.Unsafe({ ...Object.fromEntries(keywords), ...(isInput && { default: fallback }) }),
    (value) => !validate(field, value).issues,
    (value) => `is invalid: ${validate(field, value).issues?.[0]?.message}`,
  );
  return Type.Optional(flag);
}

/** For a library without JSON Schema, the default shows whether a flag is a switch or a list. */
function getTypeOfDefault(fallback: unknown): string | undefined {
  if (Array.isArray(fallback)) return 'array';
  return typeof fallback === 'boolean' ? 'boolean' : undefined;
}

function toJsonSchema(schema: object): Values {
  try {
    return (schema as StandardJSONSchemaV1)['~standard'].jsonSchema.input({
      target: 'draft-2020-12',
    });
  } catch {
    return {}; // The library has no converter, or JSON Schema can't express this schema.
  }
}

function validate(schema: object, value: unknown): StandardSchemaV1.Result<unknown> {
  const result = getValidator(schema)!(value);
  if (result) return result;
  throw new TypeError("The schema of a node's option is asynchronous. Use a synchronous schema.");
}

function getOutput(result: StandardSchemaV1.Result<unknown>, ...path: string[]): unknown {
  if (!result.issues) return result.value;
  const issue = formatIssue(result.issues[0] ?? { message: 'is invalid' }, path);
  throw new TypeError(`Invalid node options: ${issue.replace(/^the body /, '')}`);
}
