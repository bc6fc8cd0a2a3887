import { describe, expect, it } from '@jest/globals';
import { simulate, verify } from 'maelstate/testing';
import {
  type AnyStateMachine,
  assign,
  createActor,
  createMachine,
  emit,
  enqueueActions,
  raise,
  sendTo,
  setup,
} from 'xstate';
import { fast } from '../../../../src/fast.ts';
import {
  defineProtocol,
  Json,
  message,
  reply,
  replyTo,
  request,
  rpc,
} from '../../../../src/index.ts';
import { toNodeDefinition } from '../../../../src/node/api/define-node.ts';
import { NodeHost } from '../../../../src/node/runtime/host/node-host.ts';

const protocol = defineProtocol({ go: request({}), gossip: message({}) });
const send = (dest: unknown, body: unknown = { type: 'gossip' }) =>
  emit({ type: 'send', dest, body } as never);

const circular: Record<string, unknown> = { type: 'gossip' };
circular['self'] = circular;

describe.each([
  ['XState', (machine: AnyStateMachine) => machine],
  ['the fast interpreter', fast],
])('with %s, the host', (_, prepare) => {
  /** Starts a node, and delivers a message twice. */
  function run(config: object, body: object = { type: 'go', msg_id: 2 }, isService = false) {
    const machine = setup({
      schemas: protocol,
      actions: { store: () => assign({}) },
      delays: { none: () => undefined as never },
    }).createMachine({ id: 'm', ...config });
    const seen = { sent: [] as string[], warnings: [] as string[], failures: [] as unknown[] };
    const host = new NodeHost(toNodeDefinition(prepare(machine))!.create({}), {
      isService,
      clock: { setTimeout: () => {}, clearTimeout: () => {} },
      now: () => 0,
      soon: () => {},
      generateSeed: () => 0,
      send: (sent) => seen.sent.push(JSON.stringify(sent)),
      log: (text, level) => level === 'warning' && seen.warnings.push(text),
      onEnd: (failure) => seen.failures.push(failure),
    });
    const init = { type: 'init', msg_id: 1, node_id: 'n0', node_ids: ['n0', 'n1'] };
    for (const next of [init, body, body]) host.receive({ src: 'n1', dest: 'n0', body: next });
    return { ...seen, sent: seen.sent.slice(1), hasStarted: seen.sent.length > 0 };
  }
  const onGo = (...actions: unknown[]) => ({ on: { go: { actions } } });

  it.each([
    ['dest is undefined', onGo(send(undefined), reply())],
    ['dest is 1', onGo(send([1, 'n1']), reply())],
    ['body is null', onGo(send('n1', null), reply())],
    ['circular structure', onGo(send('n1', circular), reply())],
    ['dest is null', { entry: [send(null), send('n1')] }],
    ['body is undefined', { invoke: { src: rpc, input: { dest: 'n1' } } }],
    ['reply() takes a function', onGo(reply({} as never))],
    ['replyTo() takes a function', onGo(replyTo({} as never))],
  ])('fails the node and sends nothing more: %s', (reason, config) => {
    expect(run(config)).toMatchObject({ sent: [], failures: [expect.stringContaining(reason)] });
  });

  it.each([
    ['n1', true],
    ['c3', true],
    ['lin-kv', true],
    ['worker', false],
  ])('suggests emit for sendTo(%p): %p', (target, isSuggested) => {
    const [failure] = run(onGo(sendTo(target, { type: 'gossip' }))).failures as [string];
    expect(failure).toContain('Unable to send event');
    expect(failure.includes(`emit({ type: 'send', dest: '${target}'`)).toBe(isSuggested);
  });

  it('accepts a set of destinations, and a wrong reply() that never runs', () => {
    const on = { gossip: { actions: send(new Set(['n1'])) }, go: { actions: reply({} as never) } };
    const { sent, warnings, failures } = run({ on }, { type: 'gossip' });
    expect([sent.length, warnings, failures]).toEqual([2, [], []]);
  });

  it.each([
    ['Action "store" in machine "m" returns assign(…)', onGo(reply(), 'store')],
    ['for "go" in machine "m" returns reply(…)', onGo(reply)],
    ['returns raise(…)', onGo(() => [raise({ type: 'x' })], reply())],
    ['returns emit(…)', { entry: () => send('n1') }],
    [
      '"child" returns emit',
      { invoke: { src: createMachine({ id: 'child', entry: () => send('n1') }) } },
    ],
    [
      'Action "stroe" in machine "m" is not implemented',
      onGo(
        reply(),
        enqueueActions(({ enqueue }) => enqueue('stroe' as never)),
      ),
    ],
  ])('fails the node instead of ignoring an action: %s', (text, config) => {
    expect(run(config)).toMatchObject({ sent: [], failures: [expect.stringContaining(text)] });
  });

  describe.each<[string, (args: any, delay: string) => void]>([
    ['raise', ({ enqueue }, delay) => enqueue.raise({ type: 'due' }, { delay })],
    ['sendTo', ({ enqueue, self }, delay) => enqueue.sendTo(self, { type: 'due' }, { delay })],
  ])('for enqueue.%s', (_name, collect) => {
    const withDelay = (delay: string) => ({
      on: {
        go: { actions: [reply(), enqueueActions((args) => collect(args, delay))] },
        due: { actions: send('n1') },
      },
    });

    it('fails the node if the delay has no implementation', () => {
      const failures = [expect.stringContaining('Delay "typo" in machine "m" is not implemented')];
      expect(run(withDelay('typo'))).toMatchObject({ sent: [], failures });
    });

    it('sends the event at once if the delay returns undefined', () => {
      const { sent, failures } = run(withDelay('none'));
      expect([sent.filter((text) => text.includes('gossip')).length, failures]).toEqual([2, []]);
    });

    it("leaves an unknown delay to XState in an ordinary actor of a node's machine", () => {
      const on = { go: { actions: enqueueActions((args) => collect(args, 'typo')) }, due: '.b' };
      const config = { initial: 'a', states: { a: {}, b: {} }, on };
      const src = prepare(createMachine(config as never));
      expect(run({ invoke: { src } }).failures).toEqual([]);
      const actor = createActor(src).start();
      actor.send({ type: 'go' });
      expect(actor.getSnapshot().value).toBe('b');
    });
  });

  it.each([
    ['Action "stroe" is not implemented', onGo('stroe', reply())],
    ['Guard "isOpen" is not implemented', { on: { gossip: { guard: 'isOpen' } } }],
    ['Delay "later" is not implemented', { after: { later: {} } }],
    [
      'Actor "worker" is not implemented',
      { invoke: { src: createMachine({ invoke: { src: 'worker' } }) } },
    ],
    ['contains undefined', onGo(undefined, reply())],
    ['Rename "cond" to "guard"', { on: { go: { cond: () => false, actions: reply() } } }],
    ['in enqueueActions()', onGo(enqueueActions(async () => {}))],
    ['as a guard', { on: { go: { guard: async () => false, actions: reply() } } }],
    [
      'in assign()',
      onGo(
        assign(async () => ({})),
        reply(),
      ),
    ],
  ])('does not start a machine with code that XState would ignore: %s', (text, config) => {
    const failures = [expect.stringContaining(text)];
    expect(run(config)).toMatchObject({ hasStarted: false, warnings: [], failures });
  });

  it('fails a machine that emits an event of an unknown type', () => {
    const failures = [expect.stringMatching(/cannot emit "sned".* unknown event type/)];
    expect(run(onGo(emit({ type: 'sned' })))).toMatchObject({ warnings: [], failures });
  });

  it('warns once about a timer that fires only once', () => {
    const warnings = [expect.stringContaining('fires only once')];
    const config = { initial: 'up', states: { up: { after: { 5: 'up' } } } };
    expect(run(config)).toMatchObject({ warnings, failures: [] });
  });

  it.each([false, true])(
    'reports late replies and library frames if isService is true: %s',
    (isService) => {
      const { warnings } = run({}, { type: 'go_ok', in_reply_to: 9 }, isService);
      const { failures } = run(
        onGo(() => JSON.parse('')),
        undefined,
        isService,
      );
      expect(warnings.length > 0).toBe(isService);
      expect(String(failures).includes('node_modules')).toBe(isService);
    },
  );
});

it.each([undefined, null, 1])('an rpc whose dest is %s fails the node', async (dest) => {
  const node: any = setup({
    schemas: defineProtocol({ echo: request({ echo: Json }, { echo: Json }) }),
  }).createMachine({
    invoke: [1, 2].map((timeoutMs) => ({
      src: rpc,
      input: { dest, body: { type: 'hello' }, timeoutMs },
      onError: { actions: emit(({ event }: any) => ({ type: 'log', text: event.error.reason })) },
    })),
    on: { echo: { actions: reply(({ event }: any) => ({ echo: event.body.echo })) } },
  } as never);
  const test = { node, workload: 'echo', nodeCount: 1 } as const;
  const { valid, summary, messages } = await simulate({ ...test, timeLimit: 1, rate: 20, seed: 1 });
  expect(valid).toBe(false);
  expect(summary).toMatch(new RegExp(`cannot send "hello".* dest is ${dest}`));
  expect(messages.filter(({ body }) => body.type === 'hello')).toEqual([]);
  expect((await verify({ ...test, operations: 1 })).problem).toContain(`dest is ${dest}`);
});
