import type { Option } from 'commander';
import type { TSchema } from 'typebox';
import { createSchemaOption } from './schema-option.ts';
import { getOptionEnvName } from './option-variable.ts';

/**
 * Creates the command-line options for one schema property. If the schema has a `preferredName`,
 * that name becomes the main flag and `key` remains as an alias. Both flags store their value under
 * `key`. If both environment variables are set, the preferred one wins.
 *
 * @param nodeName The prefix of the environment variables. Omit it to accept only flags.
 */
export function createSchemaOptions(key: string, schema: TSchema, nodeName?: string): Option[] {
  const createOption = (name: string) => {
    const option = createSchemaOption(name, schema);
    return nodeName === undefined ? option : option.env(getOptionEnvName(nodeName, name));
  };
  const original = createOption(key);
  const { preferredName } = schema as { preferredName?: string };
  if (preferredName === undefined) return [original];

  const preferred = createOption(preferredName);
  preferred.attributeName = () => key;
  original.description = `alias for ${preferred.long}`;
  original.default(undefined);
  // Commander would let the alias's variable overwrite the preferred one.
  if (preferred.envVar !== undefined && preferred.envVar in process.env) delete original.envVar;
  return [preferred, original];
}
