import type { AnyEventObject, AnyStateMachine } from 'xstate';
import type { ActorHost } from '../../../src/actors/host/actor-host.ts';
import type { HostOptions } from '../../../src/actors/host/environment/host-environment.ts';
import type { ActorDetails, ActorHistory } from '../../../src/actors/api/follow-actor.ts';
import { ActorSystem } from '../../../src/actors/system/actor-system.ts';
import { normalize } from './build-logic.ts';
import type { Case, Step } from './generate-case.ts';
import { describeMachineState, describeTransition, flush, type Observation } from './run-xstate.ts';
import { currentRequest, TestClock, World, worlds } from './world.ts';

/** A running service, as a client sees it. */
export interface Service {
  start(id: string, input: { owner: string; path: string }): Promise<unknown>;
  send(id: string, event: AnyEventObject, options: { key: string }): Promise<{ taken: boolean }>;
  get(id: string): Promise<ActorDetails>;
  history(id: string): Promise<ActorHistory>;
  close(): Promise<void>;
}

/** Creates the actor host of a service, with the test's clock and crash points. */
export type CreateHost = (environment: HostOptions, Host: typeof ActorHost) => ActorHost;

export interface Backend {
  /** Returns a function that starts a service for a machine, each time on the same storage. */
  prepare(machine: AnyStateMachine, createHost: CreateHost): () => Promise<Service>;
  /** Whether a commit takes more than microtasks. */
  usesIo: boolean;
  /** Returns whether the host with this environment runs an actor. By default, there is one host. */
  runsActor?(environment: HostOptions, id: string): boolean;
}

let evicts = false;
const { afterCommit } = ActorSystem.prototype;
// The host doesn't cache a system whose stored form is lossy.
ActorSystem.prototype.afterCommit = function (this: ActorSystem, now) {
  this.isLossy ||= evicts;
  return afterCommit.call(this, now);
};

