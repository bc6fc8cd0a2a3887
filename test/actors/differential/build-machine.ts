import { compileFunction } from 'node:vm';
import {
  and,
  type AnyActorLogic,
  type AnyActorRef,
  type AnyStateMachine,
  assign,
  cancel,
  createMachine,
  emit,
  enqueueActions,
  forwardTo,
  log as logAction,
  not,
  or,
  raise,
  sendParent,
  sendTo,
} from 'xstate';
import {
  buildLogic,
  describeEvent,
  describeSnapshot,
  getWorld,
  type Identity,
} from './build-logic.ts';
import {
  type ActionSpec,
  type Case,
  EVENT_TYPES,
  IGNORED_EVENT,
  type LogicSpec,
  type StateSpec,
  type TransitionSpec,
  UNIT_MS,
} from './generate-case.ts';

interface Context extends Identity {
  /** The number of transitions taken. Guards limit it, so that every machine comes to rest. */
  count: number;
  /** A digest of everything that the machine has seen, followed by the latest lines. */
  digest: number;
  log: string[];
  spawnCount: number;
  refs: Record<string, AnyActorRef>;
  items: object[];
  /** Starts as an array that every actor of the machine shares in plain XState. */
  trail: { sources: string[] };
}

/** The arguments of an action or guard. Generated machines are untyped. */
type Args = { context: Context; event: any; self: any; system: any };

const LOG_LENGTH = 2;

/** Limits that keep a case cheap. */
const MAX_SPAWNS = 3;
const MAX_ROOT_TRANSITIONS = 14;
const MAX_CHILD_TRANSITIONS = 6;

function appendToLog({ digest, log }: Context, line: string): Partial<Context> {
  let next = digest;
  for (let index = 0; index < line.length; index++)
    next = (Math.imul(next, 31) + line.charCodeAt(index)) | 0;
  return { digest: next, log: [...log.slice(1 - LOG_LENGTH), line] };
}

function findActor(to: string, { context, self, system }: Args): AnyActorRef | undefined {
  if (to === 'self' || to === 'parent') return to === 'self' ? self : self._parent;
  if (to.startsWith('@')) return system.get(to);
  try {
    return context.refs[to] ?? self.getSnapshot().children[to];
  } catch {
    return undefined; // The actor is still computing its first snapshot.
  }
}

function runCustomAction(args: Args, { kind, to, event: type }: ActionSpec): void {
  const { context, event } = args;
  const world = getWorld(context);
  world.runEffect(() => {
    const target = findActor(to, args);
    const seen = describeSnapshot(target?.getSnapshot());
    world.record(
      `${context.path} acted on ${describeEvent(event)} at ${context.count} and saw ${seen}`,
    );
    if (kind === 'refSend' && target) world.send(() => target.send({ type, value: context.count }));
  }, true);
}

const createChildInput =
  (name: string) =>
  ({ context: { owner, path, count } }: Pick<Args, 'context'>): Identity => ({
    owner,
    path: `${path}/${name}.${count}`,
  });

/** Gives a function its own source, because a service rejects lookalikes in one list. */
const withSource = (label: number, run: (args: Args) => void) =>
  compileFunction(`return (args) => run(args, ${label})`, ['run'])(run);

