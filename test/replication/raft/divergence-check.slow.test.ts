import { describe, expect, it } from '@jest/globals';
import { Json, request, Type } from 'maelstate';
import { defineService } from '../../../src/replication/raft/define-service.ts';
import { createRaftMachine } from '../../../src/replication/raft/machine.ts';
import type { Service } from '../../../src/replication/raft/service.ts';
import type { RaftState } from '../../../src/replication/raft/state/raft-state.ts';
import { List } from '../../../src/replication/collections/list.ts';
import { VersionedMap } from '../../../src/replication/collections/versioned-map.ts';
import { parseNodeArguments } from '../../../src/node/runtime/options/command-line.ts';
import { RaftScenario } from '../../support/raft/raft-scenario.ts';

/** A state representation and a function that writes a value to it. */
interface Kind<S> extends Pick<Service<any, S>, 'initial' | 'save' | 'restore'> {
  write(state: S, key: string, value: Json): S;
}

const defineKind = <S>(kind: Kind<S>) => kind as Kind<any>;
const MANY_ENTRIES = Array.from({ length: 30_000 }, (_, key): [string, Json] => [
  `old ${key}`,
  key,
]);

const kinds = {
  'a list': defineKind({
    initial: [] as Json[],
    write: (state, key, value) => [...state, [key, value]],
  }),
  'an object': defineKind({
    initial: {} as Record<string, Json>,
    write: (state, key, value) => ({ ...state, [key]: value }),
  }),
  'a map': defineKind({
    initial: VersionedMap.of<string, Json>(),
    write: (state, key, value) => state.set(key, value),
  }),
  'objects in a large map': defineKind({
    initial: { all: VersionedMap.of(MANY_ENTRIES), count: 0 },
    write: ({ all, count }, key, value) => ({
      all: all.set(key, { is: [value] }),
      count: count + 1,
    }),
  }),
  'lists in maps': defineKind({
    initial: VersionedMap.of<string, List<Json>>(),
    write: (state, key, value) =>
      state.set('all', (state.get('all') ?? List.of<Json>()).append([key, value])),
    save: (state) => state.toJSON().map(([key, list]) => [key, list.toJSON()]),
    restore: (saved) =>
      VersionedMap.of((saved as [string, Json[]][]).map(([key, list]) => [key, List.of(list)])),
  }),
  'a state with a custom save function': defineKind({
    initial: new Map<string, Json>(),
    write: (state, key, value) => new Map([...state, [key, value]]),
    save: (state) => [...state],
    restore: (saved) => new Map(saved as [string, Json][]),
  }),
};

/**
 * Returns a program that stores `own(value)` for each write. Passing a different function to one
 * node makes `apply` nondeterministic.
 */
function createNotesProgram({ write, ...kind }: Kind<any>, own: (value: number) => Json) {
  const notes = defineService({
    name: 'notes',
    requests: { write: request({ key: Json, value: Type.Integer() }) },
    ...kind,
    apply: {
      write: (state, { value }) => ({ state: write(state, `${value}`, own(value)), reply: {} }),
    },
  });
  const machine = createRaftMachine(notes.service, { comparedEntries: 10 });
  return { ...parseNodeArguments(notes, []), machine };
}

const ids = ['n0', 'n1', 'n2'];

/** Writes 40 values to a cluster in which `n2` stores `odd(value)` and the other nodes store 0. */
function writeValues(kind: Kind<any>, odd: (value: number) => Json, before: string[] = []) {
  const program = createNotesProgram(kind, () => 0);
  const divergingProgram = createNotesProgram(kind, odd);
  const scenario = new RaftScenario((id) => (id === 'n2' ? divergingProgram : program));
  const runSteps = (steps: string[]) => steps.flatMap((step) => scenario.step(step));
  const lines = runSteps(['start 3 disks', 'pass n0 50', 'settle']);
  for (let value = 1; value <= 40; value++) {
    if (value === 20) lines.push(...runSteps(before));
    lines.push(...runSteps([`ask ${ids[value % 2]} write 1 ${value}`, 'settle']));
    for (const id of ids) lines.push(...runSteps([`pass ${id} 100`, 'settle']));
  }
  // With a custom `save` function, a follower computes the digest later.
  for (let turn = 0; turn < 45; turn++) {
    for (const id of ids) lines.push(...runSteps([`pass ${id} 100`, 'settle']));
  }
  const states = ids.map((id) => (scenario.stateOf(id) as RaftState).applied.state);
  return { scenario, lines, states };
}

const filterDivergenceLogs = (lines: readonly string[]) =>
  lines.filter((line) => line.includes('State divergence'));

describe('the divergence check', () => {
  it.each(Object.entries(kinds))(
    'detects a diverged follower and replaces its state with the state of the leader: %s',
    (_, kind) => {
      const { scenario, lines, states } = writeValues(kind, (value) => (value === 7 ? 1 : 0));
      expect(filterDivergenceLogs(lines)).toEqual([
        expect.stringMatching(
          /^n2 logs State divergence: n2 has a different state than the leader/,
        ),
      ]);
      const count = (id: string) => (scenario.stateOf(id) as RaftState).comparison.divergences;
      expect(ids.map(count)).toEqual([0, 0, 1]);
      expect(states[2]).toEqual(states[0]);
      expect(lines.filter((line) => line.includes('write_ok'))).toHaveLength(40);
    },
  );

  it('persists the repaired state across a restart', () => {
    const { scenario, states } = writeValues(kinds['a list'], (value) => (value === 7 ? 1 : 0));
    expect(states[0]).toHaveLength(40);
    // The diverged state must no longer be on the disk.
    for (const step of ['restart n2', 'pass n0 100', 'settle', 'pass n0 100', 'settle']) {
      scenario.step(step);
    }
    expect((scenario.stateOf('n2') as RaftState).applied.state).toEqual(states[0]);
  });

  it.each(Object.entries(kinds))(
    'reports no divergence when all nodes have the same state: %s',
    (_, kind) => {
      const { lines, states } = writeValues(kind, () => 0, ['restart n2']);
      expect(lines.filter((line) => line.includes(' logs '))).toEqual([]);
      expect(lines.some((line) => /"stateDigest":-?\d+,"of":\d+/.test(line))).toBe(true);
      expect(states[2]).toEqual(states[0]);
    },
  );
});
