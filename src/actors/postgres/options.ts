import type { TSchema } from 'typebox';
import type { NodeDefinition } from '../../node/api/define-node.ts';
import { UsageError } from '../../node/wire/usage-error.ts';
import { SLOT_COUNT } from '../state/slot.ts';
import type { ServiceStartOptions } from '../../service/lifecycle/start-options.ts';

/** Returns an option's name as the user writes it. */
export type OptionNamer = (option: keyof ServiceStartOptions | 'dataDir') => string;

const DAY_MS = 24 * 3_600_000;
const MB = 1_000_000;

interface NumberSchema {
  type?: 'integer';
  /** The unit. */
  title: string;
  minimum: number;
  maximum: number;
  default: number | undefined;
  description: string;
}

/** The numeric options that apply only to PostgreSQL. */
export const postgresOptions = {
  shards: {
    type: 'integer',
    title: 'count',
    minimum: 1,
    maximum: SLOT_COUNT,
    default: undefined,
    description:
      'number of parts into which the actors are divided, so that several processes run them',
  },
  leaseTimeout: {
    title: 'ms',
    minimum: 1000,
    maximum: DAY_MS,
    default: 3000,
    description: 'how long after the owner crashes a standby takes over',
  },
  stallTimeout: {
    title: 'ms',
    minimum: 0,
    maximum: DAY_MS,
    default: 30_000,
    description: 'how long the owner keeps its lease while its event loop is blocked',
  },
  cacheSize: {
    title: 'MB',
    minimum: 0,
    maximum: 1_000_000,
    default: 32,
    description: 'memory for actors that no request is using',
  },
} as const satisfies Partial<Record<keyof ServiceStartOptions, NumberSchema>>;

export const POSTGRES_OPTION_NAMES = Object.keys(
  postgresOptions,
) as (keyof typeof postgresOptions)[];

/** The values of `postgresOptions`, with defaults, in milliseconds and bytes. */
export interface PostgresSettings {
  /** Absent if the machine has no shards. */
  shardCount: number | undefined;
  leaseMs: number;
  stallMs: number;
  cacheBytes: number;
}

/** @throws UsageError if an option is invalid */
export function resolvePostgresOptions(
  options: ServiceStartOptions,
  nameOf: OptionNamer,
): PostgresSettings {
  const resolve = (name: keyof typeof postgresOptions): number => {
    const schema: NumberSchema = postgresOptions[name];
    const { title, minimum, maximum } = schema;
    const value: unknown = options[name] ?? schema.default;
    const mustBeInteger = schema.type === 'integer';
    const isInRange = typeof value === 'number' && value >= minimum && value <= maximum;
    if (isInRange && (!mustBeInteger || Number.isInteger(value))) return value;
    throw new UsageError(
      `Invalid ${nameOf(name)}: expected ${mustBeInteger ? 'an integer' : 'a number'} from ${minimum} to ${maximum} (${title}).`,
    );
  };
  return {
    shardCount: options.shards === undefined ? undefined : resolve('shards'),
    leaseMs: resolve('leaseTimeout'),
    stallMs: resolve('stallTimeout'),
    cacheBytes: resolve('cacheSize') * MB,
  };
}

/** Removes the default and the maximum of `maxState`, which exist because Raft keeps the state in memory. */
export function withoutStateLimit(definition: NodeDefinition): NodeDefinition {
  const { options, actors } = definition;
  if (actors === undefined) return definition;
  const { maximum: _, ...limit } = options.properties['maxState'] as TSchema & { maximum?: number };
  const maxState = { ...limit, default: undefined };
  const required = options.required?.filter((name) => name !== 'maxState');
  const unlimited = { ...options, required, properties: { ...options.properties, maxState } };
  // The result inherits every other member from the definition.
  return Object.create(definition, { options: { value: unlimited } }) as NodeDefinition;
}
