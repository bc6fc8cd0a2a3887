import { once } from 'node:events';
import { mkdtempSync, writeFileSync } from 'node:fs';
import type { AddressInfo } from 'node:net';
import { join } from 'node:path';
import { serve as listen } from '@hono/node-server';
import { describe, expect, test } from '@jest/globals';
import { RpcError } from 'maelstate';
import { actorRef } from 'maelstate/client';
import { serve } from 'maelstate/service';
import {
  assign,
  createMachine,
  emit,
  enqueueActions,
  fromCallback,
  fromObservable,
  fromPromise,
  fromTransition,
  log,
  sendTo,
  setup,
} from 'xstate';
import { describeOnPostgres } from '../../support/postgres/describe-on-postgres.ts';
import { usePostgres } from '../../support/postgres/postgres-fixture.ts';
import { createCliRunner } from '../../support/processes/cli-runner.ts';
import { eventually } from '../../support/wait-until.ts';

const PASSWORD = 'made-up-password';
const MESSAGE = `Cannot reach https://shop:${PASSWORD}@pay.example/charge?order=1`;
const MASKED = 'https://(hidden)@pay.example/charge?';
/** The machine's own data. */
const context = { feed: 'https://ann:own-data@feed.example/' };

const throwValue = (create: () => unknown) => (): never => {
  throw create();
};
const fail = throwValue(() => new TypeError(MESSAGE, { cause: new Error(MESSAGE) }));
const rejects = fromPromise(async () => fail());
const invoke = (src: unknown, options?: object) => ({ invoke: { src, ...options } });

/** States in which one kind of user code throws. The failure table covers uncaught errors. */
const kinds: Record<string, object> = {
  assign: { entry: assign(fail) },
  guard: { always: { guard: fail, target: '#rest' } },
  enqueue: { entry: enqueueActions(fail) },
  emit: { entry: emit(fail) },
  delay: { after: { fail: '#rest' } },
  input: invoke(rejects, { input: fail }),
  output: invoke(createMachine({ initial: 'a', states: { a: { type: 'final' } }, output: fail })),
  context: invoke(createMachine({ context: fail })),
  reducer: {
    ...invoke(fromTransition(fail, 0), { id: 'sum' }),
    after: { 1: { actions: sendTo('sum', { type: 'add' }) } },
  },
  rpcError: { entry: assign(throwValue(() => new RpcError('abort', MESSAGE))) },
  string: { entry: assign(throwValue(() => MESSAGE)) },
  object: invoke(fromPromise(() => Promise.reject({ message: MESSAGE, config: { url: MESSAGE } }))),
  action: { entry: fail },
  asyncAction: { entry: async () => fail() },
  promise: invoke(rejects),
  callback: invoke(fromCallback(fail)),
  cleanup: { ...invoke(fromCallback(() => fail)), after: { 1: '#rest' } },
  observable: invoke(fromObservable(fail)),
  child: invoke(createMachine(invoke(rejects) as never)),
  onError: invoke(rejects, {
    onError: { actions: [log(), ({ event }: any) => Promise.reject(event.error)] },
  }),
  subscriber: {
    entry: assign(({ spawn }: any) => {
      spawn('counter', { id: 'counter' }).subscribe(fail);
      return {};
    }),
    after: { 1: { actions: sendTo('counter', { type: 'add' }) } },
  },
};
const cells = Object.keys(kinds).flatMap((kind) =>
  ['request', 'delivery', 'timer'].map((trigger) => ({ id: `${trigger}-${kind}`, kind, trigger })),
);

const createOrder = (version: string) =>
  setup({
    delays: { fail },
    actors: { counter: fromTransition((count) => count + 1, 0) },
  }).createMachine({
    id: 'order',
    version,
    context,
    initial: 'rest',
    on: Object.fromEntries(
      cells.map(({ id, kind, trigger }) => [id, `.${trigger === 'timer' ? id : kind}`]),
    ),
    states: {
      rest: { id: 'rest' },
      ...kinds,
      ...Object.fromEntries(
        Object.keys(kinds).map((kind) => [`timer-${kind}`, { after: { 1: kind } }]),
      ),
    },
  } as never);

