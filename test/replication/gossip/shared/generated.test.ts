import { setImmediate as nextTurn } from 'node:timers/promises';
import { afterEach, expect, it, jest } from '@jest/globals';
import { sharedCounters, sharedMap, type SharedNode } from 'maelstate/gossip';
import { LogReader } from '../../../../src/replication/gossip/log-reader.ts';
import { createTypedClient } from '../../../../src/service/client/create-client.ts';
import { createGossipMethods } from '../../../../src/service/gossip/gossip-methods.ts';
import { ProgressTracker } from '../../../../src/service/gossip/watch/progress-tracker.ts';
import fc from '../../../support/fast-check.ts';
import { GossipCluster } from '../../../support/gossip/cluster.ts';
import { runs } from '../../../support/runs.ts';

const NODES = [0, 1, 2];
const KEYS = ['a', 'a/1', 'a/"', 'b'];
const PREFIXES = ['', 'a/', 'b'];
/** Every step takes whole seconds, so no check is close to an expiry. */
const TTL_MS = 45_500;

afterEach(() => void jest.restoreAllMocks());

interface Write {
  key: string;
  /** The value or the amount, or `undefined` for a deletion. */
  value: number | undefined;
  at: number;
  /** For a counter, the additions that this write renews, and the deleted ones among them. */
  added: Write[];
  deleted: Write[];
}

/** The oracles get the unexpired writes of one key that have reached a node, oldest first. */
const getLast = (writes: Write[]) => writes.at(-1)?.value;
function getCount(writes: Write[]) {
  const counted = new Set(writes.flatMap(({ added }) => added));
  for (const addition of writes.flatMap(({ deleted }) => deleted)) counted.delete(addition);
  return [...counted].reduce((sum, { value }) => sum + value!, 0) || undefined;
}

/** Starts a node with the methods of `serve()`, and three consumers for each prefix. */
function startProcess(cluster: GossipCluster, definition: SharedNode<unknown>, node: number) {
  cluster.start(node);
  const actor = cluster.hosts[node]!.actor!;
  const progress = new ProgressTracker(definition.gossipProgress!(actor.getSnapshot()));
  actor.subscribe((snapshot) => progress.update(definition.gossipProgress!(snapshot)));
  const ask = (body: object) => new Promise((resolve) => cluster.ask(node, body, resolve));
  const closing = new AbortController();
  const client: any = {
    ...createGossipMethods(definition, { ask } as never, progress, closing.signal),
    ...(createTypedClient(definition, { ask } as never) as object),
  };
  /** The slow consumers read nothing more until this resolves. */
  let pause = Promise.resolve();
  let resume = () => {};
  const views = PREFIXES.map((prefix) => {
    const view = { prefix, fast: new Map(), slow: new Map(), lists: [] as unknown[] };
    for (const copy of [view.fast, view.slow]) {
      void (async () => {
        for await (const { key, value } of client.watch(prefix)) {
          if (value === undefined) copy.delete(key);
          else copy.set(key, value);
          if (copy === view.slow) await pause;
        }
      })();
    }
    client.subscribe(prefix, (entries: unknown) => view.lists.push(entries));
    return view;
  });
  function setPaused(isPaused: boolean) {
    if (!isPaused) resume();
    else if (!process.isPaused) pause = new Promise((resolve) => (resume = resolve));
    process.isPaused = isPaused;
  }
  const process = { client, views, closing, setPaused, isPaused: false };
  return process;
}

const anyStep = fc.record({
  action: fc.constantFrom('write', 'write', 'write', 'delete', 'connect', 'connect', 'restart'),
  node: fc.nat(2),
  key: fc.constantFrom(...KEYS),
  value: fc.integer({ min: 1, max: 3 }),
  isPaused: fc.boolean(),
});

