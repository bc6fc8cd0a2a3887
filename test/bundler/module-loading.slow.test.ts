import { spawnSync } from 'node:child_process';
import { readFileSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { afterEach, describe, expect, test } from '@jest/globals';
import { ServiceProcess } from '../support/nats/service-process.ts';
import { createCliRunner } from '../support/processes/cli-runner.ts';
import { some } from '../support/runs.ts';

const { folder: directory, run } = createCliRunner();
const cli = (command: string) => run(command.split(' '));
const write = (name: string, text: string) => writeFileSync(join(directory, name), text);
const machines = join(import.meta.dirname, '../../machines');
const echo = readFileSync(join(machines, 'echo/echo.ts'), 'utf8');

const services: ServiceProcess[] = [];
afterEach(() => Promise.all(services.splice(0).map((service) => service.end())));

/** Runs a file as a service, and returns a function that posts to it. */
async function startService(file: string) {
  const args = ['--port', '0', '--data-dir', join(directory, `${file}-data`)];
  const service = new ServiceProcess(join(directory, file), args);
  services.push(service);
  const address = await service.address();
  return async (path: string, body: string) => {
    const response = await fetch(new URL(path, address), { method: 'POST', body });
    return { status: response.status, body: (await response.json()) as any };
  };
}

async function expectBuild(source: string, out: string): Promise<void> {
  expect(await cli(`build ${source} -o ${out}`)).toMatchObject({ status: 0 });
}

describe('a module that logs while it loads', () => {
  write('banner.ts', "import { info } from 'node:console'; console.log('banner'); info('banner');");
  write('logs.ts', `import './banner.ts';\n${echo}`);

  test('writes only protocol messages to stdout as a built node', async () => {
    await expectBuild('logs.ts', 'logs');
    const body = { type: 'init', msg_id: 1, node_id: 'n0', node_ids: ['n0'] };
    const input = `${JSON.stringify({ src: 'c1', dest: 'n0', body })}\n`;
    const { stdout, stderr } = spawnSync(join(directory, 'logs'), { input, encoding: 'utf8' });
    expect(JSON.parse(stdout).body.type).toBe('init_ok');
    expect(stderr).toBe('banner\nbanner\n');
  });

  test('does not corrupt the output of a command', async () => {
    const { stdout, stderr } = await cli('diagram logs.ts --format json');
    expect([JSON.parse(stdout).id, stderr]).toEqual(['echo', 'banner\nbanner\n']);
  });

  test.each([
    'test -w echo --bin logs.ts --simulate --time-limit 1',
    'explore -w echo --bin logs.ts --runs 2',
    'verify -w echo --bin logs.ts',
  ])(
    'writes to stderr in %s',
    async (command) => {
      expect(await cli(command)).toMatchObject({
        status: 0,
        stdout: expect.not.stringContaining('banner'),
        stderr: expect.stringContaining('banner'),
      });
    },
    120_000,
  );
});

test.each(some(['build', 'run', 'diagram'], 1))(
  '%s names the file that has a top-level await',
  async (command) => {
    write('settings.ts', 'export const settings = await Promise.resolve({});');
    write('awaits.ts', `import './settings.ts';\n${echo}`);
    expect(await cli(`${command} awaits.ts`)).toMatchObject({
      status: 254,
      stderr: expect.stringMatching(/Top-level await is not supported.*\n.*settings\.ts:1:/),
    });
  },
);

test.each(['build', 'run'])(
  '%s reports a node that replies but has no protocol',
  async (command) => {
    write('mute.ts', echo.replace(/schemas: \w+,?/, ''));
    expect(await cli(`${command} mute.ts`)).toMatchObject({
      status: 254,
      stderr: expect.stringContaining('has no protocol'),
    });
  },
);

describe.each(['source', 'built'])('maelstate run with a %s file', (kind) => {
  async function start(name: string, source: string) {
    write(`${name}.ts`, source);
    if (kind === 'built') await expectBuild(`${name}.ts`, name);
    return startService(kind === 'built' ? name : `${name}.ts`);
  }

  test('hosts a plain machine that imports maelstate, and recognizes client errors after a restart', async () => {
    const source = `import { isRpcError } from 'maelstate';
      import { connect } from 'maelstate/client';
      import { assign, createMachine, fromPromise } from 'xstate';
      import linKv from ${JSON.stringify(join(machines, 'lin-kv/lin-kv.ts'))};
      const read = fromPromise(async ({ input }) => {
        const client = await connect(linKv, { address: input, totalTimeoutMs: 30_000 });
        return client.read({ key: 'missing' });
      });
      export default createMachine({
        id: 'reader',
        initial: 'idle',
        on: { check: { actions: assign({ isKnown: ({ context }) => isRpcError(context.error, 'key-does-not-exist') }) } },
        states: {
          idle: { on: { read: 'reading' } },
          reading: {
            invoke: {
              src: read,
              input: ({ event }) => event.address,
              onError: { target: 'failed', actions: assign({ error: ({ event }) => event.error }) },
            },
          },
          failed: {},
        },
      });`;
    const store = new ServiceProcess(join(machines, 'lin-kv/lin-kv.ts'), ['--port', '0']);
    services.push(store);
    const post = await start('reader', source);
    await post('/reader/a', JSON.stringify({ type: 'read', address: await store.address() }));
    let actor;
    do actor = (await post('/reader/a', '{"type":"check"}')).body;
    while (actor.value === 'reading');
    expect(actor).toMatchObject({ value: 'failed', context: { isKnown: true } });

    await services.pop()?.end('SIGTERM');
    const { body } = await (await start('reader', source))('/reader/a', '{"type":"check"}');
    expect(body.context.isKnown).toBe(true);
  }, 120_000);

  test.each(some(['both', 'the parent', 'the children'], 1))(
    'hosts a machine that calls fast() on %s',
    async (part) => {
      const [parent, child] = ['the children', 'the parent'].map((other) =>
        part === other ? '' : 'fast',
      );
      const source = `import { fast } from 'maelstate/fast';
        import { assign, createMachine, sendParent, sendTo, setup } from 'xstate';
        const count = assign({ n: ({ context }) => context.n + 1 });
        const report = sendParent(({ context, self }) => ({ type: 'report', counts: { [self.id]: context.n } }));
        const createChild = () => ${child}(createMachine({
          context: { n: 0 },
          initial: 'idle',
          states: {
            idle: { on: { add: { actions: [count, report] }, spin: 'spinning' } },
            spinning: { always: { actions: count } },
          },
        }));
        let guardCalls = 0;
        export default ${parent}(setup({ actors: { named: createChild() } }).createMachine({
          id: 'counter',
          context: { n: 0 },
          invoke: [{ id: 'named', src: 'named' }, { id: 'inline', src: createChild(), onError: { actions: assign({ isStopped: true }) } }],
          on: {
            add: { actions: [count, sendTo('named', { type: 'add' }), sendTo('inline', { type: 'add' })] },
            report: { actions: assign(({ event }) => event.counts) },
            spin: { actions: sendTo('inline', { type: 'spin' }) },
            once: { guard: () => ++guardCalls === 1, actions: count },
          },
        }));`;
      const name = `fast-${part.replace(' ', '-')}`;
      let post = await start(name, source);
      const send = (type: string) => post('/counter/a', JSON.stringify({ type }));
      expect((await send('add')).body.context).toEqual({ n: 1, named: 1, inline: 1 });

      await services.pop()?.end('SIGTERM');
      post = await startService(kind === 'built' ? name : `${name}.ts`);
      expect((await send('add')).body.context).toEqual({ n: 2, named: 2, inline: 2 });
      // The host must not evaluate a guard again to find out whether the event was accepted.
      expect((await send('once')).body).toMatchObject({ taken: true, context: { n: 3 } });
      expect((await send('once')).body).toMatchObject({ taken: false, context: { n: 3 } });
      // An inline child keeps the interpreter of its own bundle, whose loops the host must also stop.
      expect((await send('spin')).body.context.isStopped).toBe(true);
    },
    120_000,
  );

  test("tells an exported error class from a library's class of the same name after a restart", async () => {
    const source = `import { assign, createMachine } from 'xstate';
      const library = { TimeoutError: class extends Error { isFromLibrary = true; } };
      export class TimeoutError extends Error {}
      const classes = [TimeoutError, library.TimeoutError];
      export default createMachine({
        id: 'errors',
        on: {
          fail: { actions: assign({ errors: () => classes.map((Class) => new Class()) }) },
          check: { actions: assign({ found: ({ context }) => context.errors.map((error) => classes.indexOf(error.constructor)) }) },
        },
      });`;
    await (
      await start('errors', source)
    )('/errors/a', '{"type":"fail"}');
    await services.pop()?.end('SIGTERM');
    const post = await startService(kind === 'built' ? 'errors' : 'errors.ts');
    expect((await post('/errors/a', '{"type":"check"}')).body.context.found).toEqual([0, 1]);
  }, 120_000);

  test("provides XState's exports whose names start with an underscore", async () => {
    const post = await start(
      'events',
      `import { __unsafe_getAllOwnEventDescriptors as getEvents, assign, createMachine } from 'xstate';
       export default createMachine({
         id: 'events',
         on: { list: { actions: assign({ events: ({ self }) => getEvents(self.getSnapshot()) }) } },
       });`,
    );
    expect((await post('/events/a', '{"type":"list"}')).body.context).toEqual({ events: ['list'] });
  }, 120_000);

  test('validates a string format that the module registers with TypeBox', async () => {
    const post = await start(
      'formats',
      `import { defineNode, defineProtocol, reply, request, Type } from 'maelstate';
       import Format from 'typebox/format';
       import { setup } from 'xstate';
       Format.Set('sku', (text) => text.startsWith('sku-'));
       const schemas = defineProtocol({ add: request({ item: Type.String({ format: 'sku' }) }) });
       const machine = setup({ schemas }).createMachine({ id: 'stock', on: { add: { actions: reply() } } });
       export default defineNode({ machine, stores: true });`,
    );
    expect(await post('/add', '{"item":"sku-1"}')).toMatchObject({ status: 200 });
    expect(await post('/add', '{"item":"tea"}')).toMatchObject({ status: 400 });
  }, 120_000);

  test('rejects a number that JavaScript would round', async () => {
    const source = `export { default } from ${JSON.stringify(join(machines, 'lin-kv/lin-kv.ts'))};`;
    const post = await start('numbers', source);
    expect(await post('/write', '{"key":"a","value":12345678901234567891}')).toMatchObject({
      status: 400,
      body: { text: expect.stringContaining('which JavaScript rounds') },
    });
  }, 120_000);
});
