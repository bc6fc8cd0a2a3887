import { readdirSync, readFileSync } from 'node:fs';
import { join } from 'node:path';
import { describe, expect, it } from '@jest/globals';
import * as broadcast from '../../../machines/broadcast/broadcast.ts';
import * as deltaGossip from '../../../machines/delta-gossip/delta-gossip.ts';
import * as echo from '../../../machines/echo/echo.ts';
import * as gCounter from '../../../machines/g-counter/g-counter.ts';
import * as gSet from '../../../machines/g-set/g-set.ts';
import * as kafka from '../../../machines/kafka/kafka.ts';
import * as linKv from '../../../machines/lin-kv/lin-kv.ts';
import * as gossip from '../../../machines/simple-gossip/simple-gossip.ts';
import * as txnListAppend from '../../../machines/txn-list-append/txn-list-append.ts';
import * as txnRwRegister from '../../../machines/txn-rw-register/txn-rw-register.ts';
import * as uniqueIds from '../../../machines/unique-ids/unique-ids.ts';
import { parseScenarioNotes } from '../../../src/harness/player/branches.ts';
import { parseScenario } from '../../../src/harness/stepper/step.ts';
import { describeStep } from '../../../src/harness/player/describe-step.ts';
import type { Frame } from '../../../src/harness/player/frame.ts';
import { getScenarioEnding } from '../../../src/harness/scenario/fault-free-run.ts';
import { summarizeFinding } from '../../../src/harness/scenario/findings.ts';
import { formatMessageLabel } from '../../../src/harness/stepper/label.ts';
import { Playback } from '../../../src/harness/player/playback.ts';
import type { ScenarioTarget } from '../../../src/harness/stepper/stepper.ts';
import { createScenarioTarget } from '../../../src/harness/player/scenario-target.ts';

const machinesDirectory = join(import.meta.dirname, '../../../machines');
const targets = new Map([
  ['broadcast', createScenarioTarget(broadcast, 'broadcast')],
  ['delta-gossip', createScenarioTarget(deltaGossip, 'broadcast')],
  ['echo', createScenarioTarget(echo, 'echo')],
  ['g-counter', createScenarioTarget(gCounter, 'g-counter')],
  ['g-set', createScenarioTarget(gSet, 'g-set')],
  ['kafka', createScenarioTarget(kafka, 'kafka')],
  ['lin-kv', createScenarioTarget(linKv, 'lin-kv')],
  ['simple-gossip', createScenarioTarget(gossip, 'broadcast')],
  ['txn-list-append', createScenarioTarget(txnListAppend, 'txn-list-append')],
  ['txn-rw-register', createScenarioTarget(txnRwRegister, 'txn-rw-register')],
  ['unique-ids', createScenarioTarget(uniqueIds, 'unique-ids')],
]);

/** Plays one of a machine's scenario files and returns its frames. Throws if a step is invalid. */
async function play(node: string, name: string) {
  const file = join(machinesDirectory, node, `scenarios/${name}.txt`);
  const choices = parseScenario(readFileSync(file, 'utf8'));
  const target = targets.get(node) as ScenarioTarget;
  const frames = await new Playback(target).getFrames(choices);
  return {
    frames,
    last: frames.at(-1) as Frame,
    lost: getScenarioEnding(target, choices).findings.map(summarizeFinding),
  };
}

const getRoles = ({ nodes }: Frame) =>
  nodes.map(({ role, term }) => `${role} ${term ?? ''}`.trim());
const getLog = ({ nodes }: Frame, index: number) =>
  nodes[index]?.log?.map(({ text, isCommitted }) => text + (isCommitted ? '!' : ''));

describe('bundled scenarios', () => {
  const files = readdirSync(machinesDirectory, { recursive: true, encoding: 'utf8' });
  const scripts = files.filter((file) => file.includes('/scenarios/'));

  it.each(scripts)('%s plays to the end without a violation', async (script) => {
    const [node, name] = script.replace('.txt', '').split('/scenarios/') as [string, string];
    const { frames } = await play(node, name);
    expect(frames.at(-1)?.problem).toBeUndefined();
  });
});

