import { Random } from '../../../../src/harness/cluster/time/random.ts';

/*
 * A case is a tree of machines and the steps of one actor's life, as plain data. Parents and children
 * use the same state names, so a `renamed` entry that reaches the wrong machine has an effect.
 */

export const EVENT_TYPES = ['A', 'B', 'C'];

/** A `slow` action runs until the next `settle` step, so other steps interrupt it. */
export const CUSTOM_ACTIONS = ['quick', 'slow'] as const;

const MINUTE_MS = 60_000;

export interface TransitionSpec {
  /** The `id` of a state. */
  target: string | undefined;
  /** The names of actions that `build-module.ts` implements. */
  actions: string[];
}

export interface StateSpec {
  /** Identifies the state in the case. The machine has only its `key`, which edits change. */
  id: string;
  key: string;
  type?: 'parallel' | 'final' | 'history';
  history?: 'shallow' | 'deep';
  states: StateSpec[];
  entry?: string[];
  on?: Record<string, TransitionSpec>;
  after?: TransitionSpec & { ms: number };
  invoke?: { src: string; id: string | undefined; onDone: TransitionSpec };
}

export interface MachineSpec {
  name: string;
  root: StateSpec;
  children: MachineSpec[];
  /** Whether its parent spawns it by value. Such a machine can't be edited. */
  isByValue: boolean;
}

/**
 * A change that preserves behavior. It lists the states (by `id`) and actions (as `machine.action`)
 * to rename, and the machines (by name) that get an unreachable state.
 */
export type Edit = string[];

/** With an `edit`, a restart is a deployment. */
export interface Restart {
  kind: 'restart';
  edit?: Edit;
}

export type Step = (
  | Restart
  /** Sends the events concurrently. */
  | { kind: 'send'; events: string[] }
  | { kind: 'pass'; ms: number }
  /** Resolves the running promises, and completes the slow actions. */
  | { kind: 'settle' }
  /** Fails the actor with a timer or a promise, and retries it after `ms`. */
  | { kind: 'fail'; event: 'THROW' | 'REJECT'; ms: number; meanwhile: Restart[] }
) & {
  /** Whether the first attempt of each commit fails. */
  failsCommits?: boolean;
  /** Looking at an actor stores it, so it can skip a version only if a step doesn't look. */
  isUnseen?: boolean;
};

export interface Case {
  machine: MachineSpec;
  steps: Step[];
  /** Whether `renamed` lacks the entries for final states. Unless `plan` objects, the actor must still work. */
  omitsFinalStates: boolean;
}

const listStates = ({ states }: StateSpec): StateSpec[] =>
  states.flatMap((state) => [state, ...listStates(state)]);

const listEditable = (machine: MachineSpec): MachineSpec[] =>
  machine.isByValue ? [] : [machine, ...machine.children.flatMap(listEditable)];

