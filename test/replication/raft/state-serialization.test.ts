import { describe, expect, it } from '@jest/globals';
import { request } from 'maelstate';
import { defineService } from '../../../src/replication/raft/define-service.ts';
import {
  createInitialApplied,
  deserializeApplied,
  serializeApplied,
} from '../../../src/replication/raft/state/applied.ts';
import { SnapshotChunker } from '../../../src/replication/raft/state/snapshot-chunker.ts';
import { List } from '../../../src/replication/collections/list.ts';
import { VersionedMap } from '../../../src/replication/collections/versioned-map.ts';
import { defineStore } from '../../support/raft/single-node.ts';

/** Returns a minimal service with the given initial state. */
const createService = (initial: unknown) =>
  defineService({
    requests: { add: request() },
    initial,
    apply: { add: (state) => ({ state, reply: {} }) },
  }).service;

/** Serializes and restores a state, as when it is written to disk or sent to another node. */
const roundTrip = (initial: unknown, state: unknown) => {
  const { save, restore } = createService(initial);
  return restore(JSON.parse(JSON.stringify(save(state))));
};

const owners = VersionedMap.of<string, string>().set('b', 'bob').set('a', 'ann');
const counts = VersionedMap.of<number, string>().set(10, 'ten').set(9, 'nine');

describe('default state serialization', () => {
  it.each([
    ['plain JSON', [], [{ a: 1 }, null]],
    ['a map', VersionedMap.of(), owners],
    ['a map with numeric keys', VersionedMap.of(), counts],
    ['an object with maps', { owners: VersionedMap.of(), total: 0 }, { owners, total: 2 }],
  ])('round-trips %s', (_, initial, state) => {
    const after = roundTrip(initial, state);
    expect(JSON.stringify(after)).toBe(JSON.stringify(state));
    expect(after instanceof VersionedMap).toBe(state instanceof VersionedMap);
  });

  it.each([1, 100, 5000])(
    'splits a snapshot into chunks of length %d that reassemble to the same JSON',
    (length) => {
      const many = Array.from({ length: 300 }, (_, key): [string, unknown] => [`${key}`, { key }]);
      const undefinedEntries = many.map(([key]): [string, unknown] => [key, undefined]);
      for (const maps of [
        many,
        [],
        undefinedEntries,
        [...undefinedEntries, ...many.slice(7)],
        [[1, 2]] as never,
        [
          ['a', 1],
          [undefined, 2],
          [true, 3],
        ] as never,
        [
          ['a', () => 1],
          ['b', 2],
        ] as never,
      ]) {
        const definition = createService({ map: VersionedMap.of() });
        const state = { map: VersionedMap.of(maps), other: ['x'] };
        const applied = serializeApplied(
          { ...createInitialApplied(definition), state },
          definition,
        );
        const text = new SnapshotChunker(applied, length);
        let json = '';
        for (let done = false; !done;) {
          const chunk = text.getChunk(json.length);
          expect(text.getChunk(json.length)).toEqual(chunk); // A lost chunk can be requested again.
          json += chunk.data;
          ({ done } = chunk);
        }
        expect(JSON.parse(json)).toEqual(JSON.parse(JSON.stringify(applied)));
      }
    },
  );

  it('converts between a stored object and a map in both directions', () => {
    const object = { a: 'ann', b: 'bob' };
    const map = createService(VersionedMap.of()).restore(object) as typeof owners;
    expect([...map]).toEqual([...owners]);
    const text = JSON.stringify(createService(VersionedMap.of()).save(owners));
    expect(createService({}).restore(JSON.parse(text))).toEqual(object);
  });

  it('adds an empty map that the stored state does not have', () => {
    const initial = { total: 0, owners: VersionedMap.of<string, string>() };
    const { owners: restoredOwners } = createService(initial).restore({
      total: 3,
    }) as typeof initial;
    expect(restoredOwners.size).toBe(0);
  });

  it('rejects a stored state that is missing properties and suggests a migrate function', () => {
    const { restore } = createService({ total: 0, writes: 0, 'by day': { mon: 1 } });
    expect(() => restore({ total: 3 })).toThrow(
      'is missing "writes", "by day", which this version of the service defines in `initial`. ' +
        'In `defineService`, set `previous` to the old definition, increase `version`, and add the missing data in `migrate`: ' +
        'migrate: (state) => ({ ...state, writes: 0, "by day": {"mon":1} })',
    );
  });

  it('accepts a state from which the same version deleted an initial property', () => {
    const definition = createService({ ann: 1, bob: 2 });
    const applied = { ...createInitialApplied(definition), state: { bob: 3 } };
    expect(deserializeApplied(serializeApplied(applied, definition), definition).state).toEqual({
      bob: 3,
    });
  });
});

describe('a snapshot', () => {
  const define = (initial: unknown, options = {}) => defineStore(initial, () => 0, options).service;
  const save = (initial: unknown, state: unknown) => {
    const service = define(initial);
    const versions = { engine: 4, service: 1 };
    return JSON.parse(
      JSON.stringify(
        serializeApplied({ ...createInitialApplied(service), versions, state }, service),
      ),
    );
  };
  const events = List.of(['created']);

  it.each([
    ['a map', null, owners],
    ['a map with numeric keys', undefined, counts],
    ['a list', undefined, events],
    ['a list', List.of(), events],
    ['an array', List.of(), ['created']],
  ])('restores %s where the initial state has %j', (_, initial, value) => {
    const whole = deserializeApplied(save(initial, value), define(initial)).state;
    const { state } = deserializeApplied(
      save({ value: initial }, { value }),
      define({ value: initial }),
    );
    for (const restored of [whole, (state as { value: unknown }).value]) {
      expect(restored?.constructor.name).toBe(value.constructor.name);
      expect(JSON.stringify(restored)).toBe(JSON.stringify(value));
    }
  });

  it.each([
    ['it comes from an earlier release', define({ events }), { types: undefined }],
    ['the initial state now has an array', define({ events: [] }), {}],
    ['the service has restore', define({ events }, { restore: (json: unknown) => json }), {}],
  ])('restores a list as an array if %s', (_, service, fields) => {
    const snapshot = { ...save({ events }, { events }), ...fields };
    expect(deserializeApplied(snapshot, service).state).toEqual({ events: ['created'] });
  });

  it('of a newer version asks for an upgrade, even if the state has another shape', () => {
    const snapshot = { ...save({ a: 0 }, { a: 1 }), versions: { engine: 3, service: 2 } };
    expect(() => deserializeApplied(snapshot, define({ b: 0 }))).toThrow('Upgrade this node');
  });
});
