import { type Model, REFUSED } from './model.ts';

/** An operation on a lock. */
export interface LockInput {
  f: 'acquire' | 'release';
  /** The lock's name. Each lock is checked independently. */
  lock?: string | number;
  /** The caller. If set, only the owner that acquired the lock may release it. */
  owner?: string | number;
}

/** The lock's owner: `null` if the lock is free, or `''` if it was acquired without an owner. */
type Holder = string | number | null;

/**
 * A model of a mutex. Failed operations must be excluded, which `linearizable` does by default.
 *
 * @example
 * linearizable(lockModel, {
 *   input: ({ f, asked }) => ({ f: f as 'acquire' | 'release', lock: String(asked) }),
 * });
 */
export const lockModel: Model<Holder, LockInput, never> = {
  name: 'lock',
  initial: null,
  step(holder, { f, owner = '' }) {
    if (f === 'acquire') return holder === null ? owner : REFUSED;
    return holder === owner ? null : REFUSED;
  },
  partition: ({ lock }) => lock ?? '',
  describe: ({ f, owner }) => (owner === undefined ? f : `${f} by ${owner}`),
  describeState: (holder) => {
    if (holder === null) return 'free';
    return holder === '' ? 'held' : `held by ${holder}`;
  },
};