const matchesWrites = (define: typeof sharedMap | typeof sharedCounters, ttlMs?: number) =>
  fc.asyncProperty(fc.array(anyStep, { minLength: 25, maxLength: 40 }), async (steps) => {
    const definition = define({ ttlMs });
    const isMap = define === sharedMap;
    const cluster = new GossipCluster(definition, { nodeCount: 3, hasDisks: true });
    const clocks = [
      jest.spyOn(Date, 'now').mockImplementation(() => 1.8e12 + cluster.time),
      jest.spyOn(performance, 'now').mockReturnValue(0),
    ];
    cluster.getDelays = () => [];
    const processes = NODES.map((node) => startProcess(cluster, definition, node));
    const writes: Write[] = [];
    const seen = NODES.map(() => new Set<Write>());
    const listWrites = (node: number, key: string) =>
      writes
        .filter((write) => write.key === key && seen[node]!.has(write))
        .filter(({ at }) => cluster.time < at + (ttlMs ?? Infinity));
    const getValue = (node: number, key: string) =>
      (isMap ? getLast : getCount)(listWrites(node, key));

    async function run(seconds: number) {
      for (let second = 0; second < seconds; second++) {
        cluster.run(1000);
        await nextTurn();
      }
    }

    /** Nodes are cut off from each other, except while this runs. */
    async function connect(nodes: number[]) {
      cluster.getDelays = (from, to) => (nodes.includes(from) && nodes.includes(to) ? [10] : []);
      await run(20);
      cluster.getDelays = () => [];
      const union = nodes.flatMap((node) => [...seen[node]!]);
      for (const node of nodes) seen[node] = new Set(union);
    }

    function change(node: number, key: string, value: number | undefined) {
      const process = processes[node]!;
      const known = listWrites(node, key);
      const added = [...new Set(known.flatMap((write) => write.added))];
      const deleted = value ? known.flatMap((write) => write.deleted) : added;
      const write = {
        key,
        value,
        at: cluster.time,
        added,
        deleted: [...new Set(deleted)],
      };
      if (!isMap) {
        if (value) added.push(write);
        else if (!getCount(known)) return void process.client.delete(key);
      }
      writes.push(write);
      seen[node]!.add(write);
      void process.client[value ? (isMap ? 'set' : 'add') : 'delete'](key, value);
    }

    async function check(node: number) {
      const { client, views, isPaused } = processes[node]!;
      for (const key of KEYS)
        expect(await client.get(key)).toBe(getValue(node, key) ?? (isMap ? undefined : 0));
      for (const { prefix, fast, slow, lists } of views) {
        const entries = KEYS.toSorted()
          .filter((key) => key.startsWith(prefix) && getValue(node, key))
          .map((key) => [key, getValue(node, key)] as const);
        expect([await client.entries(prefix), lists.at(-1)]).toEqual([entries, entries]);
        expect(lists.at(-2)).not.toEqual(entries);
        expect([fast, isPaused ? fast : slow]).toEqual([new Map(entries), new Map(entries)]);
      }
    }

    try {
      for (const { action, node, key, value, isPaused } of steps) {
        if (action === 'connect') await connect(NODES.filter((other) => other !== node));
        else if (action === 'restart') {
          processes[node]!.closing.abort();
          processes[node] = startProcess(cluster, definition, node);
        } else change(node, key, action === 'write' ? value : undefined);
        processes[node]!.setPaused(isPaused);
        await run(1);
        for (const reader of NODES) await check(reader);
      }
      for (const process of processes) process.setPaused(false);
      await connect(NODES);
      for (const reader of NODES) await check(reader);
    } finally {
      for (const { closing } of processes) closing.abort();
      for (const clock of clocks) clock.mockRestore();
    }
  });

it.each([
  ['sharedMap', undefined, sharedMap],
  ['sharedMap', TTL_MS, sharedMap],
  ['sharedCounters', undefined, sharedCounters],
  ['sharedCounters', TTL_MS, sharedCounters],
])(
  '%s with ttlMs %s: reads and watchers match a list of writes, despite partitions and restarts',
  (_, ttlMs, define) =>
    expect(
      fc.assert(matchesWrites(define, ttlMs), { numRuns: runs(2, 100) }),
    ).resolves.toBeUndefined(),
  600_000,
);

it('the generated test detects watchers that miss the removal of a key', async () => {
  const { compare } = LogReader.prototype;
  jest.spyOn(LogReader.prototype, 'compare').mockImplementation(function (
    this: LogReader,
    ...args
  ) {
    const presence = compare.apply(this, args);
    return presence?.has ? presence : undefined;
  });
  const { failed } = await fc.check(matchesWrites(sharedMap, TTL_MS), { endOnFailure: true });
  expect(failed).toBe(true);
});
