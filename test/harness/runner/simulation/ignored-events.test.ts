import { describe, expect, it } from '@jest/globals';
import { defineProtocol, Json, message, reply, request } from 'maelstate';
import {
  assign,
  createMachine,
  emit,
  forwardTo,
  raise,
  sendParent,
  setup,
  stopChild,
} from 'xstate';
import { simulate } from '../../../../src/testing.ts';

const schemas = defineProtocol({
  topology: request({ topology: Json }),
  broadcast: request({ message: Json }),
  read: request({}, { messages: Json }),
  gossip: message({ value: Json }),
});

const store = assign(({ context, event: { body } }: any) => ({
  values: [...context.values, body.message ?? body.value],
}));
const tellN1 = emit(({ event }: any) => ({
  type: 'send',
  dest: 'n1',
  body: { type: 'gossip', value: event.body.message },
}));
const never = () => false;

/**
 * Returns the rows about ignored events for two nodes. A client adds two values at n0, which sends
 * each to n1, so the test fails unless `config` stores them.
 */
async function getRows({ on, ...config }: any, labels = /ignored|timers/) {
  const node = setup({ schemas }).createMachine({
    context: ({ input }: any) => ({ ...input, values: [] }),
    ...config,
    on: {
      topology: { actions: reply() },
      broadcast: { actions: [store, tellN1, reply()] },
      read: { actions: reply(({ context }: any) => ({ messages: context.values })) },
      ...on,
    },
  } as never);
  const operations = [1, 2].map((value) => ({
    time: value * 2e8,
    worker: 0,
    f: 'broadcast',
    value,
  }));
  const size = { nodeCount: 2, timeLimit: 1, quietTime: 0.1, seed: 1 };
  const { results } = await simulate({ node, workload: 'broadcast', operations, ...size });
  return results.summary!.flatMap(([label, text]) => (labels.test(label) ? text : []));
}

const NO_TRANSITION = 'because no active state has a transition for that type';
const region = (key: string, state = {}) => ({ initial: key, states: { [key]: state } });
const child = (config: object) => ({ id: 'child', src: createMachine({ id: 'link', ...config }) });

describe('the summary of a failed simulation names the state that ignored a message', () => {
  it.each<[string, object, string]>([
    ['no states', {}, `, ${NO_TRANSITION}`],
    ['a nested state', region('up', region('busy')), ` in state up.busy, ${NO_TRANSITION}`],
    [
      'parallel states',
      { type: 'parallel', states: { a: region('x'), b: region('y') } },
      ` in state a.x and b.y, ${NO_TRANSITION}`,
    ],
    [
      'a false guard',
      region('up', { on: { gossip: { guard: never, actions: store } } }),
      ' in state up, because no guard passed',
    ],
    [
      'a child machine',
      { invoke: child(region('down')), on: { gossip: { actions: forwardTo('child') } } },
      ` in state down in child actor "link", ${NO_TRANSITION}`,
    ],
  ])('with %s', async (_, config, ending) => {
    expect(await getRows(config)).toEqual([`n1 ignored 2 "gossip" messages${ending}`]);
  });
});

/** A timer whose guard passes only once the node has a value, which n0 first has at 0.2 s. */
const guarded = (target: string) => ({
  guard: ({ context }: any) => context.values?.length > 0,
  target,
  reenter: true,
});
const takesGossip = { gossip: { actions: () => {} } };

describe('the summary of a failed simulation names a timer that a false guard stopped', () => {
  const tick = raise({ type: 'tick' }, { delay: 100 });
  it.each<[string, any, string]>([
    [
      'it repeats',
      region('up', { after: { 100: guarded('up') } }),
      '"after" timer 100 in state up',
    ],
    [
      'it leads to another state',
      { initial: 'idle', states: { idle: { after: { 100: guarded('busy') } }, busy: {} } },
      '"after" timer 100 in state idle',
    ],
    [
      'it is in a child machine',
      { invoke: child(region('up', { after: { 100: guarded('up') } })) },
      '"after" timer 100 in state up in child actor "link"',
    ],
    [
      'it is a delayed event',
      { entry: tick, on: { tick: { guard: never, actions: tick } } },
      'delayed "tick" event',
    ],
  ])('if %s', async (_, config, name) => {
    expect(await getRows({ ...config, on: { ...takesGossip, ...config.on } })).toEqual([
      expect.stringContaining(
        `The ${name} fired on n0 at 0.10 s, but no guard passed, and it never started again. It also stopped on 1 other node.`,
      ),
    ]);
  });
});

