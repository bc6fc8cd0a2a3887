import { expect, it } from '@jest/globals';
import { SimulatedClock } from '../../../../src/harness/cluster/time/simulated-clock.ts';
import { Random } from '../../../../src/harness/cluster/time/random.ts';
import { MaelstromServiceHost } from '../../../../src/harness/cluster/services/maelstrom-service-host.ts';

it('MaelstromServiceHost reports a request type that the service does not support', () => {
  const handlers = new Map<string, (message: object) => void>();
  const network = { attach: handlers.set.bind(handlers), send: () => {} };
  const host = new MaelstromServiceHost(network as never, {} as never, Random.fromSeed(1));
  for (const type of ['read', 'get'])
    handlers.get('seq-kv')!({ src: 'n0', body: { type, key: 1 } });
  expect(host.hints.flatMap(({ evidence }) => evidence)).toEqual([
    { why: ['n0 sent {"type":"get","key":1} to seq-kv, which supports only read, write, and cas'] },
  ]);
});

/** Sends 200 writes to lin-kv, 0.3 ms apart, and pauses it in between if asked to. */
function timeReplies(seed: number, isPaused = false) {
  const clock = new SimulatedClock();
  const handlers = new Map<string, (message: object) => void>();
  const replies: { id: number; waitedMs: number }[] = [];
  const send = (_src: string, _dest: string, { in_reply_to: id }: { in_reply_to: number }) =>
    replies.push({ id, waitedMs: (clock.now() - id * 300_000) / 1e6 });
  const network = { attach: handlers.set.bind(handlers), send };
  const host = new MaelstromServiceHost(network as never, clock, Random.fromSeed(seed), 2);
  for (let id = 0; id < 200; id++) {
    if (isPaused && id === 50) host.pause(['lin-kv']);
    if (isPaused && id === 100) host.resume(['lin-kv']);
    handlers.get('lin-kv')!({ src: 'n0', body: { type: 'write', key: 1, value: id, msg_id: id } });
    clock.advance(0.3);
  }
  clock.advance(2);
  return replies;
}

it('a simulated service takes a short time that depends only on the seed', () => {
  const waits = timeReplies(1).map(({ waitedMs }) => waitedMs);
  expect(Math.min(...waits)).toBeGreaterThan(0);
  expect(Math.max(...waits)).toBeLessThan(2);
  expect(timeReplies(1)).toEqual(timeReplies(1));
  expect(timeReplies(2)).not.toEqual(timeReplies(1));
});

it.each([false, true])(
  'a simulated service keeps the order of requests (paused: %s)',
  (isPaused) => {
    for (let seed = 1; seed <= 20; seed++)
      expect(timeReplies(seed, isPaused).map(({ id }) => id)).toEqual([...Array(200).keys()]);
  },
);
