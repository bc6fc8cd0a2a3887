import { Random } from '../../../src/harness/cluster/time/random.ts';

/*
 * A case is plain data, so that it can be shrunk and printed. Shrinking may remove any optional
 * property and any array element.
 */

export const EVENT_TYPES = ['A', 'B', 'C.x', 'D'];

/** The root declares this event with an empty transition, and nothing else mentions it. */
export const IGNORED_EVENT = 'IGNORED';

/** The logic of a child. `build-machine.ts` implements each kind. */
export interface LogicSpec {
  kind: (typeof LOGIC_KINDS)[number];
  event: string;
  period: number;
  machine?: StateSpec;
  /** A ticker sends this event right after the first one. */
  second?: string;
  fails?: boolean;
}

export interface ActionSpec {
  kind: (typeof ACTION_KINDS)[number];
  event: string;
  /** `self`, `parent`, a child's ID, or a `systemId`, which starts with `@`. */
  to: string;
  slot: string;
  delay?: number;
  timerId?: string;
  /** How a custom action is declared. By default, it is a named action. */
  style?: 'inline' | 'enqueued';
  /** `unnamed` omits the ID of a spawned child, and `replaces` doesn't stop its predecessor. */
  naming?: 'unnamed' | 'replaces';
  /** `unchecked` fails the actor if the `systemId` is in use. */
  systemId?: 'ifFree' | 'unchecked';
  syncSnapshot?: boolean;
}

export interface TransitionSpec {
  /** An event type, a delay, `always`, or a handler such as `onDone`. */
  trigger: string | number;
  target?: string;
  /** The transition is enabled if the number of transitions so far leaves a remainder of 1. */
  modulus?: number;
  /** An eventless transition is enabled only during this event. */
  during?: string;
  reenter?: boolean;
  actions?: ActionSpec[];
  /** The transition is `{}`, which ignores the event. */
  isEmpty?: boolean;
  /** The descriptor is a partial wildcard: `A.*` for `A`, and `C.*` for `C.x`. */
  isWildcard?: boolean;
  /** The guard is an operand of `and`, `or`, and `not`. */
  isCombined?: boolean;
}

export interface StateSpec {
  id: string;
  type?: 'parallel' | 'final' | 'history';
  isDeep?: boolean;
  states?: StateSpec[];
  entry?: ActionSpec[];
  exit?: ActionSpec[];
  transitions?: TransitionSpec[];
  invoke?: { id: string; logic: LogicSpec; hasSystemId?: boolean; transitions?: TransitionSpec[] };
  /** The logic that each slot spawns. Only on the root of a machine. */
  slots?: Record<string, LogicSpec>;
  /** Whether `context` is a literal instead of a factory. Only on the root of a machine. */
  hasLiteralContext?: boolean;
  /** Whether `assign` changes the context's arrays in place. Only on the root of a machine. */
  updatesInPlace?: boolean;
  /** Whether the keys and IDs of the states have dots. Only on the root of a machine. */
  hasDots?: boolean;
}

export type Step =
  /** Sends the events concurrently. */
  | { kind: 'send'; events: string[] }
  /** Sends an event, and crashes between its commit and its side effects. */
  | { kind: 'crash'; event: string }
  /** Sends an event that makes the hub take a transition and is then rejected. */
  | { kind: 'reject'; event: string }
  | { kind: 'pass'; ms: number }
  /** Repeats the last event that was taken, with the same idempotency key. */
  | { kind: 'duplicate' }
  | { kind: 'restart' };

export interface Case {
  root: StateSpec;
  /** A child machine that every actor can find with `system.get('@hub')`. */
  hub?: StateSpec;
  steps: Step[];
  /** Whether the actor is evicted from the cache after every commit. */
  evicts?: boolean;
  /** Whether a second actor gets the same requests from another tenant at the same time. */
  hasTwin?: boolean;
}

const WATCHER_KINDS = ['reader', 'waitFor', 'subscriber', 'listener'] as const;
const LOGIC_KINDS = [
  ...WATCHER_KINDS,
  'machine',
  'promise',
  'ticker',
  'greeter',
  'echo',
  'transition',
  'observable',
  'eventObservable',
] as const;
const ACTION_KINDS = [
  'raise',
  'sendTo',
  'sendParent',
  'forwardTo',
  'reply',
  'cancel',
  'emit',
  'log',
  'peek',
  'note',
  'refSend',
  'spawn',
  'spawnChild',
  'stopChild',
] as const;
const FEATURES = [
  ...LOGIC_KINDS,
  ...ACTION_KINDS,
  'parallel',
  'history',
  'final',
  'always',
  'after',
  'delay',
  'systemId',
  'onSnapshot',
  'restart',
  'crash',
  'reject',
  'duplicate',
  'concurrent',
  'evicts',
  'twin',
  'literalContext',
  'inPlace',
  'emptyTransition',
  'wildcard',
  'combinedGuard',
  'dots',
] as const;
type Feature = (typeof FEATURES)[number];

