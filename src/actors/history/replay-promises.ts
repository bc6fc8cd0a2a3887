import { PARENT_PROPERTY } from '../../node/xstate/internals.ts';
import { type ActorHistoryEvent, CHILD_ID_KEY } from '../system/history-events.ts';
import type { PersistedActorSnapshot } from '../state/system-actor.ts';

/** One run of a promise, callback, or observable in an actor's history. */
export interface Invocation {
  /** Its name in its parent's machine. A spawned actor has none if the machine passed the logic itself. */
  src: string | undefined;
  id: string;
  /** The ID of the child machine that started it. Absent if the root did. */
  parentId: string | undefined;
  startedAt: number;
  /** Absent if it was stopped or is still running. */
  result?: { ms: number; event: ActorHistoryEvent };
}

/** A history entry: its time, its events, and the state after them. */
interface Entry {
  time: number;
  events: readonly ActorHistoryEvent[];
  snapshot: PersistedActorSnapshot;
}

/** Returns the invocations of an actor and its child machines, in the order in which they started. */
export function listInvocations(entries: readonly Entry[]): Invocation[] {
  const invocations: Invocation[] = [];
  /** By `sessionId`. */
  const running = new Map<string, Invocation>();
  for (const { time, events, snapshot } of entries) {
    const current = new Map(listRunning(snapshot, time));
    const ended = new Map([...running].filter(([sessionId]) => !current.has(sessionId)));
    for (const event of events) {
      const id = /^xstate\.(?:done|error)\.actor\.(.*)/s.exec(event.type)?.[1];
      const parentId = event[CHILD_ID_KEY];
      const invocation = [...ended.values()].find(
        (other) => !other.result && other.id === id && other.parentId === parentId,
      );
      if (invocation) invocation.result = { ms: time - invocation.startedAt, event };
    }
    for (const sessionId of ended.keys()) running.delete(sessionId);
    for (const [sessionId, invocation] of current) {
      if (running.has(sessionId)) continue;
      running.set(sessionId, invocation);
      invocations.push(invocation);
    }
  }
  return invocations;
}

function* listRunning(
  { status, children = {} }: PersistedActorSnapshot,
  startedAt: number,
  parentId?: string,
): Generator<[sessionId: string, Invocation]> {
  if (status !== 'active') return;
  for (const [key, { src, snapshot }] of Object.entries(children)) {
    const { id = key, sessionId, value } = snapshot;
    const name = typeof src === 'string' ? src : undefined;
    if (value !== undefined) yield* listRunning(snapshot, startedAt, id);
    else if (snapshot.status === 'active')
      yield [sessionId, { src: name, id, parentId, startedAt }];
  }
}

/**
 * The part of a generated test that replays its `results`.
 *
 * `machine.provide()` can't replace an inline promise, or a promise that is spawned without its name. A durable actor can
 * only run logic that is reachable from its machine, so the test searches the machine and changes that logic in place.
 * It does so when it runs, because the machine may have changed since the test was generated.
 */
export const REPLAY_SOURCE = `/** Settles like the next recorded run of the same promise. Without a recorded result, it stays pending. */
const replay = fromPromise<any, any>(async ({ self }: any) => {
  const runs = results.filter(({ src }) => src === (typeof self.src === 'string' ? self.src : undefined));
  const sameId = runs.filter(({ id }) => id === self.id);
  const run = sameId.find(({ parentId }) => parentId === self.${PARENT_PROPERTY}.id) ?? sameId[0] ?? runs[0];
  if (run) results.splice(results.indexOf(run), 1);
  if (run?.ms === undefined) return new Promise(() => {});
  await new Promise((resolve) => setTimeout(resolve, run.ms));
  if ('error' in run) throw run.error;
  return run.output;
});

/** Makes every promise actor in a machine and its child machines run \`replay\` instead of the real code. */
function replacePromises(root: object): void {
  const paths = new Map<any, string>([[root, 'machine']]);
  for (const [part, path] of paths) {
    if (isPromiseActor(part) && !Reflect.set(part, 'start', replay.start))
      assert.fail(\`Cannot replace the promise \${path}, because it is frozen. The test would call it.\`);
    for (const [key, member] of Object.entries(part))
      if (Object(member) === member && !paths.has(member)) paths.set(member, \`\${path}.\${key}\`);
  }
}

function isPromiseActor(logic: any): boolean {
  if (typeof logic.start !== 'function' || 'implementations' in logic) return false;
  if (String(logic.start) === String(replay.start)) return true;
  try {
    const event = { type: 'xstate.promise.resolve' };
    const scope = new Proxy({ self: {} }, { get: (known, name) => Reflect.get(known, name) ?? (() => {}) });
    return logic.transition({ status: 'active' }, event, scope).status === 'done';
  } catch {
    return false;
  }
}
`;
