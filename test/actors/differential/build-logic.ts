import {
  type AnyActorLogic,
  type AnyActorRef,
  type AnyEventObject,
  fromCallback,
  fromEventObservable,
  fromObservable,
  fromPromise,
  fromTransition,
  type Observer,
  type StateValue,
  waitFor,
} from 'xstate';
import { type LogicSpec, UNIT_MS } from './generate-case.ts';
import { type Invocation, type World, worlds } from './world.ts';

/** The input of every generated actor. `path` names the actor in the same way on both sides. */
export interface Identity {
  owner: string;
  path: string;
}

export const getWorld = ({ owner }: Identity) => worlds.get(owner) as World;

/** Replaces generated actor IDs, which XState numbers per process. */
export const normalize = (text: string) => text.replaceAll(/x:\d+/g, 'x');

/** Formats a state value with its regions sorted, because XState's own restore reorders them. */
export function describeValue(value: StateValue | undefined): string | undefined {
  if (typeof value !== 'object') return value;
  const regions = Object.keys(value).toSorted();
  return `{${regions.map((key) => `${key}:${describeValue(value[key])}`).join()}}`;
}

export function describeSnapshot(snapshot: any): string {
  if (!snapshot || snapshot.status === 'stopped') return snapshot ? 'stopped' : 'missing';
  const { status, value, context, output } = snapshot;
  return JSON.stringify([status, describeValue(value), context?.count ?? context, output]);
}

export function describeEvent({ type, value, output, error, snapshot }: AnyEventObject): string {
  const parts = [type, value, output, error?.message, snapshot && describeSnapshot(snapshot)];
  return normalize(parts.filter((part) => part !== undefined).join(' '));
}

const MAX_TICKS = 3;

interface Scope {
  input: Identity;
  self: AnyActorRef;
  system: { get(systemId: string): AnyActorRef | undefined };
}

/** Builds a promise, callback, observable, or transition function. */
export function buildLogic(spec: LogicSpec): AnyActorLogic {
  const { kind, event: type, period, second, fails } = spec;
  const invoke = ({ input, self }: Scope, start: Invocation['start']) =>
    getWorld(input).invoke({ name: `${kind} ${input.path}`, self, start });

  /** Calls `tick` with 1 to `MAX_TICKS`. The returned function stops it. */
  function repeat({ clock }: World, tick: (count: number) => void): () => void {
    let count = 0;
    const onTimer = () => {
      if (++count < MAX_TICKS) timer = schedule();
      tick(count);
    };
    const schedule = () => clock.setTimeout(onTimer, period * UNIT_MS, false);
    let timer = schedule();
    return () => clock.clearTimeout(timer);
  }

  const createPromise = (scope: Scope & { signal: AbortSignal }) =>
    new Promise((resolve, reject) => {
      const world = getWorld(scope.input);
      const settle = (run: () => void) => {
        stop();
        world.settle(run);
      };
      const stop = invoke(scope, () => {
        const hub = scope.system.get('@hub');
        if (kind !== 'waitFor') {
          return repeat(world, () => {
            const result = kind === 'reader' ? describeSnapshot(hub?.getSnapshot()) : period;
            settle(() => (fails ? reject(new Error('failed')) : resolve(result)));
          });
        }
        if (!hub) return undefined;
        const controller = new AbortController();
        waitFor(hub, ({ context }) => context.count >= 2 * period, controller).then(
          () => {
            world.onWaitEnd();
            settle(() => resolve('seen'));
          },
          () => {},
        );
        return () => controller.abort();
      });
      scope.signal.addEventListener('abort', stop);
    });

  const createObservable = (scope: Scope) => ({
    subscribe: (observer: Required<Observer<any>>) => {
      const world = getWorld(scope.input);
      const unsubscribe = invoke(scope, () =>
        repeat(world, (value) => {
          if (value < MAX_TICKS)
            return world.send(() => observer.next(kind === 'observable' ? value : { type, value }));
          unsubscribe();
          world.send(() => (fails ? observer.error(new Error('failed')) : observer.complete()));
        }),
      );
      return { unsubscribe };
    },
  });

  const createCallback = (
    scope: Scope & {
      sendBack(event: AnyEventObject): void;
      receive(listener: (event: AnyEventObject) => void): void;
    },
  ) => {
    const { input, self, system } = scope;
    const world = getWorld(input);
    const sendBack = (value: unknown, eventType = type) =>
      world.send(() => scope.sendBack({ type: eventType, value, sender: self }));
    const react = (text: string) => {
      world.record(`${input.path} got ${text}`);
      sendBack(text.length);
    };
    if (kind === 'echo')
      scope.receive((event) => world.runEffect(() => react(describeEvent(event))));
    return invoke(scope, () => {
      if (kind === 'greeter') return sendBack('hello');
      if (kind === 'ticker')
        return repeat(world, (value) =>
          [type, second].forEach((each) => each && sendBack(value, each)),
        );
      if (kind === 'echo') return undefined;
      let isSubscribed = true;
      const hear = (text: string) => world.runEffect(() => isSubscribed && react(text));
      const hub = system.get('@hub');
      const subscription =
        kind === 'listener'
          ? hub?.on('*', (event) => hear(describeEvent(event)))
          : hub?.subscribe({
              next: (snapshot) => snapshot.context.count < 6 && hear(describeSnapshot(snapshot)),
              complete: () => hear('the end'),
              error: () => hear('an error'),
            });
      return () => {
        isSubscribed = false;
        subscription?.unsubscribe();
      };
    });
  };

  if (kind === 'transition')
    return fromTransition((sum: number, event) => (3 * sum + event.type.charCodeAt(0)) % 1000, 0);
  if (kind === 'promise' || kind === 'reader' || kind === 'waitFor')
    return fromPromise<unknown, Identity>(createPromise);
  if (kind === 'observable') return fromObservable<unknown, Identity>(createObservable as never);
  if (kind === 'eventObservable')
    return fromEventObservable<AnyEventObject, Identity>(createObservable as never);
  return fromCallback<AnyEventObject, Identity>(createCallback);
}
