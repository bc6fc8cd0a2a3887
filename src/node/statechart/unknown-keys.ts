import type {
  AnyInvokeConfig,
  AnyStateNode,
  AnyStateNodeConfig,
  AnyTransitionConfig,
} from 'xstate';

/** A key in a machine's configuration that XState ignores. */
export interface UnknownKey {
  owner: 'state' | 'transition' | 'invocation';
  key: string;
  /** The key that the author probably meant. */
  replacement: string | undefined;
}

// These are records, so that a key that XState adds becomes a compile error.
const STATE_KEYS: Record<keyof AnyStateNodeConfig, true> = {
  after: true,
  always: true,
  description: true,
  entry: true,
  exit: true,
  history: true,
  id: true,
  initial: true,
  invoke: true,
  meta: true,
  on: true,
  onDone: true,
  order: true,
  output: true,
  parent: true,
  route: true,
  states: true,
  tags: true,
  target: true,
  type: true,
};
const TRANSITION_KEYS: Record<keyof AnyTransitionConfig, true> = {
  actions: true,
  description: true,
  guard: true,
  meta: true,
  reenter: true,
  target: true,
};
const INVOKE_KEYS: Record<keyof AnyInvokeConfig, true> = {
  id: true,
  input: true,
  onDone: true,
  onError: true,
  onSnapshot: true,
  src: true,
  systemId: true,
};
const KNOWN_KEYS = { state: STATE_KEYS, transition: TRANSITION_KEYS, invocation: INVOKE_KEYS };

const ROOT_KEYS = new Set(['context', 'options', 'schemas', 'types', 'version']);

/** Stately's tools write these keys, and a machine behaves as intended without them. */
const EDITOR_KEYS = new Set([
  'description',
  'meta',
  'predictableActionArguments',
  'preserveActionOrder',
  'schema',
  'tsTypes',
]);

/** Keys of XState 4, and common misspellings. */
const REPLACEMENTS: Record<UnknownKey['owner'], Record<string, string>> = {
  state: { actions: 'entry', data: 'output', onEntry: 'entry', onExit: 'exit' },
  transition: { action: 'actions', cond: 'guard', guards: 'guard' },
  invocation: { data: 'input' },
};

/** Returns the ignored keys of a state, its invocations, and their transitions. */
export function listUnknownKeys({ config, parent }: AnyStateNode): UnknownKey[] {
  const invocations = [config.invoke ?? []].flat();
  const transitions: unknown[] = [
    ...Object.values(config.on ?? {}),
    ...Object.values(config.after ?? {}),
    ...invocations.flatMap(({ onDone, onError, onSnapshot }) => [onDone, onError, onSnapshot]),
    config.always,
    config.initial,
    config.onDone,
    config.route,
  ];
  return [
    ...findInConfig('state', config).filter(({ key }) => parent || !ROOT_KEYS.has(key)),
    ...invocations.flatMap((invocation) => findInConfig('invocation', invocation)),
    ...transitions.flat().flatMap((transition) => findInConfig('transition', transition)),
  ];
}

function findInConfig(owner: UnknownKey['owner'], config: unknown): UnknownKey[] {
  if (typeof config !== 'object' || config === null) return [];
  return Object.entries(config)
    .filter(([key, value]) => !(key in KNOWN_KEYS[owner]) && !isHarmless(key, value))
    .map(([key]) => ({ owner, key, replacement: REPLACEMENTS[owner][key] }));
}

/** XState 4's `internal: true` is the default in XState 5. */
const isHarmless = (key: string, value: unknown) =>
  value === undefined || EDITOR_KEYS.has(key) || (key === 'internal' && value === true);
