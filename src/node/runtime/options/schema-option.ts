import { InvalidArgumentError, Option } from 'commander';
import type { TSchema } from 'typebox';
import { Check, Errors } from 'typebox/schema';
import { toKebabCase } from './option-variable.ts';
import { parseNumberArgument } from './number-argument.ts';

/** The JSON Schema keywords that are used to build a command-line option. */
interface OptionSchema {
  type?: string;
  title?: string;
  description?: string;
  default?: unknown;
  minimum?: number;
  exclusiveMinimum?: number;
  maximum?: number;
  exclusiveMaximum?: number;
  enum?: unknown[];
  anyOf?: { type?: string; const?: unknown }[];
  items?: OptionSchema;
  /**
   * Overrides the generated description of valid values. It completes the error message "It must be
   * …".
   */
  expected?: string;
}

/**
 * Creates a command-line option from a schema. The schema's `title` is the value's placeholder in
 * help, and its unit for durations. List options accept comma-separated values and can be repeated.
 *
 * @param key The option's camelCase name, such as `gossipInterval` for `--gossip-interval`.
 */
export function createSchemaOption(key: string, schema: TSchema & OptionSchema): Option {
  const { type, title = type, description = '', default: defaultValue } = schema;
  const flag = `--${toKebabCase(key)}`;
  const isSwitch = type === 'boolean';
  const option = new Option(isSwitch ? flag : `${flag} <${title ?? 'value'}>`, description);
  // Commander would store `noRetry` as `retry: false`, and `maxRTT` under another name.
  option.negate = false;
  option.attributeName = () => key;
  option.default(
    defaultValue,
    Array.isArray(defaultValue) ? defaultValue.join(',') || 'none' : undefined,
  );
  const choices = getChoices(schema);
  if (choices) {
    // `choices` lists the values in the help text and installs a case-sensitive parser.
    const check = option.choices(choices).parseArg;
    return option.argParser((text, previous) => check?.(normalizeChoice(text, choices), previous));
  }
  return isSwitch ? option : option.argParser(createParser(schema));
}

/**
 * Returns the choice that matches `text` case-insensitively, or the trimmed text if none matches.
 */
function normalizeChoice(text: string, choices: readonly string[] = []): string {
  const word = text.trim().toLowerCase();
  return choices.find((choice) => choice.toLowerCase() === word) ?? text.trim();
}

function getChoices({ enum: values, anyOf }: OptionSchema): string[] | undefined {
  const choices = values ?? anyOf?.map((variant) => variant.const);
  return choices?.every((choice) => typeof choice === 'string') ? choices : undefined;
}

function createParser(schema: TSchema & OptionSchema) {
  return (text: string, previous: unknown): unknown => {
    const value = parseCandidates(text, schema).find((candidate) => Check(schema, candidate));
    // The first occurrence of a list option replaces the default, and later occurrences append.
    const shouldAppend = Array.isArray(value) && previous !== schema.default && value.length > 0;
    if (shouldAppend) return [...new Set([...((previous as unknown[]) ?? []), ...value])];
    if (value !== undefined) return value;
    throw new InvalidArgumentError(`It ${describeExpectedValue(schema, text)}.`);
  };
}

/**
 * Returns the possible interpretations of an argument. For example, `7` can be a number or a
 * string.
 */
function parseCandidates(text: string, { type, title, items }: OptionSchema): unknown[] {
  if (type === 'array') {
    const choices = items && getChoices(items);
    const list = [...new Set(text.split(',').map((item) => normalizeChoice(item, choices)))];
    // `none` means an empty list, unless the schema accepts it as an item.
    if (text.trim().toLowerCase() === 'none') return [list, []];
    return [list, list.map((item) => parseNumberArgument(item, title, false) ?? item)];
  }
  if (type === undefined && /^(true|false)$/.test(text)) return [text, text === 'true'];
  const number =
    type === 'string' ? undefined : parseNumberArgument(text, title, type === 'integer');
  return number === undefined ? [text] : [number, text];
}

/** Describes the valid values for an error message, in the form "must be …". */
function describeExpectedValue(schema: TSchema & OptionSchema, text: string): string {
  const { type, expected, items } = schema;
  if (expected) return `must be ${expected}`;
  // If a value has the right type, only its refinement can say what is wrong.
  const [, [refusal]] = Errors(schema, parseCandidates(text, schema)[0]);
  if (refusal?.keyword === '~refine') return refusal.message;
  if (type === 'number' || type === 'integer')
    return `must be ${describeRange(schema)}${formatCommaHint(text)}`;
  const choices = items && getChoices(items);
  if (choices) return `must be one or more of ${choices.join(', ')}, separated by commas`;
  const [, errors] = Errors(schema, text);
  return errors[0]?.message ?? 'is not valid';
}

function describeRange(schema: OptionSchema): string {
  const { type, minimum, exclusiveMinimum, maximum, exclusiveMaximum } = schema;
  const bounds = [
    exclusiveMinimum === undefined ? [] : [`greater than ${exclusiveMinimum}`],
    minimum === undefined ? [] : [`greater than or equal to ${minimum}`],
    exclusiveMaximum === undefined ? [] : [`less than ${exclusiveMaximum}`],
    maximum === undefined ? [] : [`less than or equal to ${maximum}`],
  ].flat();
  const kind = type === 'integer' ? 'an integer' : 'a number';
  return [kind, bounds.join(' and ')].filter(Boolean).join(' ');
}

/**
 * Returns a hint for a number that contains a comma, which could be a thousands separator or a
 * decimal comma.
 */
function formatCommaHint(text: string): string {
  return /^\d+,\d+$/.test(text.trim())
    ? `, without a comma: ${text.replace(',', '')} or ${text.replace(',', '.')}`
    : '';
}