describe('lin-kv scenarios', () => {
  it('elects a leader', async () => {
    const { last, frames } = await play('lin-kv', '1-election');
    expect(getRoles(last)).toEqual(['leader 1', 'follower 1', 'follower 1']);
    expect(getLog(last, 0)).toEqual(['no-op!']);
    expect(describeStep(frames[5] as Frame, frames[4])).toBe(
      'n1 receives “vote? term 1” from n0: n1 enters term 1; n1 voted for n0; n1 replies “yes”.',
    );
  });

  it('acknowledges a write after a majority has replicated it', async () => {
    const { last, frames } = await play('lin-kv', '2-replication');
    expect(frames.filter(({ effects }) => effects.some(({ type }) => type === 'answered'))).toEqual(
      [expect.objectContaining({ choice: 'deliver n1 n0' })],
    );
    for (const index of [0, 1, 2]) expect(getLog(last, index)).toEqual(['no-op!', 'x=7!']);
  });

  it('has two leaders in different terms while one is partitioned', async () => {
    const { last, frames, lost } = await play('lin-kv', '3-leader-cut-off');
    const both = frames.find(
      (frame) => getRoles(frame).filter((role) => role.startsWith('leader')).length === 2,
    );
    expect(both?.problem).toBeUndefined();
    expect(getRoles(last)).toEqual([
      'follower 2',
      'follower 2',
      'follower 2',
      'leader 2',
      'follower 2',
    ]);
    expect(frames.some((frame) => getLog(frame, 0)?.includes('x=1'))).toBe(true);
    for (const index of last.nodes.keys())
      expect(getLog(last, index)?.join()).toMatch(/^no-op!,no-op!,x=2!,x=1!?$/);
    expect(describeStep(last, frames.at(-2))).toContain('n0 replies write_ok');
    expect(lost).toEqual([]);
  });

  it('marks a replicated compare-and-set as rejected when its precondition fails', async () => {
    const writes = ['ask n0 write x 1', 'deliver', 'ask n0 cas x 3 4', 'deliver'];
    const elect = ['start 3', 'pass 50', 'deliver', 'pass 100', 'deliver'];
    const frames = await new Playback(targets.get('lin-kv') as ScenarioTarget).getFrames([
      ...elect,
      ...writes,
    ]);
    const last = frames.at(-1) as Frame;
    expect(describeStep(last, frames.at(-2))).toMatch(/n0 rejects x: 3→4; .*n0 replies error 22/);
    const marks = last.nodes[0]?.log?.map(({ isRefused = false }) => isRefused);
    expect(marks).toEqual([false, false, true]);
  });

  it('elects a leader in the next term after a split vote', async () => {
    const { last, frames } = await play('lin-kv', '4-split-vote');
    const notes = frames.map(({ nodes }) => nodes.map(({ note }) => note).join());
    const split = ',has 2 of 5 votes,has 2 of 5 votes,voted for n1,voted for n2';
    expect(notes).toContain(split);
    expect(getRoles(last)).toEqual([
      'killed 1',
      'leader 3',
      'follower 3',
      'follower 3',
      'follower 3',
    ]);
  });

  it('loses a replicated but uncommitted entry, as in Figure 8 of the Raft paper', async () => {
    const { last, frames, lost } = await play('lin-kv', '5-figure-8');
    const countCopies = (frame: Frame) =>
      frame.nodes.filter((node, index) => node.isRunning && getLog(frame, index)?.includes('x=1'))
        .length;
    expect(Math.max(...frames.map(countCopies))).toBe(3);
    expect(countCopies(last)).toBe(0);
    // N0 was killed, so this is the log on its disk.
    expect(getLog(last, 0)).toEqual(['no-op!', 'x=1', 'no-op']);
    expect(describeStep(last, frames.at(-2))).toContain('n1 overwrites x=1 from term 1');
    expect(frames.some((frame) => getLog(frame, 0)?.includes('x=1!'))).toBe(false);
    expect(lost).toEqual([]);
  });

  it('elects only a node that has the committed entry, and labels the rejected vote', async () => {
    const { last, frames } = await play('lin-kv', '6-a-committed-entry-survives');
    // The leader records the reply, although nothing visible changes.
    expect(describeStep(frames[6] as Frame, frames[5])).toBe(
      'n0 receives “appended up to 2” from n1.',
    );
    const labels = frames.flatMap(({ waiting }) => waiting.map(({ label }) => label));
    expect(labels).toContain('no: n3 is missing x=7');
    expect(getRoles(last)).toContain('leader 2');
    for (const index of [1, 2, 3, 4]) expect(getLog(last, index)?.join()).toMatch(/^no-op!,x=7/);
    expect(describeStep(last, frames.at(-2))).toContain('n3 replies read_ok 7');
  });
});

describe('gossip scenarios', () => {
  const cases: [node: string, name: string, values: number[][], lost: string[]][] = [
    ['simple-gossip', '1-a-value-reaches-all-nodes', [[7], [7], [7], [7], [7]], []],
    ['simple-gossip', '2-a-value-is-lost-and-repaired', [[7], [7], [7]], []],
    ['simple-gossip', '3-a-value-is-lost-for-good', [[], [], []], ['A value was lost: 7']],
    ['broadcast', '1-a-value-reaches-all-nodes', [[7], [7], [7], [7], [7]], []],
    ['broadcast', '2-a-value-is-lost-and-repaired', [[7], [7], [7]], []],
  ];

  it.each(cases)('%s ends with the expected values in %s', async (node, name, values, expected) => {
    const { last, lost } = await play(node, name);
    expect(last.nodes.map((nodeFrame) => nodeFrame.values)).toEqual(values);
    expect(lost).toEqual(expected);
  });
});