function buildAction(spec: ActionSpec, slots: StateSpec['slots'] = {}, label = 0): unknown {
  const { kind, to, slot, delay, timerId, style, naming, systemId, syncSnapshot } = spec;
  const timing = { ...(delay && { delay: delay * UNIT_MS }), ...(timerId && { id: timerId }) };
  const event = ({ context }: Args) => ({ type: spec.event, value: context.count });
  switch (kind) {
    case 'raise':
      return raise<any, any, any, any>(event, timing);
    case 'sendParent':
      return sendParent<any, any, any>(event, timing);
    case 'cancel':
      return cancel(timerId ?? 't');
    case 'log':
      return logAction((args: Args) => ({ event: event(args) }), 'logged');
    case 'emit':
      return emit<any, any, any, any, any>(event);
    case 'sendTo':
    case 'forwardTo':
    case 'reply':
      return enqueueActions((args: Args & { enqueue: any }) => {
        const target = kind === 'reply' ? args.event.sender : findActor(to, args);
        if (!target) return;
        if (kind !== 'forwardTo')
          args.enqueue(sendTo<any, any, any, any, any>(target, event, timing));
        else if (EVENT_TYPES.includes(args.event.type)) args.enqueue(forwardTo(target, timing));
      });
    case 'peek':
      return assign((args: Args) => {
        let seen = 'starting';
        try {
          seen = describeSnapshot(findActor(to, args)?.getSnapshot());
        } catch {} // The target is still computing its first snapshot.
        const isSender = args.event.sender && args.event.sender === findActor(to, args);
        return appendToLog(args.context, `${to} is ${seen}${isSender ? ' and the sender' : ''}`);
      });
    case 'note':
    case 'refSend':
      if (!style) return { type: 'custom', params: spec };
      if (style === 'inline') return withSource(label, (args) => runCustomAction(args, spec));
      return enqueueActions(({ enqueue }: any) => enqueue({ type: 'custom', params: spec }));
    default:
      return enqueueActions(({ enqueue, context, system }: Args & { enqueue: any }) => {
        if (!slots[slot] || context.spawnCount >= MAX_SPAWNS) return;
        if (naming !== 'replaces') enqueue.stopChild(context.refs[slot] ?? slot);
        if (kind === 'stopChild') return;
        const hasSystemId = systemId === 'unchecked' || (systemId && !system.get(`@${slot}`));
        const options = {
          input: createChildInput(`${slot}${context.spawnCount}`)({ context }),
          syncSnapshot,
          ...(naming !== 'unnamed' && { id: slot }),
          ...(hasSystemId && context.count > 0 && { systemId: `@${slot}` }),
        };
        enqueue.assign({ spawnCount: context.spawnCount + 1 });
        if (kind === 'spawnChild') enqueue.spawnChild(slot, options);
        else
          enqueue.assign({
            refs: (args: any) => ({ ...args.context.refs, [slot]: args.spawn(slot, options) }),
          });
      });
  }
}

const combine = ({ isCombined }: Partial<TransitionSpec>, guard: any) =>
  isCombined ? not(or([() => false, and([() => true, not(guard)])])) : guard;

const toDescriptor = (type: string, isWildcard = false) => (isWildcard ? `${type[0]}.*` : type);

const listStateIds = ({ id, states = [] }: StateSpec): string[] => [
  id,
  ...states.flatMap(listStateIds),
];

