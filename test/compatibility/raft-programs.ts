import type * as Raft from 'maelstate/raft';

class Guests {
  names: string[];
  constructor(names: string[] = []) {
    this.names = names;
  }
}

/** Returns the programs that wrote the Raft logs in `stored/`. Each got `ann`, `bob`, and `eve`. */
export function defineGuestLists({
  defineService,
  Json,
  List,
  request,
  RpcError,
  VersionedMap,
}: typeof Raft) {
  const define = (
    initial: unknown,
    put: (state: any, name: any) => unknown,
    get: (state: any) => any,
    options = {},
  ) =>
    defineService({
      name: 'guests',
      requests: { put: request({ name: Json }), get: request({}, { value: Json }), pad: request() },
      isRead: ({ type }) => type === 'get',
      initial,
      apply: {
        put: (state, { name }) => ({ state: put(state, name), reply: {} }),
        get: (state) => ({ state, reply: { value: get(state) } }),
        pad: (state) => ({ state, reply: {} }),
      },
      ...options,
    });
  const push = (guests: Guests, name: string) => (guests.names.push(name), guests);
  const getNames = (guests: Guests | null) => [...(guests?.names ?? [])];
  const append = (names: string[], name: string) => [...names, name];
  const plain = define([], append, (names) => names);
  const defineWrapped = (options: object) =>
    define({ names: [] }, ({ names }, name) => ({ names: append(names, name) }), getNames, {
      version: 2,
      ...options,
    });
  const defineLate = (options = {}) =>
    define(null, (guests, name) => push(guests ?? new Guests(), name), getNames, options);
  const format = { save: getNames, restore: (names: string[]) => new Guests(names) };
  return {
    plain,
    edited: define(
      [],
      (names, name) => append(names, name.toUpperCase()),
      (names) => names,
    ),
    storesWithError: define([], append, (names) => names, {
      apply: {
        put: (names: string[], { name }: any) => ({
          state: append(names, name),
          reply: new RpcError('abort', 'no'),
        }),
        get: (state: string[]) => ({ state, reply: { value: state } }),
      },
    }),
    migrating: defineWrapped({ previous: plain, migrate: (names: string[]) => ({ names }) }),
    migrated: defineWrapped({}),
    inPlace: define(
      VersionedMap.of(),
      (rooms, name) => rooms.set('hall', push(rooms.get('hall') ?? { names: [] }, name)),
      (rooms) => rooms.get('hall').names,
    ),
    initialSet: define(
      new Set(),
      (names, name) => names.add(name),
      (names) => [...names],
    ),
    sharedObjects: define(
      { list: [], byName: new Map() },
      ({ list, byName }, name, guest = { name, at: new Date(5) }) => ({
        list: [...list, guest],
        byName: new Map(byName).set(name, guest),
      }),
      ({ list, byName }) => list.map(({ name }: any) => byName.get(name).at.getTime() && name),
    ),
    savedInstance: define(new Guests(), push, getNames, format),
    unsavedInstance: defineLate(),
    unsavedInstanceFixed: defineLate(format),
    everyType: define(
      { log: List.of(), rows: VersionedMap.of() },
      ({ log }, name) => ({
        log: log.append(Object.assign(Object.create(null), { [name]: undefined, at: new Date(5) })),
        rows: [VersionedMap.of([[name, new Set([Object.assign([], { 1: -0 })])]])],
      }),
      ({ log, rows: [rows] }) => {
        const [items] = rows.get('eve');
        const isWhole = !(0 in items) && Object.is(items[1], -0);
        return log
          .toJSON()
          .map(
            (guest: any) =>
              isWhole && !guest.toString && guest.at.getTime() && Object.keys(guest)[0],
          );
      },
    ),
  };
}
