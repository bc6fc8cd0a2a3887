import assert from 'node:assert/strict';
import { afterEach, expect, jest, test } from '@jest/globals';
import fc from 'fast-check';
import { serve } from 'maelstate/service';
import {
  assign,
  createMachine,
  emit,
  fromCallback,
  fromPromise,
  raise,
  sendParent,
  sendTo,
  setup,
  spawnChild,
} from 'xstate';
import { DataIsolation } from '../../../src/actors/system/effects/data-isolation.ts';
import { ActorHostFixture, flushPromises } from '../../support/actors/actor-host-fixture.ts';
import { runs } from '../../support/runs.ts';

/** Changes every array, map, date, and plain object that a value refers to. */
function vandalize(value: any, seen = new Set()): void {
  if (typeof value !== 'object' || !value || seen.has(value) || 'sessionId' in value) return;
  seen.add(value);
  if (value instanceof Date) return void value.setTime(666);
  for (const part of value instanceof Map ? value.values() : Object.values(value))
    vandalize(part, seen);
  if (value instanceof Map) value.set('junk', 666);
  else if (Array.isArray(value)) value.push('junk');
  else Object.assign(value, { junk: true, count: 666 });
}

/** Bob's items are stored as tagged JSON, and Ann's items are packed. */
const createItem = (name: string) => ({
  name,
  count: 0,
  at: new Date(0),
  tags: name.startsWith('ann') ? new Map([['all', [name]]]) : [name],
});
type Item = ReturnType<typeof createItem>;
const show = (items: Item[]) =>
  JSON.stringify(items.map((item) => ({ ...item, tags: [...item.tags] })));
const bump = (items: Item[]) => {
  for (const item of items) {
    item.at.setTime(++item.count);
    (Array.isArray(item.tags) ? item.tags : item.tags.get('all'))?.push('bumped');
  }
};

/** Creates a machine whose functions keep every object that they are given. */
function createWorld() {
  const retained: unknown[] = [];
  /** The work that waits for the next `finish`. */
  const waiting: (() => void)[] = [];
  const wait = () => new Promise<void>((resolve) => waiting.push(resolve));
  const keep = <T>(...values: T[]) => (retained.push(...values), values[0]!);
  const guard = ({ context, event }: any) => Boolean(keep(context, event));
  const note = assign(({ context, event }: any) => {
    const { lines, items, key } = keep(event.output ?? event, context);
    // A crash can repeat an action that has already sent its event.
    if (context.keys.includes(key)) return {};
    const keys = key ? [...context.keys, key] : context.keys;
    return { keys, notes: [...context.notes, lines ?? [show(items)]] };
  });
  const bumpAll = assign(({ context }: any) => (bump(keep(context).items), {}));
  const withItems =
    (type: string) =>
    ({ context }: any) => ({ type, items: context.items });
  const machine = setup({
    actions: {
      report: async ({ context, event, self }: any, params: any) => {
        const lines = [show(context.items), show(params.items)];
        const key = event.item.name;
        keep(event, self.getSnapshot().context, self.getPersistedSnapshot().context);
        await wait();
        self.send(keep({ type: 'note', lines, key }));
        vandalize(lines);
        setImmediate(keep, context, params); // Until the action ends, a change is an error.
      },
    },
    actors: {
      work: fromPromise(async ({ input }: any) => {
        const lines = [show(keep(input).items)];
        vandalize(input);
        await wait();
        return keep({ lines });
      }),
      child: createMachine({
        context: ({ input }: any) => keep(input),
        after: { 10: { guard, actions: sendParent(withItems('note')) } },
      }),
      echo: fromCallback(({ input, receive, sendBack, self }: any) => {
        keep(input);
        self._parent.on('*', keep);
        self._parent.subscribe(({ context }: any) => keep(context));
        receive((event: any) => {
          sendBack({ ...event, type: 'note' });
          vandalize(event);
        });
      }),
    },
  }).createMachine({
    context: { items: [], notes: [], keys: [] },
    invoke: { id: 'echo', src: 'echo', input: withItems('start') },
    on: {
      add: {
        guard,
        actions: assign(({ context, event }: any) => (context.items.push(keep(event).item), {})),
      },
      clear: { actions: [assign({ items: [] }), emit(withItems('cleared'))] },
      bump: { guard, actions: bumpAll },
      ignore: { guard: (args: any) => !guard(args), actions: bumpAll },
      work: {
        actions: spawnChild('work', {
          id: ({ event }: any) => event.item.name,
          input: withItems('work'),
        }),
      },
      report: { actions: [{ type: 'report', params: withItems('report') }, bumpAll] },
      delegate: { actions: spawnChild('child', { input: withItems('child') }) },
      remind: { actions: raise(withItems('note'), { delay: 10 }) },
      ask: { actions: sendTo('echo', withItems('ask')) },
      note: { guard, actions: note },
      'xstate.done.actor.*': { actions: note },
    },
  } as never);
  return { machine, retained, waiting };
}

