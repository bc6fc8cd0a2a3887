import { expect, test } from '@jest/globals';
import { RpcError } from 'maelstate';
import { assign, createMachine, emit, fromPromise } from 'xstate';
import { ActorHostFixture, createDeferred } from '../../support/actors/actor-host-fixture.ts';

const unavailable = new RpcError('temporarily-unavailable', 'locked');

const takeJob = assign(({ context }: any) => ({ current: context.jobs.shift() }));
const batch = createMachine({
  context: ({ input }: any) => ({ jobs: input ?? [] }),
  entry: takeJob,
  on: {
    load: { actions: [assign(({ event }: any) => ({ jobs: event.jobs })), takeJob] },
    next: {
      actions: [takeJob, emit(({ context }: any) => ({ type: 'left', jobs: context.jobs }))],
    },
  },
} as never);

test('a later change in place alters neither a response nor an emitted event', async () => {
  const fixture = new ActorHostFixture(batch);
  const responses: any[] = [
    await fixture.host.serve({ type: 'start', id: '1', input: ['a', 'b', 'c'] }),
    await fixture.host.serve({ type: 'wake', id: '1' }),
    await fixture.send('1', { type: 'next' }),
    await fixture.send('1', { type: 'next' }),
  ];
  expect(responses.map(({ context }) => context.jobs.join(''))).toEqual(['bc', 'bc', 'c', '']);
  expect(fixture.changes[1]?.emitted).toEqual([{ type: 'left', jobs: ['c'] }]);
});

test.each([
  { type: 'start' as const, id: '1', input: ['a', 'b'] },
  { type: 'send' as const, id: '1', event: { type: 'load', jobs: ['a', 'b'] } },
])('a $type command keeps its payload through a failed commit', async (command) => {
  const fixture = new ActorHostFixture(batch, { createOn: 'event' });
  fixture.writeError = unavailable;
  await expect(fixture.host.serve(command)).rejects.toBe(unavailable);
  fixture.writeError = undefined;
  await fixture.host.serve(command);
  expect(fixture.view('1').context).toEqual({ current: 'a', jobs: ['b'] });
});

const SOLD_OUT = Object.freeze({ reason: 'sold out' });

test.each<[string, object, (output: any) => unknown, unknown]>([
  ['array', ['a', 'b', 'c'], (jobs) => jobs.shift(), 'a'],
  ['set', new Set(['a']), (jobs) => jobs.delete('a'), true],
  ['date', { at: new Date(0) }, ({ at }) => at.setTime(at.getTime() + 1), 1],
  ['buffer', Buffer.from([1]), (bytes) => ++bytes[0], 2],
  ['identity', SOLD_OUT, (output) => output === SOLD_OUT, true],
])("a promise's result keeps its %s through failed commits", async (_, output, read, value) => {
  const { promise, resolve } = createDeferred<object>();
  const onDone = { actions: assign(({ event }: any) => ({ value: read(event.output) })) };
  const fixture = new ActorHostFixture(
    createMachine({ invoke: { src: fromPromise(() => promise), onDone } }),
  );
  fixture.source = {
    pin: () => undefined,
    unpin: () => {},
    hold: (_ids, work) => work(),
    deduplicate: (_key, run) => run(),
  };
  fixture.restart();
  await fixture.start('1');
  fixture.writeError = unavailable;
  resolve(output);
  await fixture.pass(100);
  fixture.writeError = undefined;
  await fixture.pass(1000);
  expect(fixture.view('1').context).toEqual({ value });
});