/** @param isOracle Whether to give each actor a new context, which plain XState doesn't do for a literal. */
function buildTree(
  root: StateSpec,
  maxCount: number,
  isOracle: boolean,
  hub?: StateSpec,
): AnyStateMachine {
  const { slots = {} } = root;
  const buildChild = (spec: LogicSpec): AnyActorLogic =>
    spec.machine ? buildTree(spec.machine, MAX_CHILD_TRANSITIONS, isOracle) : buildLogic(spec);
  const extendTrail = ({ trail }: Context, source: string) => {
    if (!root.updatesInPlace) return { sources: [...trail.sources, source] };
    trail.sources.push(source);
    return trail;
  };
  const actors = Object.fromEntries(
    Object.entries(slots).map(([slot, spec]) => [slot, buildChild(spec)]),
  );
  const toName = (id: string) => (root.hasDots ? `${id}.v1` : id);
  const stateIds = new Set(listStateIds(root));
  let actionCount = 0;
  const buildActions = (specs: ActionSpec[] = []) =>
    specs.map((spec) => buildAction(spec, slots, actionCount++));

  const buildTransition = (source: string, spec: Partial<TransitionSpec> = {}) => ({
    ...(stateIds.has(spec.target ?? '') && {
      target: `#${toName(spec.target ?? '').replace('.', '\\.')}`,
    }),
    reenter: spec.reenter,
    guard: combine(spec, ({ context, event }: Args) => {
      const { count, path } = context;
      if (count >= maxCount || (spec.modulus && count % spec.modulus !== 1)) return false;
      if (spec.during && event.type !== spec.during) return false;
      if (spec.trigger === 'always') getWorld(context).onEventless(path, source, count);
      return true;
    }),
    actions: [
      assign(({ context, event }: Args) => ({
        ...appendToLog(
          context,
          `${source}: ${describeEvent(event)} ${context.items.map(Object.keys).join('|')} after ${context.trail.sources}`,
        ),
        count: context.count + 1,
        trail: extendTrail(context, source),
      })),
      ...buildActions(spec.actions),
    ],
  });

  function buildState(spec: StateSpec): any {
    const { type, states = [], transitions = [], invoke } = spec;
    const id = toName(spec.id);
    if (type === 'history') return { id, type, history: spec.isDeep ? 'deep' : 'shallow' };
    const config: any = { id, entry: buildActions(spec.entry), exit: buildActions(spec.exit) };
    if (type === 'final') return { ...config, type, output: ({ context }: Args) => context.count };
    const initial = states.find((state) => state.type !== 'history')?.id;
    if (initial) {
      config.states = Object.fromEntries(
        states.map((state) => [toName(state.id), buildState(state)]),
      );
      Object.assign(config, type ? { type } : { initial: toName(initial) });
    }
    Object.assign(config, { on: {}, after: {}, invoke: [] });
    for (const transition of transitions) {
      const { trigger } = transition;
      const built = transition.isEmpty ? {} : buildTransition(id, transition);
      if (typeof trigger === 'number') config.after[trigger * UNIT_MS] = built;
      else if (!EVENT_TYPES.includes(trigger)) config[trigger] = built;
      else config.on[toDescriptor(trigger, transition.isWildcard)] = built;
    }
    if (!invoke) return config;
    actors[invoke.id] = buildChild(invoke.logic);
    config.invoke.push({
      id: invoke.id,
      src: invoke.id,
      input: createChildInput(invoke.id),
      systemId: invoke.hasSystemId ? `@${invoke.id}` : undefined,
      ...Object.fromEntries(
        (invoke.transitions ?? []).map((each) => [each.trigger, buildTransition(id, each)]),
      ),
    });
    return config;
  }

  const config = buildState(root);
  // A durable actor rejects an event type that its machine doesn't define, so `D` is defined but ignored.
  config.on.D ??= { ...buildTransition('root'), guard: () => false };
  config.on[IGNORED_EVENT] = {};
  const spawnedEvents = Object.keys(slots).flatMap((slot) =>
    ['snapshot', 'done.actor', 'error.actor'].map((kind) => `xstate.${kind}.${slot}`),
  );
  for (const type of [...EVENT_TYPES, ...spawnedEvents])
    if (!config.on[toDescriptor(type, true)]) config.on[type] ??= buildTransition('root');
  if (hub) {
    actors['hub'] = buildTree(hub, MAX_CHILD_TRANSITIONS, isOracle);
    config.invoke.unshift({
      id: 'hub',
      src: 'hub',
      systemId: '@hub',
      input: createChildInput('hub'),
    });
  }
  config.on.THROW = {
    actions: assign(() => {
      throw new Error('rejected');
    }),
  };
  config.on.REJECT = {
    actions: enqueueActions(({ enqueue, event, self, system }: Args & { enqueue: any }) => {
      enqueue.sendTo(self, { type: 'THROW' });
      if (system.get('@hub')) enqueue.sendTo(system.get('@hub'), { type: event.value });
    }),
  };
  const createFields = () => ({
    count: 0,
    spawnCount: 0,
    digest: 0,
    log: [],
    refs: {},
    items: [{ name: 'tea', note: undefined }, { note: undefined }],
    trail: { sources: [] },
  });
  if (root.hasLiteralContext) {
    config.context = isOracle ? createFields : createFields();
    config.entry.unshift(assign(({ event }: Args) => event.input ?? {}));
  } else config.context = ({ input }: { input: Identity }) => ({ ...input, ...createFields() });
  config.output = ({ context }: Args) => context.count;
  return createMachine(config, { actors, actions: { custom: runCustomAction as never } });
}

/** Builds the machines of a case. Each call uses a new ID, so that back ends store the actors apart. */
export function buildMachines({ root, hub }: Case): Record<'durable' | 'oracle', AnyStateMachine> {
  const named = { ...root, id: `machine${++machineCount}` };
  const build = (isOracle: boolean) => buildTree(named, MAX_ROOT_TRANSITIONS, isOracle, hub);
  return { durable: build(false), oracle: build(true) };
}

let machineCount = 0;
