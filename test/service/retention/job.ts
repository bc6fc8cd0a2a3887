import { actorRef } from 'maelstate/client';
import { serve, type ServeOptions } from 'maelstate/service';
import {
  type AnyActorRef,
  assign,
  createMachine,
  fromCallback,
  fromPromise,
  sendTo,
  setup,
  spawnChild,
} from 'xstate';
import { call } from '../../support/postgres/call.ts';
import { waitUntil } from '../../support/wait-until.ts';
import { CONCURRENCY } from './find-growth.ts';

const WEEK_MS = 7 * 24 * 3600 * 1000;

export const PATIENT = { log: () => {}, timeoutMs: 30_000, totalTimeoutMs: 60_000 };

/** Maps a repetition to a long-lived actor, which no concurrent repetition uses. */
export const getResidentId = (id: string) => `resident${Number(id) % CONCURRENCY}`;

/** Adds 200 KB. The property isn't enumerable, so it reaches neither the history nor the log. */
const withData = <T>(value: T): T =>
  Object.defineProperty(value, 'rows', { value: Array.from({ length: 25_000 }, () => 0.5) });

const listen = { src: 'listen', input: ({ self }: { self: AnyActorRef }) => self } as const;

const job = setup({
  actors: {
    quick: fromPromise(async () => 1),
    broken: fromPromise(() => Promise.reject(new Error('HTTP 503'))),
    endless: fromPromise(() => new Promise(() => {})),
    download: fromPromise(async () => withData({})),
    report: fromCallback(({ sendBack }) => sendBack(withData({ type: 'loaded' }))),
    listen: fromCallback<{ type: string }, AnyActorRef>(({ input: parent, sendBack }) => {
      const timer = setInterval(() => {}, WEEK_MS);
      const subscription = parent.subscribe({ error: () => {} });
      sendBack({ type: 'heard' });
      return () => {
        clearInterval(timer);
        subscription.unsubscribe();
      };
    }),
    child: createMachine({
      initial: 'busy',
      states: { busy: { after: { 1: 'done' } }, done: { type: 'final' } },
    }),
  },
}).createMachine({
  id: 'job',
  initial: 'idle',
  on: {
    touch: { actions: assign({ at: () => Date.now() }) },
    throw: { actions: assign(({ event }) => JSON.parse(`bad ${event['id']}`)) },
    ping: { actions: sendTo(({ event }) => event['from'], { type: 'pong' }) },
  },
  states: {
    idle: {
      on: {
        finish: 'done',
        fail: 'failing',
        hold: 'holding',
        cycle: 'calling',
        ask: 'asking',
        promise: 'downloading',
        action: 'acting',
        callback: 'reporting',
      },
    },
    failing: { invoke: [listen, { src: 'broken' }] },
    holding: { invoke: [listen, { src: 'endless' }], after: { [WEEK_MS]: 'idle' } },
    calling: {
      entry: [spawnChild('child'), async () => {}],
      invoke: { src: 'quick', onDone: 'listening' },
      after: { [WEEK_MS]: 'idle' },
    },
    listening: { invoke: listen, on: { heard: 'pausing' } },
    pausing: { after: { 2: 'idle' } },
    asking: {
      entry: sendTo(
        ({ self }) => actorRef('job', getResidentId(self.id)),
        ({ self }) => ({ type: 'ping', from: self }),
      ),
      on: { pong: 'idle' },
    },
    downloading: { invoke: { src: 'download', onDone: 'resting' } },
    acting: {
      entry: async ({ self }) => {
        self.send({ type: 'loaded' });
        return withData({});
      },
      on: { loaded: 'resting' },
    },
    reporting: { invoke: { src: 'report' }, on: { loaded: 'resting' } },
    resting: { after: { [WEEK_MS]: 'idle' } },
    done: { type: 'final' },
  },
});

const limits = { endless: { concurrency: 2 }, quick: { concurrency: 10, timeoutMs: 60_000 } };

/**
 * Serves jobs with low limits, so that bounded buffers fill during the warm-up. The returned functions
 * send no idempotency keys, which the service would rightly retain.
 */
export async function startJobs(options: ServeOptions) {
  const lowLimits = { retention: 0.0001, history: 2, historySize: 1 };
  const service = await serve({ default: job, limits }, { ...PATIENT, ...lowLimits, ...options });
  /** Repeats the request while the service is unavailable, as it can be on a busy host. */
  const request = (method: string, path: string, body?: object) =>
    waitUntil(async () => {
      const response = await call(service, method, `/job/${path}`, body);
      return response.status < 500 && response;
    });
  return {
    service,
    request,
    async send(id: string, type: string, expectedState: string) {
      const { body } = await request('POST', id, { type });
      if (body.value === expectedState) return;
      await waitUntil(async () => (await service.get(id)).value === expectedState, expectedState);
    },
    waitForFailure: (id: string) =>
      waitUntil(async () => (await service.get(id)).status === 'error'),
    remove: (id: string) =>
      waitUntil(async () => (await request('DELETE', id)).body.isGone !== false),
  };
}