describe('scenario exercises', () => {
  /**
   * Plays an exercise. `begun` is the frame at which the reader takes over, and `frames` includes
   * the sample solution.
   */
  async function playExercise(node: string, name: string) {
    const text = readFileSync(join(machinesDirectory, node, `scenarios/${name}.txt`), 'utf8');
    const [begun = ''] = Object.keys(parseScenarioNotes(text).requests);
    const { frames, lost } = await play(node, name);
    return { begun: frames[Number(begun) - 1] as Frame, frames, lost };
  }

  it('the lost value exercise starts before the broadcast and loses the value', async () => {
    const { begun, lost } = await playExercise('simple-gossip', '3-a-value-is-lost-for-good');
    expect([begun.choice, lost]).toEqual(['start 3 line', ['A value was lost: 7']]);
  });

  it('the split vote exercise starts before the votes and splits them', async () => {
    const { begun, frames } = await playExercise('lin-kv', '4-split-vote');
    const votes = ({ nodes }: Frame) =>
      nodes.filter(({ note }) => note === 'has 2 of 5 votes').length;
    expect([votes(begun), Math.max(...frames.map(votes))]).toEqual([0, 2]);
  });

  it('the two leaders exercise ends with two leaders and one reply', async () => {
    const { begun, frames } = await playExercise('lin-kv', '7-two-leaders');
    const last = frames.at(-1) as Frame;
    const leaders = ({ nodes }: Frame) => nodes.filter(({ isLeader }) => isLeader).length;
    expect([leaders(begun), leaders(last)]).toEqual([1, 2]);
    expect(last.effects.filter(({ type }) => type === 'answered')).toHaveLength(1);
  });
});

/** Returns a short label for each reply to a client. */
const listReplies = (frames: readonly Frame[]) =>
  frames.flatMap(({ effects }) =>
    effects.flatMap((effect) =>
      effect.type === 'answered' ? `${effect.node} ${formatMessageLabel(effect.reply)}` : [],
    ),
  );

describe('scenarios of the other example nodes', () => {
  it('unique-ids generates no duplicate after a restart resets its counter', async () => {
    const { frames } = await play('unique-ids', '1-a-killed-node-forgets-its-count');
    const ids = listReplies(frames).map((replyText) => replyText.split(' ')[2]);
    expect([ids.length, new Set(ids).size]).toEqual([4, 4]);
    expect(ids.at(-1)).toMatch(/^n0-\d+-1$/);
  });

  it('g-set merges both sides of a partition, and g-counter counts a duplicate once', async () => {
    const [sets, sums] = await Promise.all([
      play('g-set', '1-two-halves-become-one'),
      play('g-counter', '1-an-increment-comes-twice'),
    ]);
    const getValues = ({ last }: typeof sets) => last.nodes.map(({ values }) => values?.toSorted());
    expect(getValues(sets)).toEqual([
      [7, 9],
      [7, 9],
    ]);
    expect(getValues(sums)).toEqual([[6], [6]]);
  });

  it('txn-rw-register converges on one of two concurrent writes', async () => {
    const { last, lost } = await play('txn-rw-register', '1-two-write-the-same-register');
    expect(last.nodes.map(({ note }) => note)).toEqual(['has 1=7, 2=9', 'has 1=7, 2=9']);
    // A totally available system cannot provide strict serializability.
    expect(lost).toEqual([expect.stringContaining('(G-single-realtime)')]);
  });

  it('a kafka follower returns a stale poll and then catches up', async () => {
    const { frames, lost } = await play('kafka', '1-a-poll-is-late');
    const polls = listReplies(frames).filter((replyText) => replyText.includes('poll_ok'));
    expect(polls).toEqual(['n1 poll_ok {"a":[[0,12]]}', 'n1 poll_ok {"a":[[1,13]]}']);
    expect(lost).toEqual([]);
  });

  it("txn-list-append makes all of a transaction's writes visible together", async () => {
    const { frames } = await play('txn-list-append', '1-all-or-nothing');
    expect(listReplies(frames)).toContain('n2 txn_ok [["r",1,[5]],["r",2,[6]]]');
  });
});

describe('delta-gossip scenario', () => {
  it('permanently loses a value that a node acknowledged and then forgot', async () => {
    const { last, lost } = await play('delta-gossip', '1-an-acknowledged-value-is-forgotten');
    expect(last.nodes.map(({ values }) => values)).toEqual([[7], []]);
    expect(lost).toEqual(['A value was missing on some nodes: 7 (lost)']);
  });
});
