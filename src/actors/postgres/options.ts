import { UsageError } from '../../node/wire/usage-error.ts';
import { SLOT_COUNT } from '../state/slot.ts';
import type { PostgresPool } from './connection/pool.ts';

/** The options of durable actors that are stored in PostgreSQL. */
export interface PostgresOptions {
  /** Stores actors in PostgreSQL: a URL such as `postgres://USER:PASSWORD@HOST/DATABASE`, or a `Pool` from `pg`. */
  postgres?: string | PostgresPool | undefined;
  /** The PostgreSQL schema that holds the tables. Defaults to `maelstate`. */
  postgresSchema?: string | undefined;
  /** With PostgreSQL, divides the actors into this many shards, up to 16, so that several processes run them. */
  shards?: number | undefined;
  /** With PostgreSQL, how long after the owner crashes a standby takes over, in milliseconds. Defaults to 3,000. */
  leaseTimeout?: number | undefined;
  /**
   * With a PostgreSQL URL, how long the owner keeps its lease while its event loop is blocked, in
   * milliseconds. Defaults to 30,000.
   */
  stallTimeout?: number | undefined;
  /** With PostgreSQL, the memory for actors that no request is using, in MB. Defaults to 32. */
  cacheSize?: number | undefined;
}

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
} as const satisfies Partial<Record<keyof PostgresOptions, NumberSchema>>;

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
  options: PostgresOptions,
  nameOf: (option: string) => string,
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
