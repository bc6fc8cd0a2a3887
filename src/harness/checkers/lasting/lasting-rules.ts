/** What `--no-heal` requires of a workload. */
export interface LastingRule {
  /**
   * Returns a final operation, which shows that a node still serves requests.
   *
   * @param key A key that no other operation uses, so that a conflict can't make this one fail.
   */
  createFinalOperation(key: number): { f: string; value: unknown };
  /** The type of data on which the nodes of a component must agree, if any. */
  converges?: 'set' | 'counter';
}

const read = () => ({ f: 'read', value: null });

/** The built-in workloads that support `--no-heal`, by name. */
export const LASTING_RULES: ReadonlyMap<string, LastingRule> = new Map<string, LastingRule>([
  ['broadcast', { createFinalOperation: read, converges: 'set' }],
  ['echo', { createFinalOperation: (key) => ({ f: 'echo', value: `Please echo ${key}` }) }],
  ['g-counter', { createFinalOperation: read, converges: 'counter' }],
  ['g-set', { createFinalOperation: read, converges: 'set' }],
  ['lin-kv', { createFinalOperation: (key) => ({ f: 'write', value: [key, 1] }) }],
  ['pn-counter', { createFinalOperation: read, converges: 'counter' }],
  [
    'txn-list-append',
    { createFinalOperation: (key) => ({ f: 'txn', value: [['append', key, 1]] }) },
  ],
  ['txn-rw-register', { createFinalOperation: (key) => ({ f: 'txn', value: [['w', key, 1]] }) }],
  ['unique-ids', { createFinalOperation: () => ({ f: 'generate', value: null }) }],
]);
