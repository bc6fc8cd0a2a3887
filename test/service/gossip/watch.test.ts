import { setImmediate as nextTurn } from 'node:timers/promises';
import { afterEach, describe, expect, it, jest } from '@jest/globals';
import { type AvailableNode, counter, defineReplicated, request, Type } from 'maelstate/gossip';
import { serve } from 'maelstate/service';
import flags from '../../../machines/flags/flags.ts';
import locks from '../../../machines/locks/locks.ts';
import { ProgressTracker } from '../../../src/service/gossip/progress-tracker.ts';
import { WatcherPace } from '../../../src/service/gossip/watcher-pace.ts';

const quiet = { log: () => {} };
const opened: { close(): Promise<void> }[] = [];
afterEach(async () => void (await Promise.all(opened.splice(0).map((served) => served.close()))));

function closeLater<T extends (typeof opened)[0]>(served: T): T {
  opened.push(served);
  return served;
}

const start = async () => closeLater(await serve(flags, quiet));

describe('watch', () => {
  it('yields the current reply, a change, and a deletion', async () => {
    const service = await start();
    const watcher = service.watch({ type: 'flags' });
    expect((await watcher.next()).value).toEqual({ flags: {} });
    const change = watcher.next();
    await service.turn({ flag: 'dark', on: true });
    expect((await change).value).toEqual({ flags: { dark: true } });
    const deletion = watcher.next();
    await service.turn({ flag: 'dark', on: true }); // This write doesn't change the reply.
    await service.remove({ flag: 'dark' });
    expect((await deletion).value).toEqual({ flags: {} });
  });

  it('yields the reply from before a write that starts in the same turn', async () => {
    const service = await start();
    const first = service.watch({ type: 'flags' }).next();
    await service.turn({ flag: 'dark', on: true });
    expect(await Promise.race([first, 'pending'])).toEqual({ done: false, value: { flags: {} } });
  });

  it('gives a slow consumer only the latest reply', async () => {
    const service = await start();
    const watcher = service.watch({ type: 'flags' });
    await watcher.next();
    for (const flag of ['a', 'b']) await service.turn({ flag, on: true });
    expect((await watcher.next()).value).toEqual({ flags: { a: true, b: true } });
  });

  it('ends without an error when the service is closed, also if it starts later', async () => {
    const service = await start();
    const watcher = service.watch({ type: 'flags' });
    await watcher.next();
    const end = watcher.next();
    await service.close();
    const later = service.watch({ type: 'flags' }).next();
    expect([(await end).done, (await later).done]).toEqual([true, true]);
  });

  it("rejects with the signal's reason", async () => {
    const controller = new AbortController();
    const watcher = (await start()).watch({ type: 'flags' }, controller);
    await watcher.next();
    const end = watcher.next();
    controller.abort('enough');
    await expect(end).rejects.toBe('enough');
  });

  it('rejects a write without applying it', async () => {
    const service = await start();
    const watcher = service.watch({ type: 'turn', flag: 'dark', on: true });
    await expect(watcher.next()).rejects.toThrow('Cannot watch "turn"');
    expect(await service.flags()).toEqual({ flags: {} });
  });
});

describe('the methods of a gossip service', () => {
  it('exist in a group and for the type AvailableNode, but not for Raft', async () => {
    const annotated: AvailableNode<typeof flags.requests> = flags;
    const group = closeLater(await serve({ annotated, locks }, quiet));
    await group.annotated.caughtUp();
    // @ts-expect-error A Raft service has no such method.
    expect(group.locks.caughtUp).toBeUndefined();
  });

  it('give way to requests of the same names', async () => {
    const reply = request({}, { total: Type.Integer() });
    const answer = (total: number) => ({ change: 1, reply: { total } });
    const definition = defineReplicated({
      requests: { watch: reply, caughtUp: reply },
      value: counter,
      answer: { watch: answer, caughtUp: answer },
    });
    const service = closeLater(await serve(definition, quiet));
    expect([(await service.watch()).total, (await service.caughtUp()).total]).toEqual([0, 1]);
  });
});

it('ProgressTracker rejects current and later waits when the node has stopped', async () => {
  const tracker = new ProgressTracker({ log: {}, isCaughtUp: false, handover: undefined });
  const wait = () => tracker.waitFor(({ isCaughtUp }) => isCaughtUp);
  const [current, error] = [wait(), new Error('stopped')];
  tracker.end(error);
  await expect(current).rejects.toBe(error);
  await expect(wait()).rejects.toBe(error);
});

describe('the pace of watchers', () => {
  /** Returns the rests of a watcher whose reads take `readMs`, if the log changes every 4 ms for 10 s. */
  function listRests(readMs: number, watcherCount: number): number[] {
    let time = 0;
    jest.spyOn(performance, 'now').mockImplementation(() => time);
    const [pace, rests] = [new WatcherPace(), [] as number[]];
    for (; time < 10_000; time += 4) {
      rests.push(Math.max(0, pace.restMs));
      time += rests.at(-1)!;
      pace.measure(() => (time += readMs), watcherCount);
    }
    jest.restoreAllMocks();
    return rests;
  }

  it('never delays a cheap watcher, even next to an expensive one', () => {
    expect(Math.max(...listRests(0.05, 2))).toBe(0);
  });

  it.each([
    [5, 1],
    [0.05, 100],
  ])('limits reads of %d ms by %d watchers to a tenth of the time', (readMs, count) => {
    const busyFraction = (listRests(readMs, count).length * readMs * count) / 10_000;
    expect(busyFraction).toBeCloseTo(0.1, 1);
  });

  it('does not rest when fake timers set the clock back', () => {
    const now = jest.spyOn(performance, 'now').mockReturnValue(60_000);
    const pace = new WatcherPace();
    pace.measure(() => {}, 1);
    now.mockReturnValue(0);
    const { restMs } = pace;
    now.mockRestore();
    expect(restMs).toBeLessThan(0);
  });

  it('rests for at most 300 ms', () => {
    expect(Math.max(...listRests(500, 1))).toBe(300);
  });

  it('lets an expensive watcher skip writes, and still yield the last one', async () => {
    const slowCounter = defineReplicated({
      requests: { add: request(), read: request({}, { count: Type.Integer() }) },
      isRead: ({ type }) => type === 'read',
      value: counter,
      answer: {
        add: () => ({ change: 1, reply: {} }),
        read(count) {
          for (const end = performance.now() + 30; performance.now() < end;);
          return { reply: { count } };
        },
      },
    });
    const service = closeLater(await serve(slowCounter, quiet));
    const counts: number[] = [];
    const watching = (async () => {
      for await (const { count } of service.watch({ type: 'read' }))
        if (counts.push(count) && count === 50) return;
    })();
    for (let count = 0; count < 50; count++) await Promise.all([service.add(), nextTurn()]);
    await watching;
    expect(counts.length).toBeLessThan(25);
  });
});