describe('the summary of a simulation names no ignored event', () => {
  const stopped = { after: { 100: { guard: never, target: 'up' } } };
  it.each<[string, any]>([
    ['the test passes', { ...region('up', stopped), on: { gossip: { actions: store } } }],
    ['a transition discards the message', { on: { gossip: {} } }],
    [
      'a second transition restarts the timer',
      region('up', { after: { 100: [guarded('up'), { target: 'up', reenter: true }] } }),
    ],
    [
      'the state of the timer was exited',
      { initial: 'up', states: { up: { after: { ...stopped.after, 300: 'off' } }, off: {} } },
    ],
    [
      'the actor of the timer was stopped',
      { invoke: child(region('up', stopped)), after: { 300: { actions: stopChild('child') } } },
    ],
  ])('if %s', async (_, config) => {
    expect(await getRows({ ...config, on: { ...takesGossip, ...config.on } })).toEqual([]);
  });
});

describe('the summary of a simulation with a missing value', () => {
  it('names the transition that handled a message, and the state that defines it', async () => {
    const isFirst = ({ event }: any) => event.body.value === 1;
    const gossip = [{ guard: isFirst, actions: function keep() {} }, { target: 'down' }];
    const states = { up: { on: { gossip } }, down: {} };
    expect(await getRows({ initial: 'up', states }, /handled|states/)).toEqual([
      'n1 handled 1 "gossip" message in state up: [isFirst] keep\nn1 handled 1 "gossip" message in state up: no actions → down',
      'n0 ended in state up\nn1 ended in state down',
    ]);
  });

  it('lists client requests only if their type took several transitions', async () => {
    const broadcast = { target: 'busy', actions: [store, reply()] };
    const states = { idle: { on: { broadcast } }, busy: {} };
    const [row] = await getRows({ initial: 'idle', states }, /handled/);
    expect(row!.split('\n')).toEqual([
      expect.stringMatching(/^n0 handled 1 "broadcast" message in state idle: .* → busy$/),
      expect.stringMatching(/^n0 handled 1 "broadcast" message: /),
    ]);
  });

  it('names the transitions and final states of child machines', async () => {
    const invoke = child({ initial: 'up', states: { up: { on: { gossip: 'down' } }, down: {} } });
    const on = { gossip: { actions: forwardTo('child') } };
    expect(await getRows({ invoke, on }, /handled|states/)).toEqual([
      expect.stringContaining(
        '1 "gossip" message in state up in child actor "link": no actions → down',
      ),
      'n0 had a child actor "link" in state up\nn1 had a child actor "link" in state down',
    ]);
  });

  it('has neither row if no value is missing', async () => {
    const config = region('up', { on: { gossip: { actions: store } } });
    expect(await getRows(config, /handled|states/)).toEqual([]);
  });
});

describe('events between actors', () => {
  const createParent = (type: string, on = {}) => ({
    invoke: { src: createMachine({ entry: sendParent({ type }) }) },
    on: { gossip: {}, ...on },
  });

  it('lists an event without a transition, and suggests emit for a send', async () => {
    expect(await getRows(createParent('redy'))).toEqual([
      `n0 and n1 ignored 2 "redy" events, ${NO_TRANSITION}`,
    ]);
    expect(await getRows(createParent('send'))).toEqual([
      `n0 and n1 ignored 2 "send" events, ${NO_TRANSITION}. To send a message, use emit`,
    ]);
  });

  it('omits an event whose guard was false', async () => {
    expect(await getRows(createParent('ready', { ready: { guard: never } }))).toEqual([]);
  });
});