const forward = sendTo(
  ({ event }: any) => actorRef('order', event.id),
  ({ event }: any) => ({ type: event.id }),
);
const relay = createMachine({ id: 'relay', on: { forward: { actions: forward as never } } });

const { folder, run } = createCliRunner();

async function read(service: any, path: string, event?: object): Promise<string> {
  const init = event && { method: 'POST', body: JSON.stringify(event) };
  return (await service.fetch(new Request(`http://localhost${path}`, init), () => true)).text();
}

/** Returns the output of `maelstate plan` for a version whose `migrate` throws. */
async function plan(services: any): Promise<string> {
  const server = listen({
    fetch: (request) => services.fetch(request, () => true),
    hostname: '127.0.0.1',
    port: 0,
    overrideGlobalObjects: false,
  });
  await once(server, 'listening');
  const address = `http://127.0.0.1:${(server.address() as AddressInfo).port}/order`;
  writeFileSync(
    join(folder, 'order.mjs'),
    `import { createMachine } from 'xstate';
    export default createMachine({ id: 'order', version: '3', initial: 'rest', states: { rest: {} } });
    export const migrate = { 2() { throw new Error('${MESSAGE}'); }, 3() { throw new Error('${MESSAGE}'); } };`,
  );
  const { stdout, stderr } = await run(['plan', 'order.mjs', '--address', address]);
  server.close();
  return stdout + stderr;
}

function testOutputs(getStorage: () => object): void {
  test('no output has the password of a URL in an error from any kind of user code', async () => {
    const logs: string[] = [];
    const options = {
      ...getStorage(),
      log: (text: string) => logs.push(text),
      totalTimeoutMs: 60_000,
    };
    const deploy = (version: string, migrate?: object): Promise<any> =>
      serve({ order: { default: createOrder(version), migrate }, relay } as never, options);
    const first = await deploy('1');
    await first.order.start('migrate');
    await first.close();
    const services = await deploy('2', { 2: fail });
    try {
      const replies: Record<string, string> = {};
      for (const { id, trigger } of cells) {
        await services.order.start(id);
        replies[id] = await (trigger === 'delivery'
          ? read(services, `/relay/${id}`, { type: 'forward', id })
          : read(services, `/order/${id}`, { type: id }));
      }
      const ids = ['migrate', ...cells.map(({ id }) => id)];
      const isReported = (id: string) =>
        [replies[id], ...logs.filter((line) => line.includes(`${id}: `))]
          .join()
          .includes('@pay.example');
      await eventually(async () => expect(ids.filter((id) => !isReported(id))).toEqual([]));
      const readEach = async (get: (id: string) => unknown) =>
        JSON.stringify(await Promise.all(ids.map(get)));
      const outputs = {
        replies: JSON.stringify(replies),
        get: await readEach((id) => read(services, `/order/${id}`)),
        list: await read(services, '/order'),
        watch: await readEach((id) => services.order.watch(id).next()),
        history: await readEach((id) => read(services, `/order/${id}/history`)),
        test: await readEach((id) => read(services, `/order/${id}/history?as=test`)),
        deadLetters: JSON.stringify(await services.relay.undelivered()),
        backup: await read(services, '/order/backup'),
        plan: await plan(services),
        log: logs.join('\n'),
      };
      for (const [name, text] of Object.entries(outputs)) {
        const leaks = text
          .split(PASSWORD)
          .slice(0, -1)
          .map((before) => before.slice(-200));
        expect({ name, leaks, text }).toEqual({
          name,
          leaks: [],
          text: expect.stringContaining(MASKED),
        });
      }
      // A rejection keeps its query for the sender, so a backup can have it too.
      for (const [name, text] of Object.entries(outputs))
        expect([name, text.includes('order=1')]).toEqual([name, /replies|backup/.test(name)]);
      for (const id of ids) expect((await services.order.get(id)).context).toEqual(context);
    } finally {
      await services.close();
    }
  }, 120_000);
}

describe('in a data directory', () => {
  testOutputs(() => ({ dataDir: mkdtempSync(join(folder, 'data-')) }));
});

describeOnPostgres('on PostgreSQL', () => {
  const postgres = usePostgres();
  testOutputs(() => ({ postgres: postgres.server.getUrl(), postgresSchema: postgres.schema }));
});
