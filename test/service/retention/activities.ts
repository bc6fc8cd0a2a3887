// The activities that must retain nothing. Add one for each new cache or long-lived timer.
import assert from 'node:assert/strict';
import { once } from 'node:events';
import { appendFileSync } from 'node:fs';
import { request as sendHttpRequest } from 'node:http';
import { join } from 'node:path';
import { setTimeout as delay } from 'node:timers/promises';
import { connect } from 'maelstate/client';
import { sharedMap } from 'maelstate/gossip';
import { serve, type ServeOptions } from 'maelstate/service';
import { findFreePort } from '../../support/free-port.ts';
import { waitUntil } from '../../support/wait-until.ts';
import { type Activity, repeat } from './find-growth.ts';
import { getResidentId, PATIENT, startJobs } from './job.ts';
import type { ProcessUsage } from './measure-process.ts';
import { expiringMap, gossipCounter, raftSet, startCluster, startRelayNode } from './nodes.ts';

/** A running node or service, and the activities to repeat on it. */
export interface Subject {
  activities: Activity[];
  /** Set if the subject isn't in this process. */
  measureProcess?(): Promise<ProcessUsage>;
}

export async function actors(options: ServeOptions): Promise<Subject> {
  const { request, send, waitForFailure, remove } = await startJobs(options);
  // Fills each shard's buffer of 1,000 changes for `Last-Event-ID`.
  await repeat(1000 * (options.shards ?? 1), (id) => send(getResidentId(id), 'touch', 'idle'));
  // PostgreSQL lists a deleted actor's ID until the next erasure.
  const deleted = { storedBytes: 50 };
  const activities: Activity[] = [
    {
      name: 'finish and expire',
      times: 100,
      allowance: deleted,
      run: (id) => send(id, 'finish', 'done'),
      settle: () =>
        waitUntil(async () => (await request('GET', '?status=done')).body.actors.length === 0),
    },
    {
      name: 'fail, retry, and delete',
      times: 75,
      allowance: deleted,
      async run(id) {
        await send(id, 'fail', 'failing');
        await waitForFailure(id);
        await request('POST', `${id}/retry`);
        await remove(id);
      },
    },
    {
      name: 'delete with a timer, a callback, and a queued promise',
      times: 75,
      allowance: deleted,
      run: (id) => send(id, 'hold', 'holding').then(() => remove(id)),
    },
    {
      name: 'timers, promises, callbacks, and children in one actor',
      times: 100,
      run: (id) => send(getResidentId(id), 'cycle', 'idle'),
    },
    {
      name: 'events between short-lived actors',
      times: 75,
      allowance: deleted,
      run: (id) => send(id, 'ask', 'idle').then(() => remove(id)),
    },
    {
      name: 'rejected events',
      times: 200,
      async run(id) {
        const { status } = await request('POST', getResidentId(id), { type: 'throw', id });
        assert.equal(status, 409);
      },
    },
    ...['promise', 'action', 'callback'].map((kind) => ({
      name: `unstored data of a finished ${kind}`,
      times: 25,
      // A small actor and its timer stay, but not the 200 KB of data.
      allowance: { heapBytes: 50_000, handles: 1, storedBytes: 20_000 },
      run: (id: string) => send(id, kind, 'resting'),
    })),
  ];
  return { activities };
}

export async function restarts(options: ServeOptions): Promise<Subject> {
  const run = async () => {
    const { service, send } = await startJobs({ ...options, history: 0 });
    await send('0', 'hold', 'holding');
    await send('1', 'ask', 'idle');
    await service.close();
  };
  await repeat(8, run, 1);
  return { activities: [{ name: 'serve() and close()', times: 6, concurrency: 1, run }] };
}

