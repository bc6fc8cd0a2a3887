import type * as Raft from 'maelstate/raft';

/** The releases of the list service, in the order in which a cluster gets them. */
export const Release = {
  original: 0,
  /** Renames `id` to `item`, in the request and in the state. */
  migrating: 1,
  withoutPrevious: 2,
};

type State = Record<string, number[]>;

/**
 * Returns each `Release` of an append-only list, whose replies show where a request took effect.
 *
 * @param erases Whether every fourth write erases the log.
 * @param modifiesRequests Whether the handler changes its argument, which earlier builds don't allow.
 */
export function defineListReleases(
  { defineService, request, Type }: typeof Raft,
  erases: boolean,
  modifiesRequests: boolean,
): Raft.ServiceNode<any>[] {
  const define = (field: string, options: object = {}) =>
    defineService({
      name: 'list',
      requests: {
        append: request({ [field]: Type.Integer() }, { id: Type.Any(), length: Type.Integer() }),
        read: request({}, { ids: Type.Array(Type.Integer()) }),
      },
      isRead: ({ type }: any) => type === 'read',
      initial: { [field]: [] } as State,
      apply: {
        append: (state, command: any) => {
          const id = command[field];
          if (modifiesRequests) delete command[field];
          const ids = [...state[field]!, id];
          return { state: { [field]: ids }, reply: { id, length: ids.length } };
        },
        read: (state) => ({ state, reply: { ids: state[field]! } }),
      },
      ...(erases && { erasedAt: (state: State) => Math.floor(state[field]!.length / 4) }),
      ...options,
    });
  const previous = define('id');
  return [
    previous,
    define('item', { version: 2, previous, migrate: ({ id }: State) => ({ item: id }) }),
    define('item', { version: 2 }),
  ];
}

/** Returns the backup of an empty list whose cluster has applied `index` entries. */
export function createListBackup(index: number): Raft.Json {
  const versions = { engine: 3, service: 1 };
  return {
    membership: { epoch: 0, status: 'unknown', peerEpochs: {} },
    currentTerm: 1,
    votedFor: null,
    log: { base: index, baseTerm: 1, entries: [] },
    applied: { index, term: 1, state: { id: [] }, sessions: {}, epochs: {}, versions },
  };
}
