import { ANOMALIES } from './anomalies/anomaly-types.ts';

/**
 * A consistency model from Elle 0.2.2. The names and implications follow Adya ("Weak Consistency",
 * 1999), Bailis et al. ("Highly Available Transactions", 2013), and Cerone, Bernardi, and Gotsman
 * ("A Framework for Transactional Consistency Models with Atomic Visibility", 2015).
 */
interface ConsistencyModel {
  aliases?: string[];
  /** The weaker models that this model directly implies. */
  implies?: string[];
}

const MODELS: Record<string, ConsistencyModel> = {
  'strong-serializable': {
    aliases: ['strict-serializable', 'PL-SS'],
    implies: ['strong-session-serializable', 'strong-snapshot-isolation', 'linearizable'],
  },
  'strong-session-serializable': {
    implies: ['serializable', 'strong-session-snapshot-isolation'],
  },
  serializable: {
    aliases: ['conflict-serializable', 'PL-3'],
    implies: ['repeatable-read', 'snapshot-isolation', 'update-serializable', 'view-serializable'],
  },
  'strong-snapshot-isolation': {
    implies: ['strong-session-snapshot-isolation', 'strong-read-committed'],
  },
  'strong-session-snapshot-isolation': {
    implies: ['snapshot-isolation', 'strong-session-read-committed'],
  },
  'snapshot-isolation': {
    aliases: ['PL-SI'],
    implies: [
      'forward-consistent-view',
      'monotonic-atomic-view',
      'monotonic-snapshot-read',
      'parallel-snapshot-isolation',
      'prefix',
    ],
  },
  'update-serializable': { aliases: ['PL-3U'], implies: ['forward-consistent-view'] },
  'forward-consistent-view': { aliases: ['PL-FCV'], implies: ['consistent-view'] },
  'consistent-view': { aliases: ['PL-2+'], implies: ['cursor-stability', 'monotonic-view'] },
  'repeatable-read': {
    aliases: ['PL-2.99'],
    implies: ['cursor-stability', 'monotonic-atomic-view'],
  },
  'cursor-stability': { aliases: ['PL-CS'], implies: ['read-committed'] },
  'monotonic-view': { aliases: ['PL-2L'], implies: ['read-committed'] },
  'monotonic-atomic-view': { implies: ['read-committed'] },
  'monotonic-snapshot-read': { aliases: ['PL-MSR'], implies: ['read-committed'] },
  'read-committed': { aliases: ['PL-2'], implies: ['read-uncommitted'] },
  'read-uncommitted': { aliases: ['PL-1'] },
  'strong-read-committed': {
    aliases: ['strong-PL-2'],
    implies: ['strong-session-read-committed', 'strong-read-uncommitted'],
  },
  'strong-read-uncommitted': {
    aliases: ['strong-PL-1'],
    implies: ['strong-session-read-uncommitted'],
  },
  'strong-session-read-committed': {
    aliases: ['strong-session-PL-2'],
    implies: ['read-committed', 'strong-session-read-uncommitted'],
  },
  'strong-session-read-uncommitted': {
    aliases: ['strong-session-PL-1'],
    implies: ['read-uncommitted'],
  },
  'parallel-snapshot-isolation': { implies: ['causal-cerone', 'update-atomic'] },
  prefix: { implies: ['causal-cerone'] },
  'causal-cerone': { implies: ['read-atomic'] },
  'update-atomic': { aliases: ['ROLA'], implies: ['read-atomic'] },
  'read-atomic': { implies: ['monotonic-atomic-view'] },
  linearizable: { implies: ['sequential'] },
  sequential: { implies: ['causal'] },
  causal: { implies: ['writes-follow-reads', 'PRAM'] },
  PRAM: { implies: ['monotonic-reads', 'monotonic-writes', 'read-your-writes'] },
  'monotonic-reads': {},
  'monotonic-writes': {},
  'read-your-writes': {},
  'writes-follow-reads': {},
  'view-serializable': {},
  '1SR': {},
  'session-serializable': {},
};

/** The best-known isolation levels, strongest first. Messages prefer these to the others. */
export const WELL_KNOWN_MODELS = [
  'strong-serializable',
  'serializable',
  'snapshot-isolation',
  'repeatable-read',
  'read-committed',
  'read-uncommitted',
];

const CANONICAL_NAMES = new Map<string, string>(
  Object.entries(MODELS).flatMap(([model, { aliases = [] }]) =>
    [model, ...aliases].map((name): [string, string] => [name, model]),
  ),
);

/** Every name that `--consistency-models` accepts, including aliases. */
export const CONSISTENCY_MODEL_NAMES: readonly string[] = [...CANONICAL_NAMES.keys()];

/**
 * Converts model names and aliases to canonical names, preserving order and removing duplicates.
 */
export function toCanonicalModels(names: readonly string[]): string[] {
  return [...new Set(names.map((name) => CANONICAL_NAMES.get(name) as string))];
}

/** Returns the given models and all the models that they transitively imply. */
export function getImpliedModels(models: Iterable<string>): Set<string> {
  const implied = new Set(models);
  for (const model of implied)
    for (const weaker of MODELS[model]?.implies ?? []) implied.add(weaker);
  return implied;
}

/** Returns the anomaly types that any of the given models prohibits. */
export function getProhibitedAnomalies(models: Iterable<string>): Set<string> {
  const implied = getImpliedModels(models);
  const types = Object.entries(ANOMALIES);
  return new Set(
    types.filter(([, { rulesOut }]) => rulesOut.some((m) => implied.has(m))).map(([type]) => type),
  );
}

/**
 * Returns the consistency models that the given anomaly types rule out.
 *
 * @returns The weakest such models in `not` and the rest in `also-not`, each sorted by name.
 */
export function getRuledOutModels(types: Iterable<string>): {
  not: string[];
  'also-not': string[];
} {
  const direct = new Set([...types].flatMap((type) => ANOMALIES[type]?.rulesOut ?? []));
  const ruledOut = Object.keys(MODELS).filter((model) =>
    [...getImpliedModels([model])].some((weaker) => direct.has(weaker)),
  );
  const isWeakest = (model: string) =>
    ![...getImpliedModels([model])].some((weaker) => weaker !== model && ruledOut.includes(weaker));
  return {
    not: ruledOut.filter(isWeakest).toSorted(compareCodeUnits),
    'also-not': ruledOut.filter((model) => !isWeakest(model)).toSorted(compareCodeUnits),
  };
}

function compareCodeUnits(a: string, b: string): number {
  return a < b ? -1 : a > b ? 1 : 0;
}
