/**
 * Maps each example that `maelstate new --like` can copy to the workload that tests it. These
 * examples import only this package. Application services and the durable `order` machine have no
 * workload.
 */
export const templates = {
  echo: 'echo',
  'unique-ids': 'unique-ids',
  'simple-gossip': 'broadcast',
  locks: undefined,
  flags: undefined,
  order: undefined,
};

/** The name of an example that `maelstate new --like` can copy. */
export type Template = keyof typeof templates;
