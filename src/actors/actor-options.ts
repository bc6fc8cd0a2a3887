import { Type } from 'typebox';
import type { PostgresOptions } from './postgres/options.ts';

/** The options of durable actors. */
export interface ActorOptions extends PostgresOptions {
  /** Retention period for finished actors, in hours. Defaults to 24. */
  retention?: number;
  /** Retention period for the idempotency keys that callers choose, in hours. Defaults to 24. */
  keyRetention?: number | undefined;
  /**
   * Number of events to retain in each actor's history. Defaults to 100. Use 0 to disable history.
   */
  history?: number;
  /** Maximum total size of all actor histories, in MB. Defaults to 64. */
  historySize?: number;
  /**
   * URLs of machines in other processes that these actors send events to, as a comma-separated list
   * of `NAME=URL` pairs, such as `warehouse=http://127.0.0.1:4281`.
   */
  remotes?: string;
}

/** @internal Options that an actor service accepts in addition to those of every replicated service. */
export const actorServiceOptions = {
  retention: Type.Number({
    title: 'hours',
    minimum: 0,
    default: 24,
    description: 'retention period for finished actors',
  }),
  keyRetention: Type.Number({
    title: 'hours',
    minimum: 0,
    maximum: 1_000_000,
    default: 24,
    description: 'retention period for the idempotency keys that callers choose',
  }),
  history: Type.Integer({
    title: 'events',
    minimum: 0,
    default: 100,
    description:
      'number of recent events to retain in the history of each actor; 0 disables the history',
  }),
  historySize: Type.Number({
    title: 'MB',
    exclusiveMinimum: 0,
    maximum: 500,
    default: 64,
    description: 'maximum total size of the history of all actors',
  }),
  remotes: Type.String({
    title: 'machine=URL,…',
    default: '',
    description:
      'URLs of actor services in other processes that these actors send events to, such as warehouse=http://127.0.0.1:4281',
  }),
};
