import { statSync } from 'node:fs';
import { InvalidArgumentError } from 'commander';
import { type TSchema, Type } from 'typebox';
import { createSchemaOption } from '../../node/runtime/options/schema-option.ts';
import { DEFAULT_STORE } from '../../harness/results/run-writer.ts';

// Parsers for option values. Each throws an InvalidArgumentError that describes the expected value,
// and Commander adds the option name and the actual value.

/** Parses a directory of saved runs. The default directory doesn't have to exist. */
export function parseFolder(text: string): string {
  const isFolder = statSync(text, { throwIfNoEntry: false })?.isDirectory();
  if (isFolder || text === DEFAULT_STORE) return text;
  throw new InvalidArgumentError(`Expected a directory of saved runs, such as ${DEFAULT_STORE}.`);
}

/** Parses an HTTP or HTTPS URL. */
export function parseWebAddress(text: string): string {
  if (URL.canParse(text) && ['http:', 'https:'].includes(new URL(text).protocol)) return text;
  throw new InvalidArgumentError('Expected a URL that starts with http:// or https://.');
}

/** Creates the parser of a number with a schema. */
function createNumberParser(schema: TSchema): (text: string) => number {
  const { parseArg } = createSchemaOption('number', schema);
  return (text) => parseArg?.(text, undefined) as never;
}

export const parsePositive = createNumberParser(Type.Number({ exclusiveMinimum: 0 }));

/** Parses a non-negative time into seconds. Accepts a unit, such as `500ms`. */
export const parseTime = createNumberParser(Type.Number({ title: 's', minimum: 0 }));

/** A duration in seconds, or with a unit. */
export const parseDuration = createNumberParser(Type.Number({ title: 's', exclusiveMinimum: 0 }));

/** A count; its maximum is the longest possible array. */
export const parseCount = createNumberParser(Type.Integer({ minimum: 1, maximum: 2 ** 32 - 1 }));

/** A TCP port; 0 means any free one. */
export const parsePort = createNumberParser(Type.Integer({ minimum: 0, maximum: 65_535 }));
