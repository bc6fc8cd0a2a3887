import { describe, expect, it } from '@jest/globals';
import { Cluster } from '../../../src/harness/cluster/cluster.ts';
import type { Host } from '../../../src/harness/cluster/hosts/host.ts';
import { Network } from '../../../src/harness/cluster/network/network.ts';
import { TestClientRegistry } from '../../../src/harness/cluster/network/test-client.ts';
import { PausableClock } from '../../../src/harness/cluster/time/pausable-clock.ts';
import { Random } from '../../../src/harness/cluster/time/random.ts';
import { SimulatedClock } from '../../../src/harness/cluster/time/simulated-clock.ts';

/** Restarts a node that takes 100 ms to read a request, and `replyMs` more to reply to it. */
function restartWithPause(fromMs: number, toMs: number, replyMs = 100) {
  const clock = new SimulatedClock();
  const received: string[] = [];
  const problems: string[] = [];
  const host: Host = {
    launch(id, { onMessage }) {
      const timers = new PausableClock(clock);
      return {
        deliver(src, { type, msg_id }) {
          received.push(type);
          const reply = { src: id, dest: src, body: { type: `${type}_ok`, in_reply_to: msg_id } };
          timers.setTimeout(() => timers.setTimeout(() => onMessage(reply), replyMs), 100);
        },
        pause: () => timers.pause(),
        resume: () => timers.resume(),
        kill: () => timers.end(),
      };
    },
  };
  const network = new Network({
    clock,
    random: Random.fromSeed(1),
    latency: { mean: 0, distribution: 'constant' },
    journals: [],
  });
  const warn = (_node: string, { problem }: { problem: string }) => void problems.push(problem);
  const cluster = new Cluster({
    nodeIds: ['n0'],
    setUp: () => ({ type: 'topology' }),
    host,
    network,
    clients: new TestClientRegistry({ network, clock, checkReply: () => undefined, warn }),
    onFailure: ({ problem }) => problems.push(problem),
    warn,
  });
  cluster.restart('n0');
  clock.setTimeout(() => cluster.pause('n0'), fromMs);
  clock.setTimeout(() => cluster.resume('n0'), toMs);
  clock.advance(60_000);
  return { received, problems };
}

describe('a node that is paused while it restarts', () => {
  it.each([
    ['outlasts the timeout of init', 0, 25_000],
    ['ends just before init times out', 0, 9950],
    ['outlasts the timeout of topology', 250, 12_000],
    ['ends just before topology times out', 250, 5150],
  ])('is set up exactly once if the pause %s', (_, fromMs, toMs) => {
    expect(restartWithPause(fromMs, toMs)).toEqual({
      received: ['init', 'topology'],
      problems: [],
    });
  });

  it('fails the test if it stays silent after the pause', () => {
    expect(restartWithPause(0, 25_000, 100_000).problems).toEqual([
      'Node n0 did not reply to init within 10 s',
    ]);
  });
});
