import { InvalidArgumentError, Option } from 'commander';
import type { TSchema } from 'typebox';
import { Check, Errors } from 'typebox/schema';
import { toKebabCase } from './option-variable.ts';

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
    return text.trim().toLowerCase() === 'none' ? [list, []] : [list];
  }
  const number =
    type === 'string' ? undefined : parseNumberArgument(text, title, type === 'integer');
  return number === undefined ? [text] : [number, text];
}

/** Describes the valid values for an error message, in the form "must be …". */
function describeExpectedValue(schema: TSchema & OptionSchema, text: string): string {
  const { type, expected, items } = schema;
  if (expected) return `must be ${expected}`;
  if (type === 'number' || type === 'integer')
    return `must be ${describeRange(schema)}${formatCommaHint(text)}`;
  const choices = items && getChoices(items);
  if (choices) return `must be one or more of ${choices.join(', ')}, separated by commas`;
  return Errors(schema, text)[1][0]?.message ?? 'is not valid';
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

/** The length of each time unit in milliseconds. */
const MS_PER_UNIT: Record<string, number> = {
  ms: 1,
  s: 1000,
  min: 60_000,
  h: 3_600_000,
  hours: 3_600_000,
  d: 86_400_000,
};

/** Integers with thousands separators. */
const GROUPED_INTEGER = /^\d{1,3}(,\d{3})+$/;

/**
 * Parses a number such as `20`. Durations can have a unit (`20s`, `500ms`, `2min`), and integers
 * can have thousands separators (`1,000`). Returns `undefined` if the text is invalid.
 *
 * @param unit The unit of the result, such as `s`.
 */
export function parseNumberArgument(
  text: string,
  unit = '',
  isInteger = false,
): number | undefined {
  const word = text.trim();
  if (isInteger && GROUPED_INTEGER.test(word)) return Number(word.replaceAll(',', ''));
  const [, digits, suffix = ''] = /^([\d.]+) ?([a-z]+)$/i.exec(word) ?? [];
  const [from, to] = [suffix, unit].map((name) => MS_PER_UNIT[name.toLowerCase()]);
  const isTime = from !== undefined && to !== undefined;
  const number = isTime ? (Number(digits) * from) / to : Number(word);
  return word === '' || Number.isNaN(number) ? undefined : number;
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
