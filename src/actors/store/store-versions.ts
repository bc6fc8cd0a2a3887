/**
 * The store version that introduced each behavior. A command must have the same effect on every
 * node and in every replay, so it uses only the behaviors of the version in its `Moment`.
 * Version 5 marks a machine with shards, which only PostgreSQL has.
 */
export const SINCE_VERSION = {
  digests: 2,
  erasure: 3,
  unhandledKeys: 3,
  creationTimes: 4,
  lastGone: 4,
  deliveries: 4,
  textDiffs: 4,
  keyRetention: 6,
  newestRecord: 6,
  pastVersions: 6,
  erasedKeys: 7,
};
