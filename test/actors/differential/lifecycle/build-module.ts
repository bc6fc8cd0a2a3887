import {
  type AnyActorRef,
  type AnyMachineSnapshot,
  type AnyStateMachine,
  assign,
  createMachine,
  enqueueActions,
  fromPromise,
  raise,
  sendParent,
  spawnChild,
  type StateValue,
  stopChild,
} from 'xstate';
import {
  type Case,
  CUSTOM_ACTIONS,
  type Edit,
  EVENT_TYPES,
  type MachineSpec,
  type StateSpec,
  type TransitionSpec,
} from './generate-case.ts';
import type { Services } from './services.ts';

interface Context {
  machine: string;
  /** Identifies the instance by its ancestors and the moment of its start. */
  path: string;
  /** The number of actions so far. */
  count: number;
  spawnCount: number;
  refs: Record<string, AnyActorRef>;
  /** Changed in place. */
  jobs: string[];
}

/** The arguments of an action. Generated machines are untyped. */
type Args = { context: Context; event: any; self: any; enqueue?: any; spawn?: any };

export interface BuildOptions {
  /** The ID of the root machine. */
  id: string;
  /** The deployments so far, oldest first. */
  edits: readonly Edit[];
  services: Services;
  /** The actor outside the system that receives `post` events. */
  ledger: AnyActorRef;
}

const MAX_SPAWNS = 3;

const toLabel =
  (name: string) =>
  ({ context }: Args) =>
    `${context.path}/${name}@${context.count}`;

/** Sends an event to the running child machines, or only to the instances of one machine. */
const tellChildren = (machine?: string) =>
  enqueueActions(({ context, self, enqueue }: Args) => {
    const byPath = new Map<string, AnyActorRef>();
    for (const child of Object.values<AnyActorRef>(self.getSnapshot().children)) {
      const { status, context: own } = child.getSnapshot();
      if (status === 'active' && own && (!machine || own.machine === machine))
        byPath.set(own.path, child);
    }
    const type = EVENT_TYPES[context.count % EVENT_TYPES.length];
    for (const path of [...byPath.keys()].toSorted()) enqueue.sendTo(byPath.get(path), { type });
  });

const limitSpawns = (action: unknown) =>
  enqueueActions(({ context, enqueue }: Args) => {
    if (context.spawnCount === MAX_SPAWNS) return;
    enqueue.assign({ spawnCount: context.spawnCount + 1 });
    enqueue(action);
  });

function buildChildActions(id: string, src: any) {
  const input = toLabel(id);
  const spawn = (options?: object) =>
    assign((args: Args) => ({
      refs: { ...args.context.refs, [id]: args.spawn(src, { ...options, input: input(args) }) },
    }));
  return {
    [`spawn_${id}`]: limitSpawns(spawn()),
    [`spawnWithId_${id}`]: limitSpawns(spawn({ id })),
    [`spawnChild_${id}`]: limitSpawns(spawnChild(src, { id, input })),
    [`spawnUnnamed_${id}`]: limitSpawns(spawnChild(src, { input })),
    [`stop_${id}`]: stopChild(({ context }: Args) => context.refs[id] ?? id),
    [`tell_${id}`]: tellChildren(id),
  };
}

const buildCommonActions = ({ services, ledger }: BuildOptions) => ({
  count: assign(({ context }: Args) => ({ count: context.count + 1 })),
  post: enqueueActions((args: Args) =>
    args.enqueue.sendTo(ledger, { type: 'post', label: toLabel('post')(args) }),
  ),
  // Changes the event and the context in place, and emits a part of the context.
  takeJob: enqueueActions(({ context: { jobs }, event, enqueue }: Args) => {
    enqueue.assign(() => {
      jobs.push((event.jobs ?? event.output)?.shift() ?? '-');
      return { jobs };
    });
    enqueue.emit({ type: 'took', jobs });
  }),
  riskSoon: raise({ type: 'RISK' }, { delay: 1 }),
  // The children take their steps before the root gets to `CHECK`, all in one commit.
  risk: enqueueActions(({ self, enqueue }: Args) => {
    enqueue.sendTo(self, { type: 'CHECK' });
    enqueue(tellChildren());
  }),
  check: assign(() => (services.check(), {})),
  spawnCheck: spawnChild('check', { id: 'check' }),
});

/** The transitions that the root has in every case, unless the case defines them. */
const ROOT_TRANSITIONS = {
  ...Object.fromEntries(EVENT_TYPES.map((type) => [type, {}])),
  LOOK: { actions: 'look' },
  THROW: { actions: 'riskSoon' },
  RISK: { actions: 'risk' },
  CHECK: { actions: 'check' },
  REJECT: { actions: 'spawnCheck' },
};

const listPaths = (value: StateValue = {}): string[] =>
  typeof value === 'string'
    ? [value]
    : Object.keys(value).flatMap((key) => [
        key,
        ...listPaths(value[key]).map((path) => `${key}.${path}`),
      ]);