export async function clients(): Promise<Subject> {
  const port = await findFreePort();
  const address = `http://127.0.0.1:${port}`;
  const { service, send } = await startJobs({ port, host: '127.0.0.1' });
  const touch = () => send('0', 'touch', 'idle');
  await touch();
  const client = await connect('job', { ...PATIENT, address });
  const readFirstChunk = async (path: string, { body = '', accept = '*/*' } = {}) => {
    const options = { method: body ? 'POST' : 'GET', headers: { accept }, agent: false };
    const outgoing = sendHttpRequest(address + path, options).end(body);
    const [response] = await once(outgoing, 'response');
    await once(response, 'data');
    outgoing.destroy();
  };
  // The service ends an abandoned poll or stream with the actor's next change.
  const settle = () => delay(100).then(touch);
  const { signal } = new AbortController();
  const activities: Activity[] = [
    {
      name: 'reads, unknown paths, and bad bodies',
      times: 200,
      async run(id) {
        await readFirstChunk('/job/0');
        await readFirstChunk(`/${id}/x/y`);
        await readFirstChunk('/job/0', { body: `{${id}` });
      },
    },
    {
      name: 'aborted event streams',
      times: 150,
      settle,
      run: () => readFirstChunk('/job/0', { accept: 'text/event-stream' }),
    },
    {
      name: 'waitFor with a long-lived signal',
      times: 1250,
      run: () => service.waitFor('0', 'idle', { signal }),
    },
    {
      name: 'aborted watches',
      times: 100,
      settle,
      async run() {
        const controller = new AbortController();
        const changes = client.watch('0', { signal: controller.signal });
        await changes.next();
        await Promise.allSettled([changes.next(), delay(10).then(() => controller.abort())]);
      },
    },
    {
      name: 'subscriptions',
      times: 300,
      settle,
      async run() {
        const subscription = (await service.actor('0')).subscribe(() => {});
        await delay(5);
        subscription.unsubscribe();
      },
    },
  ];
  return { activities };
}

async function node(directory: string, interpreter: 'xstate' | 'fast'): Promise<Subject> {
  const ask = await startRelayNode(directory, interpreter);
  const times = 500;
  // A known issue: XState's interpreter caches the type of each finished child's event forever.
  const allowance = interpreter === 'xstate' ? { heapBytes: 100 } : {};
  return {
    measureProcess: async () => (await ask('measure'))['usage'] as ProcessUsage,
    activities: [
      { name: 'rpc with a reply', times, allowance, run: () => ask('relay', { dest: 'n1' }) },
      { name: 'rpc that times out', times, allowance, run: () => ask('relay', { dest: 'n2' }) },
      { name: 'call() in a spawned promise', times, allowance, run: () => ask('call') },
      { name: 'call() in an endless promise', times, run: () => ask('work') },
      { name: 'stopped children and canceled timers', times, run: (id) => ask('churn', { id }) },
    ],
  };
}

export const xstateNode = ({ dataDir }: ServeOptions) => node(dataDir as string, 'xstate');
export const fastNode = ({ dataDir }: ServeOptions) => node(dataDir as string, 'fast');

async function cluster(
  service: object,
  options: ServeOptions,
  allowance?: Activity['allowance'],
): Promise<Subject> {
  const { writeAndRead, keepOneNodeDown } = await startCluster(service, options);
  const activities: Activity[] = [
    { name: 'writes and reads on three nodes', times: 500, allowance, run: writeAndRead },
    {
      name: 'writes and reads while a node is down',
      times: 500,
      allowance,
      run: (id) => keepOneNodeDown().then(() => writeAndRead(id)),
    },
  ];
  return { activities };
}

export const raft = (options: ServeOptions) => cluster(raftSet, options);

/** The log on disk has a slack of 50,000 entries. */
export const gossip = (options: ServeOptions) =>
  cluster(gossipCounter, options, { storedBytes: 800 });

export async function expiry(options: ServeOptions): Promise<Subject> {
  const { writeAndRead } = await startCluster(expiringMap, options);
  const map = await serve(sharedMap({ ttlMs: 1 }), { log() {} });
  const { signal } = new AbortController();
  void map.watch('', { signal }).next(); // Its consumer stalls after the first key.
  async function watch(key: string) {
    const [watcher, unsubscribe] = [map.watch(key, { signal }), map.subscribe(key, () => {})];
    await Promise.all([watcher.next(), map.set(key, true).then(() => watcher.return())]);
    unsubscribe();
  }
  return {
    activities: [
      { name: 'keys that expire', times: 500, run: writeAndRead, settle: () => delay(2000) },
      { name: 'watchers that end', times: 300, run: watch, settle: () => delay(100) },
    ],
  };
}

/** Leaks every resource, to show that the measurement notices. */
export async function injectedLeak({ dataDir }: ServeOptions): Promise<Subject> {
  const run = async (id: string) => {
    const data = Buffer.alloc(20_000);
    setTimeout(() => data, 3_600_000);
    appendFileSync(join(dataDir as string, 'leak'), id.padEnd(200));
  };
  return { activities: [{ name: 'leak', times: 100, run }] };
}
