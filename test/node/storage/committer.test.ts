import { expect, it } from '@jest/globals';
import { Committer } from '../../../src/node/storage/committer.ts';
import type { Batch, Store, WriteCallback } from '../../../src/node/storage/store.ts';

it('Committer applies backpressure until the startup record is durable', () => {
  const written: (() => void)[] = [];
  const store = { write: (_, done) => written.push(() => done(undefined)) } as Partial<Store>;
  const committer = new Committer({
    store: store as Store,
    soon: (callback) => callback(),
    onSynced: () => {},
    onFailed: () => {},
  });
  const notifications: string[] = [];
  committer.start(1, () => notifications.push('started'));
  committer.onceWritable(() => notifications.push('room'));
  expect([committer.full, notifications]).toEqual([true, []]);
  written.shift()?.();
  expect([committer.full, notifications]).toEqual([false, ['started', 'room']]);
});

it('Committer includes the incarnation in a snapshot, which replaces all earlier records', () => {
  const written: Batch[] = [];
  const store = {
    write: (batch, done) => {
      written.push(batch);
      done();
    },
  } as Partial<Store>;
  const committer = new Committer({
    store: store as Store,
    soon: (callback) => callback(),
    onSynced: () => {},
    onFailed: () => {},
  });
  committer.start(7, () => {});
  committer.write({ type: 'disk.snapshot', snapshot: [1] });
  expect(written.at(-1)).toEqual({ incarnation: 7, snapshot: '[1]', records: [] });
});

it('Committer confirms empty appends asynchronously without writing to the store', () => {
  const written: Batch[] = [];
  const scheduled: (() => void)[] = [];
  const synced: number[] = [];
  const committer = new Committer({
    store: { write: (batch, done) => written.push(batch) && done() } as Store,
    soon: (callback) => scheduled.push(callback),
    onSynced: (upTo) => {
      synced.push(upTo);
      if (synced.length === 1) committer.write({ type: 'disk.append', records: [1] });
    },
    onFailed: () => {},
  });
  committer.write({ type: 'disk.append', records: [] });
  committer.write({ type: 'disk.append', records: [] });
  expect(synced).toEqual([]);
  for (const callback of scheduled) callback();
  expect([synced, written]).toEqual([[0, 1], [{ records: ['1'] }]]);
});

it('Committer rebuilds a lost log from memory before it confirms a write', () => {
  const written: Batch[] = [];
  const notifications: unknown[] = [];
  let reportLoss: WriteCallback = () => {};
  let isLost = false;
  const committer = new Committer({
    store: {
      write: (batch, done) => {
        written.push(batch);
        if (isLost && batch.snapshot === undefined) done('lost', true);
        else done();
      },
      watch: (onLoss) => (reportLoss = onLoss),
    } as Partial<Store> as Store,
    soon: (callback) => callback(),
    onSynced: (upTo) => notifications.push(upTo),
    onFailed: (problem) => notifications.push(problem),
    remembered: () => (notifications.length < 3 ? [1, 2] : undefined),
  });
  committer.start(7, () => {});
  isLost = true;
  committer.write({ type: 'disk.append', records: [2] });
  expect(written.slice(1)).toEqual([
    { records: ['2'] },
    { incarnation: 7, snapshot: '[1,2]', records: [] },
  ]);
  reportLoss('lost', true);
  expect([written.length, notifications]).toEqual([4, [1, 1]]);
  committer.write({ type: 'disk.append', records: [3] });
  reportLoss('lost', true);
  expect(notifications).toEqual([1, 1, 2, 'lost']);
});

it.each([
  [1, 'synced'],
  [2, 'lost'],
])('Committer tries once to rebuild a lost snapshot (losses: %i)', (losses, outcome) => {
  const written: Batch[] = [];
  const outcomes: string[] = [];
  const committer = new Committer({
    store: {
      write: (batch, done) => (written.push(batch) <= losses ? done('lost', true) : done()),
    } as Store,
    soon: (callback) => callback(),
    onSynced: () => outcomes.push('synced'),
    onFailed: (problem) => outcomes.push(problem),
    remembered: () => 2,
  });
  committer.write({ type: 'disk.snapshot', snapshot: 1 });
  expect([written.map(({ snapshot }) => snapshot), outcomes]).toEqual([['1', '2'], [outcome]]);
});

it.each([
  { yieldsBetweenSyncs: true, callerYields: false, syncs: 10 },
  { yieldsBetweenSyncs: true, callerYields: true, syncs: 10 },
  { yieldsBetweenSyncs: false, callerYields: false, syncs: 19 },
])(
  'Committer syncs 10 sequential writes in a stream of other records: %j',
  async ({ yieldsBetweenSyncs, callerYields, syncs }) => {
    let appended = 0;
    let syncCount = 0;
    let caller = { upTo: 0, resume: () => {} };
    const append = () => {
      committer.write({ type: 'disk.append', records: [0] });
      return ++appended;
    };
    const write: Store['write'] = (_, done) =>
      void setTimeout(() => {
        if (++syncCount < 30) append();
        done();
      });
    const committer = new Committer({
      store: { write } as Store,
      soon: setImmediate,
      yieldsBetweenSyncs,
      onSynced: (upTo) => upTo >= caller.upTo && caller.resume(),
      onFailed: () => {},
    });
    for (let count = 0; count < 10; count++) {
      if (callerYields) await new Promise(setImmediate);
      await new Promise<void>((resume) => (caller = { upTo: append(), resume }));
    }
    expect(syncCount).toBe(syncs);
    await new Promise<void>((resolve) => committer.onceIdle(resolve));
  },
);

it.each([
  ['waits for a queued compaction of a map', { 'maelstate.map': { entries: [] } }, true],
  ['ignores another snapshot', [], false],
])('Committer.onceErased %s', async (_, snapshot, waits) => {
  const steps: string[] = [];
  const compact = async () => {
    await Promise.resolve();
    steps.push('compacted');
  };
  const scheduled: (() => void)[] = [];
  const committer = new Committer({
    store: { compact } as Partial<Store> as Store,
    soon: (callback) => scheduled.push(callback),
    onSynced: () => {},
    onFailed: () => {},
  });
  committer.write({
    type: 'disk.snapshot',
    snapshot: snapshot as never,
    isSummary: true,
    isImmutable: true,
  });
  committer.onceErased(() => steps.push('stopped'));
  await new Promise(setImmediate);
  scheduled[0]!();
  await new Promise(setImmediate);
  expect(steps).toEqual(waits ? ['compacted', 'stopped'] : ['stopped', 'compacted']);
});

it('Committer compacts a summary as it was emitted, although the node then modifies it', () => {
  const compacted: unknown[] = [];
  const scheduled: (() => void)[] = [];
  const committer = new Committer({
    store: { compact: async ({ snapshot }) => void compacted.push(snapshot) } as Store,
    soon: (callback) => scheduled.push(callback),
    onSynced: () => {},
    onFailed: () => {},
  });
  const items = [1];
  committer.write({ type: 'disk.snapshot', snapshot: { items }, isSummary: true });
  items.push(2);
  scheduled[0]!();
  expect(compacted).toEqual([{ items: [1] }]);
});
