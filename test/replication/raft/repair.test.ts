import { isDeepStrictEqual } from 'node:util';
import { expect, it } from '@jest/globals';
import { Json, request, Type } from 'maelstate';
import { parseNodeArguments } from '../../../src/node/runtime/options/command-line.ts';
import { defineService } from '../../../src/replication/raft/define-service.ts';
import { createRaftMachine } from '../../../src/replication/raft/machine.ts';
import type { RaftState } from '../../../src/replication/raft/state/raft-state.ts';
import { RaftScenario } from '../../support/raft/raft-scenario.ts';

const CHUNK_LENGTH = 100;

/** Stores a list of numbers. A faulty node stores the wrong number for the write of 3. */
function createProgram(isFaulty: boolean) {
  const notes = defineService({
    name: 'notes',
    requests: { write: request({ key: Json, value: Type.Integer() }) },
    initial: ['x'.repeat(50 * CHUNK_LENGTH)] as Json[],
    apply: {
      write: (state, { value }) => {
        return { state: [...state, isFaulty && value === 3 ? -1 : value], reply: {} };
      },
    },
  });
  const tunables = { comparedEntries: 10, messageLength: CHUNK_LENGTH, keptEntries: 5 };
  return { ...parseNodeArguments(notes, []), machine: createRaftMachine(notes.service, tunables) };
}

/** A cluster in which `n0` is the leader and `n2` diverges. The test controls message delivery. */
class Cluster {
  readonly lines: string[] = [];
  readonly scenario = new RaftScenario((id) => createProgram(id === 'n2'));
  #writes = 0;

  constructor() {
    this.play('start 3', 'pass n0 50', 'settle');
  }

  play(...steps: string[]): void {
    for (const step of steps) this.lines.push(...this.scenario.step(step));
  }

  /** Writes a value, and lets the leader exchange one round of messages with each follower. */
  write(): void {
    // The long key makes the log grow fast enough to be compacted during a repair.
    const write = { type: 'write', key: 'k'.repeat(2000), value: ++this.#writes };
    this.play(`tell n0 ${JSON.stringify(write)}`, 'pass n0 100', 'pass n2 1');
    this.play('deliver n0 n1', 'deliver n1 n0', 'deliver n0 n2', 'deliver n2 n0');
  }

  writeUntil(isDone: () => boolean): void {
    for (let count = 0; count < 200 && !isDone(); count++) this.write();
    if (!isDone()) throw new Error('The condition was not met after 200 writes');
  }

  stateOf = (id: string) => this.scenario.stateOf(id) as RaftState;
  isRepairing = () => (this.stateOf('n2').comparison.repair?.text.length ?? 0) > 0;

  /** Delivers all messages, and returns how `n2` compares with the leader. */
  outcome(leader = 'n0') {
    this.play(`pass ${leader} 100`, 'settle', `pass ${leader} 100`, 'settle');
    const { applied, comparison } = this.stateOf('n2');
    return {
      matchesLeader: isDeepStrictEqual(applied.state, this.stateOf(leader).applied.state),
      hasWrongValue: (applied.state as Json[]).includes(-1),
      repair: comparison.repair,
    };
  }
}

const repaired = { matchesLeader: true, hasWrongValue: false, repair: undefined };

it('repairs a diverged follower in bounded chunks while writes continue and logs are compacted', () => {
  const cluster = new Cluster();
  cluster.writeUntil(cluster.isRepairing);
  cluster.writeUntil(() => !cluster.isRepairing());
  expect(cluster.outcome()).toEqual(repaired);
  const chunks = cluster.lines.filter((line) => line.includes('install_snapshot'));
  expect(chunks.length).toBeGreaterThan(50);
  expect(chunks.length).toBeLessThan(70);
  expect(Math.max(...chunks.map((line) => line.length))).toBeLessThan(4 * CHUNK_LENGTH);
  expect(cluster.stateOf('n0').persistent.log.base).toBeGreaterThan(30);
});

it('resumes a repair after a chunk is lost', () => {
  const cluster = new Cluster();
  cluster.writeUntil(cluster.isRepairing);
  cluster.play('drop');
  cluster.writeUntil(() => !cluster.isRepairing());
  expect(cluster.outcome()).toEqual(repaired);
});

it('restarts a repair when the leader changes', () => {
  const cluster = new Cluster();
  cluster.writeUntil(cluster.isRepairing);
  cluster.play('drop', 'leave n0', 'settle');
  expect(cluster.stateOf('n2').leaderId).toBe('n1');
  expect(cluster.outcome('n1')).toEqual(repaired);
});

it('announces support for chunks when it rejects a message from an earlier term', () => {
  const cluster = new Cluster();
  cluster.play('ask n0 write 1 1', 'leave n0', 'deliver n0 n1', 'settle n1 n2', 'deliver n0 n2');
  const rejections = cluster.lines.filter((line) => /^n2 → n0 appended.*success false/.test(line));
  expect(rejections).toEqual([expect.stringContaining('received 0')]);
});