/** Builds the machine module of a case as it is after some edits, with the `renamed` entries of all of them. */
export function buildModule({ machine, omitsFinalStates }: Case, options: BuildOptions) {
  const { edits, services } = options;
  const renamed: Record<string, string> = {};
  /** The states of this version, as `MACHINE PATH`. */
  const currentStates = new Set<string>();

  /** Returns the name of a state or action after `version` edits, such as `s0_2` after two renames. */
  function getName(original: string, id: string, version = edits.length): string {
    const { length } = edits.slice(0, version).filter((edit) => edit.includes(id));
    return length > 0 ? `${original}_${length}` : original;
  }

  function addRenames(id: string, getEntry: (version: number) => string): void {
    for (const [version, edit] of edits.entries())
      if (edit.includes(id)) renamed[getEntry(version)] = getEntry(version + 1);
  }

  /** Describes a machine instance, and the running and ended ones that it can reach, by their original state names. */
  function describe(
    { status, value, context, children }: AnyMachineSnapshot,
    isListed = true,
  ): string[] {
    if (value === undefined) return []; // A promise.
    const states = listPaths(value).map((path) =>
      omitsFinalStates || currentStates.has(`${context.machine} ${path}`)
        ? path.replaceAll(/_\d+/g, '')
        : `outdated ${path}`,
    );
    // An ended child stays listed only if it has an ID, and a stopped machine lists no children.
    const named = Object.keys(children).filter((id) => !/^(x:|undefined)/.test(id));
    const listed = isListed && status === 'active' ? named.map((id) => children[id]) : [];
    return [
      `${context.path} is ${status} in ${states.toSorted()} after ${context.count} actions, with ${context.jobs}`,
      ...[...Object.values(context.refs), ...listed].flatMap((ref) =>
        describe(ref.getSnapshot(), isListed && Object.values(children).includes(ref)),
      ),
    ];
  }

  /** @param prefix the start of the machine's entries in `renamed` */
  function buildStates({ name, root }: MachineSpec, machineId: string, prefix: string) {
    const targets = new Map<string | undefined, string>();
    function addTargets(parent: StateSpec, ancestors: StateSpec[]): void {
      for (const state of parent.states) {
        const chain = [...ancestors, state];
        const getPath = (version?: number) =>
          chain.map(({ key, id }) => getName(key, id, version)).join('.');
        targets.set(state.id, `#${machineId}.${getPath()}`);
        currentStates.add(`${name} ${getPath()}`);
        if (!omitsFinalStates || state.type !== 'final')
          addRenames(state.id, (version) => prefix + getPath(version));
        addTargets(state, chain);
      }
    }
    const toActions = (actions: string[]) => [
      'count',
      ...actions.flatMap((action) => [getName(action, `${name}.${action}`), 'count']),
    ];
    const toTransition = ({ target, actions }: TransitionSpec) => ({
      target: targets.get(target),
      actions: toActions(actions),
    });
    function toConfig({
      id,
      type,
      history,
      entry,
      on = {},
      after,
      invoke,
      states,
    }: StateSpec): any {
      const children = states.map((state) => [getName(state.key, state.id), toConfig(state)]);
      return {
        type,
        history,
        entry: entry && toActions(entry),
        on: Object.fromEntries(
          Object.entries(on).map(([event, spec]) => [event, toTransition(spec)]),
        ),
        after: after && { [after.ms]: toTransition(after) },
        invoke: invoke && { ...invoke, input: toLabel(id), onDone: toTransition(invoke.onDone) },
        initial: type ? undefined : children[0]?.[0],
        states: Object.fromEntries(children),
      };
    }
    addTargets(root, []);
    const config = toConfig(root);
    // A new region would be entered.
    for (const [version, edit] of edits.entries())
      if (edit.includes(name) && root.type !== 'parallel') config.states[`extra${version}`] = {};
    return config;
  }

  function buildMachine(spec: MachineSpec, prefix: string): AnyStateMachine {
    const { name, children } = spec;
    const isRoot = spec === machine;
    const actors: Record<string, any> = {
      check: fromPromise(async () => services.check()),
      loadJobs: fromPromise<string[], string>(({ input, self }) =>
        services.loadJobs(input, self.sessionId),
      ),
    };
    const actions: Record<string, any> = {
      ...buildCommonActions(options),
      tellParent: isRoot ? assign({}) : sendParent({ type: 'UP' }),
      look: assign(({ self }) => ({ tree: describe(self.getSnapshot()).toSorted() })),
    };
    for (const action of CUSTOM_ACTIONS) {
      const id = `${name}.${action}`;
      actions[getName(action, id)] = (args: Args) => services[action](toLabel(action)(args));
      addRenames(id, (version) => `machine.${prefix}actions.${getName(action, id, version)}`);
    }
    for (const child of children) {
      const logic = buildMachine(child, `${prefix}actors.${child.name}.`);
      actors[child.name] = logic;
      Object.assign(actions, buildChildActions(child.name, child.isByValue ? logic : child.name));
    }
    const id = isRoot ? options.id : name;
    const config = buildStates(spec, id, prefix);
    if (isRoot) config.on = { ...ROOT_TRANSITIONS, ...config.on };
    const context = ({ input: path = name }): Context => ({
      machine: name,
      path,
      count: 0,
      spawnCount: 0,
      refs: {},
      jobs: [],
    });
    return createMachine({ ...config, id, context }, { actions, actors });
  }

  return { default: buildMachine(machine, ''), renamed };
}
