import { expect, test } from '@jest/globals';
import { createMachine, sendTo, setup } from 'xstate';
import { ActorHostFixture } from '../../support/actors/actor-host-fixture.ts';

/** Creates a lamp machine with the given delayed transitions in its `on` state. */
function createLamp(after: Record<number, string>) {
  return createMachine({
    id: 'lamp',
    initial: 'on',
    states: { on: { after, on: { push: 'off' } }, off: { on: { push: 'on' } }, dim: {} },
  });
}

/** Creates a machine that invokes a lamp. */
const createRoom = (after: Record<number, string>) =>
  createMachine({ id: 'room', invoke: { id: 'lamp', src: createLamp(after) } });

/** Starts an actor on one machine version, then restarts with another version. */
async function startAndUpgrade(
  before: ActorHostFixture['machine'],
  after: ActorHostFixture['machine'],
) {
  const fixture = new ActorHostFixture(before);
  await fixture.start('a');
  fixture.machine = after;
  fixture.restart();
  return fixture;
}

const getState = (fixture: ActorHostFixture) => fixture.view('a').value;

test('a running timer keeps its due time when an upgrade changes its delay', async () => {
  const fixture = await startAndUpgrade(createLamp({ 4000: 'off' }), createLamp({ 5000: 'off' }));
  await fixture.pass(3999);
  expect(getState(fixture)).toBe('on');
  await fixture.pass(1);
  expect(getState(fixture)).toBe('off');

  const second = await startAndUpgrade(
    createLamp({ 4000: 'dim', 6000: 'off' }),
    createLamp({ 5000: 'dim', 6000: 'off' }),
  );
  await second.pass(4000);
  expect(getState(second)).toBe('dim');
  expect([...fixture.logs, ...second.logs]).toEqual([]);
});

test('a timer whose delay changed is canceled when its state exits', async () => {
  const fixture = await startAndUpgrade(createLamp({ 4000: 'dim' }), createLamp({ 5000: 'dim' }));
  await fixture.send('a', { type: 'push' });
  await fixture.send('a', { type: 'push' });
  await fixture.pass(4999);
  expect(getState(fixture)).toBe('on');
  await fixture.pass(1);
  expect(getState(fixture)).toBe('dim');
});

test('a timer of an invoked machine keeps its due time when an upgrade changes its delay', async () => {
  const fixture = await startAndUpgrade(createRoom({ 4000: 'off' }), createRoom({ 5000: 'off' }));
  await fixture.pass(4000);
  expect(fixture.disk.get('a')?.dueAt).toBeUndefined();
  expect(fixture.disk.get('a')?.text).toContain('"off"');
});

test('a negative delay fires immediately', async () => {
  const machine = setup({ delays: { short: () => -1 } }).createMachine({
    initial: 'on',
    states: { on: { after: { short: 'off' } }, off: {} },
  });
  const fixture = new ActorHostFixture(machine);
  await fixture.start('a');
  await fixture.pass(0);
  expect(getState(fixture)).toBe('off');
});

test('a delayed event for a finished child is discarded at its due time', async () => {
  const kid = createMachine({
    initial: 'on',
    states: { on: { on: { end: 'off' } }, off: { type: 'final' } },
  });
  const machine = setup({ actors: { kid } }).createMachine({
    invoke: { src: 'kid', id: 'kid' },
    entry: [sendTo('kid', { type: 'late' }, { delay: 10 }), sendTo('kid', { type: 'end' })],
  });
  const fixture = new ActorHostFixture(machine);
  await fixture.start('a');
  expect(fixture.disk.get('a')?.dueAt).toBe(10);
  await fixture.pass(10);
  expect(fixture.disk.get('a')?.dueAt).toBeUndefined();
});

test('an oversized event fails its step, but a delayed one becomes a dead letter', async () => {
  const send = (length: number, delay?: number) =>
    sendTo<any, any, any, any, any>(
      { machine: 'mail', id: 'b' },
      { type: 'note', text: 'x'.repeat(length) } as any,
      { delay },
    );
  const on = {
    now: { actions: send(950_000) },
    later: { actions: [send(950_000, 5), send(1, 6)] },
  };
  const fixture = new ActorHostFixture(createMachine({ on }));
  await expect(fixture.send('a', { type: 'now' })).rejects.toThrow('exceeds the limit');
  await fixture.send('a', { type: 'later' });
  await fixture.pass(6);
  expect(fixture.view('a').status).toBe('active');
  expect(fixture.state.sent.get('a')?.map(({ problem, number }) => [problem, number])).toEqual([
    [expect.stringContaining('exceeds the limit'), 1],
    [undefined, 1], // The dead letter leaves no gap in the receiver's stream.
  ]);
});
