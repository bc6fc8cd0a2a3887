import { afterEach, beforeEach, expect, it, jest } from '@jest/globals';
import { readdirSync, readFileSync } from 'node:fs';
import { join } from 'node:path';
import { defineService, request } from 'maelstate/raft';
import { simulate } from 'maelstate/testing';
import { MemoryDisk } from '../../../src/harness/cluster/disks/memory-disk.ts';
import { SimulatedDisk } from '../../../src/harness/cluster/disks/simulated-disk.ts';
import type { Batch } from '../../../src/node/storage/store.ts';
import { NodeHost } from '../../../src/node/runtime/host/node-host.ts';
import { parseNodeArguments } from '../../../src/node/runtime/options/command-line.ts';
import { createRaftMachine } from '../../../src/replication/raft/machine.ts';
import { actorProtocol } from '../../../src/actors/requests/actor-requests.ts';
import actorStore from '../../../src/actors/store/actors.ts';
import { RaftScenario } from '../../support/raft/raft-scenario.ts';
import { createTunedLinKvProgram } from '../../support/raft/raft-test.ts';
import { KeyRecorder } from './key-recorder.ts';

let keys: KeyRecorder;

function recordBatch({ snapshot = 'null', records }: Batch): void {
  keys.record('snapshot', JSON.parse(snapshot));
  for (const record of records) keys.record('record', JSON.parse(record));
}

/** Records every message that a node receives, and every write to a simulated disk. */
beforeEach(() => {
  keys = new KeyRecorder();
  const { receive } = NodeHost.prototype;
  jest.spyOn(NodeHost.prototype, 'receive').mockImplementation(function (this: NodeHost, message) {
    keys.recordMessage((message as { body: { type: string } }).body);
    receive.call(this, message);
  });
  const { write } = MemoryDisk.prototype;
  jest.spyOn(MemoryDisk.prototype, 'write').mockImplementation(function (
    this: MemoryDisk,
    batch,
    done,
  ) {
    recordBatch(batch);
    write.call(this, batch, done);
  });
  const { createStore } = SimulatedDisk.prototype;
  jest.spyOn(SimulatedDisk.prototype, 'createStore').mockImplementation(function (
    this: SimulatedDisk,
  ) {
    const store = createStore.call(this);
    return {
      ...store,
      write: (batch, done) => {
        recordBatch(batch);
        store.write(batch, done);
      },
    };
  });
});

afterEach(() => void jest.restoreAllMocks());

/** Runs the steps of a `RaftScenario`, and records the role and status that each node would report. */
function play(scenario: RaftScenario, steps: string[]): void {
  for (const step of steps) {
    scenario.step(step);
    for (const id of scenario.nodes) {
      const snapshot = scenario.getSnapshot(id);
      if (snapshot?.context.persistent)
        keys.record('status', actorStore.status?.(snapshot as never));
    }
  }
}

const ELECT = ['start 3 disks', 'pass n0 50', 'settle'];
const HEARTBEAT = ['n0', 'n1', 'n2'].flatMap((id) => [`pass ${id} 100`, 'settle']);
const repeat = (count: number, steps: string[]) =>
  Array.from({ length: count }, () => steps).flat();

/** The transcripts cover elections, snapshots, membership changes, and lost disks. */
function playTranscripts(): void {
  const directory = join(import.meta.dirname, '../../replication/raft/transcripts');
  for (const file of readdirSync(directory)) {
    const text = readFileSync(join(directory, file), 'utf8');
    const tunables = [...text.matchAll(/^! (\w+) (\d+)/gm)].map(([, name, n]) => [name, Number(n)]);
    const scenario = new RaftScenario(createTunedLinKvProgram(Object.fromEntries(tunables)));
    play(scenario, text.match(/(?<=^> ).*/gm) ?? []);
  }
}

/** Node n2 applies writes differently, so the leader detects the divergence and replaces its state. */
function playDivergence(): void {
  const scenario = new RaftScenario((id) => {
    const counter = defineService({
      name: 'counter',
      requests: { write: request() },
      initial: { count: 0 },
      apply: {
        write: ({ count }) => ({ state: { count: count + (id === 'n2' ? 2 : 1) }, reply: {} }),
      },
      alarm: { at: ({ count }) => (count === 1 ? 0 : undefined), ring: () => ({ count: 10 }) },
    });
    const machine = createRaftMachine(counter.service, { comparedEntries: 3, keptEntries: 2 });
    return { ...parseNodeArguments(counter, []), machine };
  });
  play(scenario, [...ELECT, ...repeat(20, ['once n1 write 1 1', 'settle', ...HEARTBEAT])]);
}

/** Stores client sessions with a successful reply, an error reply, and a repeated request in a snapshot. */
function playClientSessions(): void {
  const tell = (id: number, body: object) =>
    `tell n1 ${JSON.stringify({ ...body, msg_id: id, first_incomplete: 1 })}`;
  play(new RaftScenario(createTunedLinKvProgram({ keptEntries: 1 })), [
    ...ELECT,
    ...HEARTBEAT,
    tell(1, { type: 'cas', key: 1, from: 1, to: 2 }),
    tell(2, { type: 'write', key: 1, value: 1, repeated_after_ms: 1 }),
    'join n3',
    'cut n3',
    'ask n0 members.add n3',
    ...repeat(10, ['ask n0 write 1 1', 'ask n1 read 1', 'settle', ...HEARTBEAT]),
  ]);
}

const nodeNamed = async (name: string) =>
  (await import(`../../../machines/${name}/${name}.ts`)).default;

it('Raft keeps every known key in messages, on disk, and in its status', () => {
  playTranscripts();
  playDivergence();
  playClientSessions();
  expect(keys.compareWithList('raft')).toBeUndefined();
});

it('gossip keeps every known key in messages and on disk', async () => {
  for (const workload of ['broadcast', 'g-counter', 'txn-rw-register']) {
    const node = await nodeNamed(workload);
    const schedule = [{ kind: 'kill' as const, from: 1, to: 9, nodes: ['n0'] }];
    await simulate({ node, workload, nodeCount: 3, timeLimit: 10, disk: 'keep', schedule });
  }
  expect(keys.compareWithList('gossip')).toBeUndefined();
});

it('message schemas keep every known field, including optional fields that are rarely sent', async () => {
  const recordSchema = (path: string, schema: any): void => {
    if (schema.items) recordSchema(path, schema.items);
    for (const [name, field] of Object.entries(schema.properties ?? {})) {
      keys.add(`${path}.${name}`);
      recordSchema(`${path}.${name}`, field);
    }
  };
  const programs = [actorStore, await nodeNamed('broadcast')].map((node) =>
    parseNodeArguments(node, []),
  );
  for (const { specs } of [actorProtocol, ...programs.map(({ protocol }) => protocol)]) {
    for (const [type, spec] of Object.entries(specs)) {
      keys.add(type);
      recordSchema(type, { properties: spec.parts });
    }
  }
  expect(keys.compareWithList('schemas')).toBeUndefined();
});
