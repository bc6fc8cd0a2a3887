import type { AccountLimits } from '@nats-io/jetstream';

/** The part of the response to `$JS.API.INFO` that says how an account can store data. */
export interface JetStreamAccount {
  domain?: string;
  limits: AccountLimits;
  /** Replaces `limits` if the account has limits for each number of replicas, such as `R3`. */
  tiers?: Partial<Record<`R${number}`, { limits: AccountLimits }>>;
}

/** The server reserves a stream's `max_bytes`, so a new stream leaves most of the account to others. */
const MAX_INITIAL_BYTES = 64_000_000;
const ACCOUNT_SHARE = 1 / 16;

export const getLimits = (account: JetStreamAccount, replicas: number): AccountLimits =>
  account.tiers?.[`R${replicas}`]?.limits ?? account.limits;

/** JetStream writes "unlimited" as 0 or -1. */
export const toLimit = (bytes: number | undefined): number =>
  bytes !== undefined && bytes > 0 ? bytes : Infinity;

/** Returns the `max_bytes` setting of a new stream, if the account requires one. */
export function getInitialSize(limits: AccountLimits): { max_bytes?: number } {
  if (!limits.max_bytes_required) return {};
  const share = Math.ceil(toLimit(limits.max_storage) * ACCOUNT_SHARE);
  const allowed = toLimit(limits.storage_max_stream_bytes);
  return { max_bytes: Math.min(MAX_INITIAL_BYTES, share, allowed) };
}
