import { describeHistory } from '../../../src/actors/queries/describe-history.ts';
import type { HistoryRecord } from '../../../src/actors/history/history-store.ts';
import { ActorHost } from '../../../src/actors/host/actor-host.ts';
import type { HostOptions } from '../../../src/actors/host/environment/host-environment.ts';
import type { HostedActorsState } from '../../../src/actors/state/stored-state.ts';
import { serializeMachineVersion } from '../../../src/actors/migration/versions/versions.ts';
import { toActorDetails } from '../../../src/actors/queries/actor-view.ts';
import actorStore from '../../../src/actors/store/actors.ts';
import type { PersistedActor } from '../../../src/actors/state/persisted-actor.ts';
import type { Backend } from './run-durable.ts';

/** An actor host on the real store logic, without a log or a database. It is fast enough for thousands of machines. */
export const memoryBackend: Backend = {
  usesIo: false,
  prepare(machine, createHost) {
    let state = actorStore.service.initial as HostedActorsState;
    const apply = (command: { type: string; changes?: object[] }) =>
      (state = actorStore.service.apply(state, { token: 0, ...command })
        .state as HostedActorsState);
    apply({ type: 'run', ...serializeMachineVersion(machine, {}) });
    const unread: Record<string, HistoryRecord[]> = {};
    const keep: HostOptions['keep'] = async (change) => {
      await undefined;
      if (change) apply({ type: 'keep', changes: [change] });
      if (change?.actor && change.happened)
        (unread[change.id] ??= []).push({ events: change.happened, actor: change.actor });
    };
    const gracefulExits = { list: () => [], store: async () => {} };
    const environment = {
      name: machine.id,
      machine,
      state: () => state,
      keep,
      gracefulExits,
      log: () => {},
    };
    return async () => {
      const host = createHost({ ...environment, clock: globalThis, now: Date.now }, ActorHost);
      return {
        start: (id, input) => host.serve({ type: 'start', id, input }),
        send: (id, event, { key }) =>
          host.serve({ type: 'send', id, event, key }) as Promise<{ taken: boolean }>,
        get: async (id) => toActorDetails(machine, state.actors.get(id) as PersistedActor),
        history: async (id) => describeHistory(machine, unread[id]?.splice(0) ?? []),
        close: async () => host.stop(),
      };
    };
  },
};
