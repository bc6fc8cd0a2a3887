import { describe, expect, it } from '@jest/globals';
import { describeStep } from '../../../src/harness/player/describe-step.ts';
import type { Frame } from '../../../src/harness/player/frame.ts';
import { Playback } from '../../../src/harness/player/playback.ts';
import { createScenarioTarget } from '../../../src/harness/player/scenario-target.ts';
import * as broadcast from '../../../machines/broadcast/broadcast.ts';
import * as linKv from '../../../machines/lin-kv/lin-kv.ts';
import * as gossip from '../../support/nodes/flood.ts';

describe('playback frames', () => {
  it("contain each running node's state and context at that step", async () => {
    const playback = new Playback(createScenarioTarget(gossip, 'broadcast'));
    const frames = await playback.getFrames(['start 2', 'ask n0 broadcast 7', 'kill n0']);
    const snapshots = frames.map(({ nodes }) => nodes.map(({ snapshot }) => snapshot));
    const withMessages = (...messages: number[]) =>
      expect.objectContaining({
        value: 'waiting',
        context: expect.objectContaining({ messages }),
      });
    expect(snapshots).toEqual([
      [withMessages(), withMessages()],
      [withMessages(7), withMessages()],
      [undefined, withMessages()],
    ]);
  });

  it('add the links that messages use, and count each message of a step once', async () => {
    const playback = new Playback(createScenarioTarget(broadcast, 'broadcast'));
    const choices = ['start 3 line', 'ask n2 broadcast 7', 'pass 1000', 'deliver', 'pass 1000'];
    const frames = await playback.getFrames([...choices, 'deliver']);
    expect(frames[0]!.links).toEqual(['n0 n1', 'n1 n2']);
    expect(frames[5]!.links).toEqual(['n0 n1', 'n1 n2', 'n0 n2']);
    expect(frames[5]!.effects.some(({ type }) => type === 'sent')).toBe(true);
    expect(describeStep(frames[5]!, frames[4])).toMatch(/^\d+ messages arrive\.$/);
  });

  it('show changed context values for a node without a view', async () => {
    const { default: node } = gossip;
    const playback = new Playback(createScenarioTarget({ default: node }, 'broadcast'));
    const choices = ['start 2', 'ask n0 broadcast 7', 'pass n1 10', 'kill n0', 'restart n0'];
    const frames = await playback.getFrames(choices);
    const values = frames.map(({ nodes }) => nodes.map((nodeFrame) => nodeFrame.values));
    expect(values).toEqual([
      [undefined, undefined],
      [[7], undefined],
      [[7], undefined],
      [undefined, undefined],
      [undefined, undefined],
    ]);
    const [before, now] = frames as [Frame, Frame];
    expect(describeStep(now, before)).toContain('n0 learns 7');
  });

  it('name the nodes that a step applied to, and warn about the rest', async () => {
    const playback = new Playback(createScenarioTarget(gossip, 'broadcast'));
    const frames = await playback.getFrames(['start 3 line x', 'kill n2', 'kill n0 n1 n2']);
    expect(describeStep(frames[2]!, frames[1])).toBe('n0 and n1 are killed.');
    expect(frames[2]!.warnings).toEqual([
      'The step "start 3 line x" ignores "x".',
      'The step "kill n0 n1 n2" ignores n2. Node n2 is not running. Restart it first: restart n2',
    ]);
  });

  it('say that a delivery has no effect only if no message is lost', async () => {
    const describeDelivery = async (...faults: string[]) => {
      const playback = new Playback(createScenarioTarget(gossip, 'broadcast'));
      const asks = ['ask n0 broadcast 7', 'ask n1 broadcast 7'];
      const choices = ['start 3 line', ...asks, ...faults, 'deliver'];
      const frames = await playback.getFrames(choices);
      return describeStep(frames.at(-1)!, frames.at(-2));
    };
    expect(await describeDelivery('fire n0')).toMatch(/^n1 receives .*, which has no effect\.$/);
    for (const fault of ['cut n2', 'kill n2'])
      expect(await describeDelivery('fire n1', fault)).toMatch(
        /; n2 does not receive .* from n1\.$/,
      );
  });

  it('show writes and compare-and-set operations in the log', async () => {
    const playback = new Playback(createScenarioTarget(linKv, 'lin-kv'));
    const choices = ['start 1', 'pass 1000', 'ask n0 write 0 1', 'ask n0 cas 0 1 2', 'pass 100'];
    const frames = await playback.getFrames(choices);
    const texts = frames.at(-1)?.nodes[0]?.log?.map(({ text }) => text);
    expect(texts?.slice(-2)).toEqual(['0=1', '0: 1→2']);
  });

  it('describe an error reply without truncating it', async () => {
    const playback = new Playback(createScenarioTarget(linKv, 'lin-kv'));
    const frames = await playback.getFrames([
      'start 1',
      'pass 1000',
      'ask n0 cas a-long-name-that-nobody-wrote 1 2',
      'pass 100',
    ]);
    const descriptions = frames
      .map((frame, index) => describeStep(frame, frames[index - 1]))
      .join('\n');
    expect(descriptions).toMatch(/n0 replies error 20: .*a-long-name-that-nobody-wrote/);
    expect(descriptions).not.toContain('…');
  });

  it('count every sent message, including identical messages to several nodes', async () => {
    const playback = new Playback(createScenarioTarget(gossip, 'broadcast'));
    const frames = await playback.getFrames(['start 5 total', 'ask n0 broadcast 7', 'pass 100']);
    expect(describeStep(frames[2] as Frame, frames[1])).toContain('20 messages are sent');
  });
});
