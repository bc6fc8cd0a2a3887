import type { AnyStateMachine } from 'xstate';
import type { Migrate } from '../../api/machine-module.ts';
import { indexConfigPaths } from '../../state/config-paths.ts';
import type { StoredSystem, Timer } from '../../state/persisted-actor.ts';
import type { PersistedActorSnapshot } from '../../state/system-actor.ts';

/** The data with which an actor and its work continue, in the form in which a step gets it. */
export type ActorData = Required<Omit<Parameters<Migrate>[0], 'value' | 'version'>>;

/** Returns a child's name in `setup({ actors })`. The `src` of an inline invocation is generated. */
export const getLogicName = (src: unknown): string | undefined =>
  typeof src === 'string' && !src.startsWith('xstate.') ? src : undefined;

const NAMED_ACTION_PATH = /^machine(?:\.actors\.[^.]+|\..*\.src)*\.actions\.(.+)$/;

/** Gives each timer a key that lasts until `replaceActorData`, because a timer's ID can be shared or empty. */
export const addTimerKeys = (timers: readonly Timer[]) => timers.map((it, key) => ({ ...it, key }));
type KeyedTimer = Timer & { key?: number };

export function readActorData(machine: AnyStateMachine, system: StoredSystem): ActorData {
  const { snapshot, tasks, timers } = system;
  // `exec` is `null` if `renamed` removes the action.
  const actions = tasks
    .filter(({ exec }) => exec !== null)
    .map(({ id, exec, args: { context, event, self }, params }) => {
      const type = NAMED_ACTION_PATH.exec(indexConfigPaths(machine).get(exec) ?? '')?.[1];
      const { sessionId } = self as { sessionId: string };
      const parent = sessionId === snapshot.sessionId ? undefined : sessionId;
      return { id, parent, type, context, event, params };
    });
  const children = snapshot.status === 'active' ? listRunningChildren(snapshot) : [];
  const events = timers.flatMap(({ key, source: parent, event }: KeyedTimer) =>
    event && Object.keys(event).length > 1 ? { id: `${key}`, parent, event } : [],
  );
  return { context: snapshot.context, children, actions, events };
}

/** Returns the running descendants of an actor, parents first. */
function listRunningChildren(
  { children = {} }: PersistedActorSnapshot,
  parent?: string,
): ActorData['children'] {
  return Object.entries(children).flatMap(([key, { src, snapshot }]) => {
    const { sessionId, id = key, status, value, input, context } = snapshot;
    if (status !== 'active') return [];
    const data = {
      ...(value === undefined && { input }),
      ...('context' in snapshot && { context }),
    };
    return [
      { sessionId, parent, id, src: getLogicName(src), ...data },
      ...listRunningChildren(snapshot, sessionId),
    ];
  });
}

/** Returns a copy of a system with other data. It reverses `readActorData`. */
export function replaceActorData(system: StoredSystem, data: ActorData): StoredSystem {
  const childrenById = new Map(data.children.map((child) => [child.sessionId, child]));
  const actionsById = new Map(data.actions.map((action) => [action.id, action]));
  const replace = (snapshot: PersistedActorSnapshot): PersistedActorSnapshot => {
    const { input, context } = childrenById.get(snapshot.sessionId) ?? snapshot;
    const children = Object.entries(snapshot.children ?? {}).map(([key, child]) => [
      key,
      { ...child, snapshot: replace(child.snapshot) },
    ]);
    return {
      ...snapshot,
      ...(input !== snapshot.input && { input }),
      ...(context !== snapshot.context && { context }),
      ...(snapshot.children && { children: Object.fromEntries(children) }),
    };
  };
  const tasks = system.tasks.flatMap((task) => {
    const action = actionsById.get(task.id);
    if (!action) return [];
    const { context, event, params } = action;
    return { ...task, args: { ...task.args, context, event }, params };
  });
  const eventsById = new Map(data.events.map(({ id, event }) => [id, event]));
  const timers = system.timers.map(({ key, ...timer }: KeyedTimer) => {
    // The steps of a blocked actor get an event before `renamed` changes its type.
    const [event, type] = [eventsById.get(`${key}`), timer.event?.type];
    return event ? { ...timer, event: event.type === type ? event : { ...event, type } } : timer;
  });
  const snapshot = { ...replace(system.snapshot), context: data.context };
  return { ...system, snapshot, tasks, timers };
}