/** Runs a case as durable actors. After the start and after each step, there is one observation per actor. */
export async function runDurable(
  machine: AnyStateMachine,
  { steps, hasTwin, ...options }: Case,
  backend: Backend,
): Promise<Observation[][]> {
  evicts = options.evicts ?? false;
  const clock = new TestClock(Date.now());
  const actors = (hasTwin ? ['a', 'b'] : ['a']).map((id) => {
    const world = new World(clock);
    worlds.set(id, world);
    const lastTaken = undefined as { event: AnyEventObject; key: string } | undefined;
    return { id, world, emitted: [] as string[], lastTaken, seenVersions: new Set<number>() };
  });
  /** By actor ID. */
  const hosts = new Map<string, ActorHost>();
  let crashesAfterCommit = false;
  let changeCount = 0;

  const kill = () => {
    for (const { world } of actors) world.isDown = true;
    for (const host of new Set(hosts.values())) host.stop();
  };
  const open = backend.prepare(machine, (environment, Host) => {
    const keep: HostOptions['keep'] = async (change, ...records) => {
      await environment.keep(change, ...records);
      if (change) changeCount++;
      const emitted = (change?.emitted ?? []) as object[];
      actors
        .find(({ id }) => id === change?.id)
        ?.emitted.push(...emitted.map((event) => normalize(JSON.stringify(event))));
      if (crashesAfterCommit) kill();
    };
    for (const { world } of actors) world.isDown = false;
    const time = { clock, now: () => clock.now, getDelayStart: undefined };
    const log = (line: string) => {
      const [, owner, text = ''] = /^(\w+): (logged .*)/s.exec(line) ?? [];
      actors.find(({ id }) => id === owner)?.world.record(text);
    };
    const host = new Host({ ...environment, keep, log, ...time });
    // An evicted actor keeps its wakeup, because the poller that would find it uses the real clock.
    host.evict = (id) => Host.prototype.evict.call(host, id, Infinity);
    for (const { id } of actors)
      if (backend.runsActor?.(environment, id) ?? true) hosts.set(id, host);
    return host;
  });

  /** Waits until every actor's queue is empty. */
  async function settle(): Promise<void> {
    await flush();
    for (let count = -1; backend.usesIo && count !== changeCount; await flush()) {
      count = changeCount;
      await Promise.all(
        actors.map(({ id }) =>
          hosts
            .get(id)
            ?.serve({ type: 'wake', id })
            .catch(() => {}),
        ),
      );
    }
  }

  async function pass(ms: number): Promise<void> {
    const end = clock.now + ms;
    await settle();
    for (let timer; (timer = clock.peek(end)); await settle()) {
      clock.fire(timer);
      // The wakeups of twins are simultaneous, and the host handles them as one batch.
      while (timer.isDelay && clock.peek(clock.now)?.isDelay)
        clock.fire(clock.peek(clock.now) as typeof timer);
    }
    clock.now = end;
  }

  /** Makes the requests of a step for one actor, and returns whether each event was taken. */
  async function request(
    actor: (typeof actors)[0],
    step: Step | undefined,
    index: number,
  ): Promise<boolean[]> {
    const { id, lastTaken } = actor;
    const send = (type: string, position: number) => {
      const key = `${index}.${position}`;
      const event = { type, value: key };
      return currentRequest.run(`${id} ${key}`, async () => {
        const { taken } = await service.send(id, event, { key });
        if (taken) actor.lastTaken = { event, key };
        return taken;
      });
    };
    if (!step)
      await currentRequest.run(`${id} 0`, () => service.start(id, { owner: id, path: '' }));
    else if (step.kind === 'send') return Promise.all(step.events.map(send));
    else if (step.kind === 'crash') return [await send(step.event, 0)];
    else if (step.kind === 'duplicate' && lastTaken) {
      const { taken } = await service.send(id, lastTaken.event, { key: lastTaken.key });
      if (!taken) throw new Error('A duplicate was reported as not taken');
    } else if (step.kind === 'reject') {
      const sending = service.send(id, { type: 'REJECT', value: step.event }, { key: `${index}` });
      if (await sending.catch(() => undefined))
        throw new Error('An event that throws was accepted');
    }
    return [];
  }

  async function observe(
    { id, world, emitted, seenVersions }: (typeof actors)[0],
    taken: boolean[] | Error,
  ): Promise<Observation> {
    if (!Array.isArray(taken)) return { failure: taken.message };
    const details = await service.get(id);
    if (details.status === 'error') return { failure: details.error as string };
    const children = (details.children ?? []).filter(({ status }) => status === 'active');
    const machines = details.status === 'active' ? [details, ...children] : [];
    const paths = new Set(machines.map(({ context }: any) => context.path));
    const hasRunningParent = (path: string): boolean =>
      paths.has(path) && (path === '' || hasRunningParent(path.slice(0, path.lastIndexOf('/'))));
    const entries = (await service.history(id)).entries.filter(
      ({ version }) => !seenVersions.has(version),
    );
    for (const { version } of entries) seenVersions.add(version);
    return {
      root: describeMachineState(details),
      children: children
        .filter(({ context }: any) => hasRunningParent(context.path))
        .map(describeMachineState)
        .toSorted(),
      taken,
      transitions: entries
        .flatMap(({ transitions }) => transitions)
        .map(({ source, trigger, targets }) => describeTransition(source, trigger, targets)),
      emitted: emitted.splice(0),
      running: Array.from(world.running, ({ name }) => name).toSorted(),
      records: world.records.splice(0),
    };
  }

  const results: Observation[][] = [];
  let service = await open();
  try {
    for (const [index, step] of [undefined, ...steps].entries()) {
      crashesAfterCommit = step?.kind === 'crash';
      const replies = await Promise.all(
        actors.map((actor) => request(actor, step, index).catch((error: Error) => error)),
      );
      crashesAfterCommit = false;
      if (step?.kind === 'crash' || step?.kind === 'restart') {
        kill();
        await service.close();
        service = await open();
      }
      await pass(step?.kind === 'pass' ? step.ms : 0);
      const observations = await Promise.all(
        actors.map((actor, position) => observe(actor, replies[position] ?? [])),
      );
      results.push(observations);
      if (!observations[0]?.root?.includes('"active"')) break;
    }
    return results;
  } finally {
    evicts = false; // Later test files share this module.
    kill();
    await service.close();
  }
}