/** Generates a case that omits some features, so that one bug doesn't hide the others. */
export function generateCase(seed: number): Case {
  const random = Random.fromSeed(seed);
  const chance = (probability: number) => random.index(1000) < probability * 1000;
  const pick = <const T>(choices: readonly T[]) => random.pick(choices);
  const subset = <const T>(all: readonly T[]) => [pick(all), ...all.filter(() => chance(0.5))];
  const repeat = <T>(min: number, max: number, create: (index: number) => T) =>
    Array.from({ length: min + random.index(max - min + 1) }, (_, index) => create(index));
  const pickDuration = (minMinutes: number) => (minMinutes + random.index(45)) * MINUTE_MS;
  const spawnKinds = subset(['spawn', 'spawnWithId', 'spawnChild', 'spawnUnnamed']);
  const editKinds = subset(['state', 'state', 'action', 'machine']);
  const disruptions = subset(['restart', 'deploy', 'deploy', 'fail']);
  let count = 0;

  const createLeaf = (key: string): StateSpec => ({ id: `state${++count}`, key, states: [] });

  /** `level` is the depth of the state in its machine, and `depth` is the depth of that machine. */
  function generateTree(key: string, level: number, depth: number): StateSpec {
    const state = createLeaf(key);
    if (level > 2 || (level > 0 && chance(0.65 + depth / 10))) return state;
    state.states = repeat(2, level > 0 ? 2 : 3, (index) =>
      generateTree(`s${index}`, level + 1, depth),
    );
    const isChildRoot = level === 0 && depth > 0;
    if (chance(0.25)) state.type = 'parallel';
    else if (chance(isChildRoot ? 0.8 : 0.2))
      state.states.push({ ...createLeaf('end'), type: 'final' });
    if (level > 0 && chance(0.6))
      state.states.push({
        ...createLeaf('back'),
        type: 'history',
        history: pick(['shallow', 'deep']),
      });
    return state;
  }

  function generateMachine(name: string, depth: number): MachineSpec {
    const children = repeat(depth === 0 ? 1 : 0, 2 - depth, () =>
      generateMachine(`child${++count}`, depth + 1),
    );
    const invokable = children.filter(({ isByValue }) => !isByValue).map((child) => child.name);
    const root = generateTree(name, 0, depth);
    const states = listStates(root);
    const end = root.states.find(({ type }) => type === 'final');
    const pickTarget = () => (end && depth > 0 && chance(0.3) ? end : pick(states));
    const generateAction = () =>
      children.length > 0 && chance(0.6)
        ? `${pick([pick(spawnKinds), pick(spawnKinds), 'tell', 'tell', 'stop'])}_${pick(children).name}`
        : pick([...CUSTOM_ACTIONS, 'post', 'tellParent']);
    const generateTransition = (targetProbability: number, actions: string[] = []) => ({
      target: chance(targetProbability) ? pickTarget().id : undefined,
      actions,
    });
    // No machine responds to its child with an event or a spawn, so every exchange ends.
    for (const state of [root, ...states].filter(({ type }) => type !== 'history')) {
      state.entry = chance(0.4) ? [pick([...CUSTOM_ACTIONS, 'post'])] : [];
      if (state.type === 'final') continue;
      state.on = {};
      for (const type of EVENT_TYPES.filter(() => chance(0.55))) {
        const inPlace = chance(0.5) ? ['takeJob'] : [];
        state.on[type] = generateTransition(0.7, [...inPlace, ...repeat(0, 2, generateAction)]);
      }
      if (children.length > 0 && chance(0.3)) state.on['UP'] = generateTransition(0.4);
      if (chance(0.35))
        state.after = {
          ms: pickDuration(10),
          ...generateTransition(1, repeat(0, 2, generateAction)),
        };
      const id = chance(0.6) ? `of-${state.id}` : undefined;
      if (invokable.length > 0 && chance(0.35))
        state.invoke = { id, src: pick(invokable), onDone: generateTransition(0.4) };
      else if (chance(0.3))
        state.invoke = {
          id,
          src: 'loadJobs',
          onDone: generateTransition(0.4, ['takeJob', 'post']),
        };
    }
    // A ref in the context keeps a child visible after it has ended.
    if (depth === 0 && chance(0.7)) root.entry?.push(`spawn_${pick(children).name}`);
    return { name, root, children, isByValue: depth > 0 && chance(0.15) };
  }

  const machine = generateMachine('root', 0);

  function generateRestart(isDeployment: boolean): Restart {
    if (!isDeployment) return { kind: 'restart' };
    const kind = pick(editKinds);
    const edit = subset(listEditable(machine)).flatMap(({ name, root }) => {
      if (kind === 'state') return listStates(root).flatMap(({ id }) => (chance(0.7) ? id : []));
      return kind === 'action' ? subset(CUSTOM_ACTIONS).map((action) => `${name}.${action}`) : name;
    });
    return { kind: 'restart', edit };
  }

  function generateStep(): Step {
    const kind = chance(0.3) ? pick(disruptions) : pick(['send', 'send', 'send', 'pass', 'settle']);
    const failsCommits = chance(0.3);
    switch (kind) {
      case 'send':
        // A failed commit would let a concurrent request go first.
        return {
          kind,
          failsCommits,
          events: repeat(1, failsCommits ? 1 : 2, () => pick(EVENT_TYPES)),
        };
      case 'pass':
        return { kind, failsCommits, ms: pickDuration(1) };
      case 'settle':
        return { kind, failsCommits };
      case 'fail': {
        const meanwhile = repeat(0, 1, () => generateRestart(chance(0.5)));
        return { kind, event: pick(['THROW', 'REJECT']), ms: pickDuration(1), meanwhile };
      }
      default:
        return { ...generateRestart(kind === 'deploy'), isUnseen: chance(0.4) };
    }
  }

  return {
    machine,
    steps: repeat(10, 22, generateStep),
    omitsFinalStates: chance(0.2),
  };
}
