import { setImmediate as nextTurn } from 'node:timers/promises';
import { afterEach, describe, expect, it } from '@jest/globals';
import { type AvailableNode, counter, counterMap, defineReplicated } from 'maelstate/gossip';
import { Json, lastWriterWins, request, RpcError, Type } from 'maelstate/gossip';
import { serve } from 'maelstate/service';
import flags from '../../../machines/flags/flags.ts';
import locks from '../../../machines/locks/locks.ts';
import { ProgressTracker } from '../../../src/service/gossip/watch/progress-tracker.ts';
import { computeDebt } from '../../../src/service/gossip/watch/read-queue.ts';
import { waitUntil } from '../../support/wait-until.ts';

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
    expect(await Promise.race([first, nextTurn('pending')])).toEqual({
      done: false,
      value: { flags: {} },
    });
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

describe.each([
  ['lastWriterWins', lastWriterWins<number>()],
  ['counterMap', counterMap({ ttlMs: 1e9 })],
])('the watchers of %s', (_, value) => {
  /** `get` fails for the count 13, and `count` takes a millisecond. */
  async function startMap() {
    const reads: string[] = [];
    const key = Type.String();
    const definition = defineReplicated({
      requests: {
        put: request({ key, n: Type.Number() }),
        get: request({ key }, { n: Json }),
        count: request({}, { n: Json }),
      },
      isRead: ({ type }) => type !== 'put',
      value: value as ReturnType<typeof lastWriterWins<number>>,
      answer: {
        put: (_map, put) => ({ change: { [put.key]: put.n }, reply: {} }),
        get(map, get) {
          reads.push(get.key);
          if (map[get.key] === 13) throw new RpcError('abort', 'unlucky');
          return { reply: { n: map[get.key] ?? null } };
        },
        count(map) {
          reads.push('count');
          for (const end = performance.now() + 1; performance.now() < end;);
          return { reply: { n: Object.keys(map).length } };
        },
      },
    });
    return { service: closeLater(await serve(definition, quiet)), reads };
  }

  async function open<W extends AsyncGenerator>(watchers: W[]) {
    await Promise.all(watchers.map((watcher) => watcher.next()));
    const replies = watchers.map((watcher) => watcher.next());
    await nextTurn();
    return replies;
  }

  it('first repeat only the reads of a changed key, and then the others', async () => {
    const { service, reads } = await startMap();
    const replies = await open(['a', 'b', 'ab'].map((key) => service.watch({ type: 'get', key })));
    reads.length = 0;
    await service.put({ key: 'b', n: 1 });
    expect([(await replies[1]!).value, reads]).toEqual([{ n: 1 }, ['b']]);
    await waitUntil(() => reads.length === 3);
    expect(reads).toEqual(['b', 'a', 'ab']);
  });

  it('let the event loop turn between reads of all keys, and finish them on close()', async () => {
    const { service, reads } = await startMap();
    const replies = await open(Array.from({ length: 100 }, () => service.watch({ type: 'count' })));
    reads.length = 0;
    await service.put({ key: 'a', n: 1 });
    await nextTurn();
    expect(reads.length).toBeLessThan(20);
    await service.close();
    for (const reply of replies) expect((await reply).value).toEqual({ n: 1 });
  });

  it('end a pending next() on return(), and stop reading', async () => {
    const { service, reads } = await startMap();
    const watcher = service.watch({ type: 'get', key: 'a' });
    const [reply] = await open([watcher]);
    await watcher.return();
    await service.put({ key: 'a', n: 1 });
    expect([(await reply!).done, reads]).toEqual([true, ['a']]);
  });

  it("reject with the node's error for an invalid request or a failing handler", async () => {
    const { service } = await startMap();
    const invalid = service.watch({ type: 'get', key: 1 as never });
    await expect(invalid.next()).rejects.toMatchObject({ code: 12 });
    const [reply] = await open([service.watch({ type: 'get', key: 'a' })]);
    await service.put({ key: 'a', n: 13 });
    await expect(reply).rejects.toMatchObject({ code: 14, message: 'unlucky' });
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
  it.each([
    ['rests nine times as long as it has read', 0, 0, 5, 45],
    ['counts idle time as a rest', 45, 95, 5, -5],
    ['saves up at most 500 ms', 0, 60_000, 100, 300],
    ['does not rest after a short burst', 0, 60_000, 50, -50],
    ['does not rest when fake timers set the clock back', -500, -60_000, 5, -455],
    ['rests for at most 300 ms', 0, 0, 500, 300],
  ])('%s', (_, debtMs, idleMs, sliceMs, restMs) => {
    expect(computeDebt(debtMs, idleMs, sliceMs, 0.1)).toBeCloseTo(restMs);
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