const TYPES = [
  'add',
  'add',
  'clear',
  'bump',
  'ignore',
  'work',
  'report',
  'remind',
  'delegate',
  'ask',
  'finish',
] as const;
const step = fc.record({
  id: fc.constantFrom('ann', 'bob'),
  type: fc.constantFrom(...TYPES),
  incident: fc.constantFrom('none', 'none', 'none', 'crash', 'lost write', 'restart', 'eviction'),
  /** The number of writes that precede a crash. */
  writes: fc.integer({ min: 1, max: 3 }),
});

const isolation = fc.asyncProperty(
  fc.array(step, { minLength: 8, maxLength: 25 }),
  async (steps) => {
    const { machine, retained, waiting } = createWorld();
    const fixture = new ActorHostFixture(machine);
    const createModel = () => ({
      items: [] as Item[],
      notes: [] as string[][],
      due: [] as Item[][],
    });
    const models = { ann: createModel(), bob: createModel() };
    let writesLeft = Infinity;
    fixture.changes.push = () => (--writesLeft === 0 && fixture.crashAfterNextWrite(), 0);
    for (const id in models) await fixture.start(id);
    for (const [index, { id, type, incident, writes }] of [
      ...steps,
      { id: 'ann', type: 'finish', incident: 'none', writes: 0 } as const,
    ].entries()) {
      const model = models[id];
      const text = show(model.items);
      // A crash can lose an event to a callback.
      writesLeft = incident === 'crash' && type !== 'ask' ? writes : Infinity;
      const act = async () => {
        if (type === 'finish') for (const resolve of waiting.splice(0)) resolve();
        else {
          const item = createItem(`${id}${index}`);
          // A crash leaves the request pending. The final state shows whether it was processed.
          fixture.send(id, { type, item } as never).catch(() => {});
          retained.push(item);
        }
        await fixture.pass(type === 'finish' ? 10 : 0);
      };
      if (incident === 'lost write') {
        const unblock = fixture.blockWrites();
        await act();
        fixture.restart();
        unblock();
        await fixture.pass(0);
      }
      await act();
      if (type === 'finish')
        for (const { due, notes } of Object.values(models))
          for (const lines of due.splice(0).map((items) => [show(items)])) notes.push(lines);
      if (type === 'add') model.items.push(createItem(`${id}${index}`));
      if (type === 'clear') model.items = [];
      if (type === 'remind' || type === 'delegate') model.due.push(model.items);
      if (type === 'work' || type === 'ask') model.notes.push([text]);
      if (type === 'report') model.notes.push([text, text]);
      if (type === 'bump' || type === 'report') bump(model.items);
      await flushPromises();
      vandalize(retained);
      retained.pop();
      if (incident === 'eviction') fixture.host.evict(id, Infinity);
      if (incident === 'restart') fixture.restart();
      writesLeft = Infinity;
      await fixture.pass(0);
    }
    for (const [id, { items, notes }] of Object.entries(models)) {
      const { status, context } = fixture.snapshot(id) as any;
      assert.equal(
        JSON.stringify([status, show(context.items), context.notes.toSorted()]),
        JSON.stringify(['active', show(items), notes.toSorted()]),
      );
    }
  },
);

afterEach(() => void jest.restoreAllMocks());

test(
  "an actor's state depends neither on crashes nor on changes to the objects that it hands out",
  () => expect(fc.assert(isolation, { numRuns: runs(40, 2000) })).resolves.toBeUndefined(),
  600_000,
);

test.each<[keyof DataIsolation, (value: any) => unknown]>([
  ['beginStep', () => {}],
  ['endStep', () => {}],
  ['capture', (value) => value],
])('the generated test detects a missing %s', async (method, replacement) => {
  jest.spyOn(DataIsolation.prototype, method).mockImplementation(replacement as never);
  expect((await fc.check(isolation, { numRuns: 100, endOnFailure: true })).failed).toBe(true);
});

test('a caller can modify its event as soon as it has called send, and every response', async () => {
  const carts = await serve(createWorld().machine, { log() {} });
  const types = fc.array(fc.constantFrom('add', 'clear', 'ignore', 'work', 'ask'));
  let count = 0;
  const property = fc.asyncProperty(types, async (sent) => {
    const id = String(count++);
    const names: string[] = [];
    vandalize(await carts.start(id));
    for (const [index, type] of sent.entries()) {
      const event = { type, item: createItem(`bob${index}`) };
      const sending = carts.send(id, event);
      vandalize(event);
      vandalize([await sending, await carts.get(id)]);
      if (type === 'add') names.push(`bob${index}`);
      if (type === 'clear') names.length = 0;
    }
    const { context } = (await carts.send(id, { type: 'ignore' })) as any;
    assert.equal(show(context.items), show(names.map(createItem)));
  });
  const checking = fc.assert(property, { numRuns: runs(5, 200) }).finally(() => carts.close());
  await expect(checking).resolves.toBeUndefined();
}, 120_000);