/** The number of milliseconds in one unit of a delay or period. */
export const UNIT_MS = 10_000;

/** Generates a case that uses about half of the features, so that one bug doesn't hide the others. */
export function generateCase(seed: number): Case {
  const random = Random.fromSeed(seed);
  const chance = (probability: number) => random.index(1000) < probability * 1000;
  const features = new Set(FEATURES.filter(() => chance(0.55)));
  const has = (feature: Feature, probability = 1) => features.has(feature) && chance(probability);
  const pick = <const T>(choices: readonly T[]) => random.pick(choices);
  const upTo = <T>(max: number, create: () => T | undefined) =>
    Array.from({ length: random.index(max + 1) }, create).filter((item) => item !== undefined);
  const oneToThree = () => 1 + random.index(3);
  let count = 0;

  function generateLogic(depth: number, isInHub: boolean): LogicSpec | undefined {
    const isWatcher = (kind: string) => (WATCHER_KINDS as readonly string[]).includes(kind);
    const kinds = LOGIC_KINDS.filter(
      (kind) => has(kind) && !(kind === 'machine' && depth > 1) && !(isInHub && isWatcher(kind)),
    );
    if (kinds.length === 0) return undefined;
    const kind = kinds.includes('machine') && chance(0.15) ? 'machine' : pick(kinds);
    return {
      kind,
      event: pick(EVENT_TYPES),
      period: oneToThree(),
      ...(kind === 'machine' && { machine: generateMachine(depth + 1, isInHub) }),
      ...(kind === 'ticker' && chance(0.5) && { second: pick(EVENT_TYPES) }),
      ...(chance(0.2) && { fails: true }),
    };
  }

  function generateMachine(depth: number, isInHub: boolean): StateSpec {
    const targets: StateSpec[] = [];
    const slots: Record<string, LogicSpec> = {};
    for (const slot of has('spawn') || has('spawnChild') ? ['p', 'q'] : []) {
      const logic = generateLogic(depth, isInHub);
      if (logic) slots[slot] = logic;
    }
    const slotNames = Object.keys(slots);
    const receivers = ['@hub', '@hub', 'self', ...slotNames, ...slotNames];
    if (depth > 0) receivers.push('parent');
    if (has('systemId')) receivers.push('@p', '@q');
    const actionKinds = ACTION_KINDS.filter(
      (kind) =>
        has(kind) &&
        (kind !== 'sendParent' || depth > 0) &&
        (!/spawn|stop/.test(kind) || slotNames.length > 0),
    );

    function generateAction(): ActionSpec | undefined {
      if (actionKinds.length === 0) return undefined;
      const kind = pick(actionKinds);
      const slot = pick(slotNames.length > 0 ? slotNames : ['p']);
      const action: ActionSpec = { kind, event: pick(EVENT_TYPES), to: pick(receivers), slot };
      if (/raise|sendTo|sendParent|forwardTo/.test(kind) && has('delay', 0.4))
        action.delay = oneToThree();
      if (kind === 'cancel' || (action.delay && chance(0.6))) action.timerId = pick(['t', 'u']);
      if (/note|refSend/.test(kind) && chance(0.6)) action.style = pick(['inline', 'enqueued']);
      if (!kind.startsWith('spawn')) return action;
      if (chance(0.35)) action.naming = pick(['unnamed', 'replaces']);
      if (depth === 0 && has('systemId', 0.5))
        action.systemId = chance(0.2) ? 'unchecked' : 'ifFree';
      if (has('onSnapshot', 0.3)) action.syncSnapshot = true;
      return action;
    }

    const generateTransition = (trigger: string | number, isOnRoot: boolean): TransitionSpec => ({
      trigger,
      ...(chance(0.6) && { target: pick(targets).id }),
      ...(chance(0.2) && { modulus: pick([2, 3]) }),
      ...(has('wildcard', 0.5) && { isWildcard: true }),
      ...(has('combinedGuard', 0.5) && { isCombined: true }),
      // Reentering the root would replace the hub.
      ...(!isOnRoot && chance(0.15) && { reenter: true }),
      actions: upTo(2, generateAction),
    });

    function generateTree(level: number, type?: 'final' | 'history'): StateSpec {
      const state: StateSpec = { id: `s${++count}`, ...(type && { type }) };
      if (level > 0) targets.push(state);
      if (type || level > 2 || (level > 0 && chance(0.7 + depth / 10))) return state;
      if (has('parallel', 0.35)) state.type = 'parallel';
      state.states = [generateTree(level + 1), generateTree(level + 1)];
      const mayEndEarly = level > 0 || (depth > 0 && !isInHub);
      if (!state.type && has('final', mayEndEarly ? 0.5 : 0.1))
        state.states.push(generateTree(level + 1, 'final'));
      if (level > 0 && has('history', 0.6))
        state.states.push({ ...generateTree(level + 1, 'history'), isDeep: chance(0.5) });
      return state;
    }

    function addBehavior(state: StateSpec, isRoot: boolean): void {
      if (state.type === 'history') return;
      state.entry = upTo(1, generateAction);
      if (chance(0.3)) state.exit = upTo(1, generateAction);
      if (state.type === 'final') return;
      const toTransition = (trigger: string | number) => generateTransition(trigger, isRoot);
      const logic = chance(0.4) ? generateLogic(depth, isInHub) : undefined;
      if (logic) {
        const id = `i${++count}`;
        const handlers = ['onDone', 'onError', ...(has('onSnapshot', 0.5) ? ['onSnapshot'] : [])];
        receivers.push(id);
        state.invoke = {
          id,
          logic,
          ...(depth === 0 && has('systemId', 0.3) && { hasSystemId: true }),
          transitions: handlers.filter(() => chance(0.95)).map(toTransition),
        };
      }
      const transitions = EVENT_TYPES.filter(() => chance(0.45)).map(toTransition);
      for (const transition of transitions)
        if (has('emptyTransition', 0.15)) transition.isEmpty = true;
      if (has('after', 0.35)) transitions.push(toTransition(oneToThree()));
      if (has('always', 0.15))
        transitions.push({
          ...toTransition('always'),
          modulus: 3,
          ...(chance(0.3) && { during: 'D' }),
        });
      if (state.states && !isRoot && has('final', 0.6)) transitions.push(toTransition('onDone'));
      state.transitions = transitions;
      for (const child of state.states ?? []) addBehavior(child, false);
    }

    const root = generateTree(0);
    addBehavior(root, true);
    if (depth === 0 && WATCHER_KINDS.some((kind) => has(kind))) {
      // Keeps the hub busy, so that its watchers have something to see.
      const actions: ActionSpec[] = [
        { kind: 'sendTo', event: pick(EVENT_TYPES), to: '@hub', slot: 'p' },
      ];
      root.transitions?.push({ trigger: pick(EVENT_TYPES), actions });
    }
    return {
      ...root,
      slots,
      ...(has('dots') && { hasDots: true }),
      ...(has('literalContext', 0.7) && { hasLiteralContext: true }),
      ...(has('inPlace', 0.7) && { updatesInPlace: true }),
    };
  }

  const hasTwin = has('twin', 0.15);
  function generateStep(): Step {
    const faults = (['restart', 'crash', 'reject', 'duplicate', 'concurrent'] as const).filter(
      // A crash would interrupt the twin at an arbitrary point.
      (kind) => has(kind) && !(kind === 'crash' && hasTwin),
    );
    const kind = pick(['send', 'send', 'send', 'pass', 'pass', ...faults]);
    const event = pick(EVENT_TYPES);
    if (kind === 'send')
      return { kind, events: [has('emptyTransition', 0.1) ? IGNORED_EVENT : event] };
    if (kind === 'concurrent')
      return {
        kind: 'send',
        events: [event, pick(EVENT_TYPES), ...upTo(2, () => pick(EVENT_TYPES))],
      };
    if (kind === 'pass') return { kind, ms: (UNIT_MS / 2) * (1 + random.index(6)) };
    return kind === 'crash' || kind === 'reject' ? { kind, event } : { kind };
  }

  return {
    hub: generateMachine(1, true),
    root: generateMachine(0, false),
    steps: Array.from({ length: 4 + random.index(5) }, generateStep),
    ...(has('evicts', 0.5) && { evicts: true }),
    ...(hasTwin && { hasTwin }),
  };
}
