import { expect, test } from '@jest/globals';
import { assign, fromCallback, fromPromise, setup } from 'xstate';
import {
  deserializeActorState,
  serializeActorState,
} from '../../../src/actors/state/persisted-actor.ts';
import { ActorHostFixture } from '../../support/actors/actor-host-fixture.ts';
import { allowTestRequests } from '../../support/actors/allow-test-requests.ts';

allowTestRequests();

/** Every `pay` event starts a promise, a callback, and a child machine with an action and a promise. */
function createWallet() {
  const seen: string[] = [];
  const record = ({ self }: { self: { sessionId: string } }) => void seen.push(self.sessionId);
  const pending = fromPromise((args) => new Promise(() => record(args)));
  const child = setup({ actors: { pending } }).createMachine({
    entry: record,
    invoke: { src: 'pending' },
  });
  const machine = setup({
    actors: { pending, child, callback: fromCallback(record), quick: fromPromise(async () => {}) },
  }).createMachine({
    id: 'wallet',
    context: { keys: [] as string[] },
    initial: 'idle',
    on: { pay: { target: '.paying', reenter: true } },
    states: {
      idle: {},
      paying: {
        invoke: [
          { src: 'pending' },
          { src: 'callback' },
          { src: 'child' },
          {
            src: 'quick',
            onDone: {
              actions: assign({
                keys: ({ context, self }) => [
                  ...context.keys,
                  ...Object.values(self.getSnapshot().children).map((ref) => ref!.sessionId),
                ],
              }),
            },
          },
        ],
      },
    },
  });
  return { fixture: new ActorHostFixture(machine), take: () => seen.splice(0).toSorted() };
}

test.each([false, true])(
  'after a restore, running invocations keep their session IDs and new ones get new IDs (journal: %s)',
  async (hasJournal) => {
    const { fixture, take } = createWallet();
    await fixture.host.serve({ type: 'start', id: 'ann', hasJournal });
    await fixture.send('ann', { type: 'pay' });
    const running = take();
    const backup = fixture.disk.get('ann')!;
    await fixture.send('ann', { type: 'pay' });
    const lost = take();
    fixture.put('ann', backup);
    fixture.restart();
    await fixture.pass(0);
    const restarted = take();
    expect(restarted).toHaveLength(3);
    expect(running).toEqual(expect.arrayContaining(restarted));
    await fixture.send('ann', { type: 'pay' });
    expect(new Set([...running, ...lost, ...take()]).size).toBe(12);
  },
);

test('an audit replays the session IDs of this release and of earlier releases', async () => {
  const { fixture } = createWallet();
  await fixture.host.serve({ type: 'start', id: 'ann', hasJournal: true });
  await fixture.send('ann', { type: 'pay' });
  // Earlier releases add no suffix to session IDs, and record none in the journal.
  const stored = fixture.disk.get('ann')!;
  const system = deserializeActorState(fixture.machine, stored.text);
  const suffix = system.journal?.[0]?.suffix as string;
  for (const entry of system.journal ?? []) delete entry.suffix;
  const text = serializeActorState(fixture.machine, system, 'ann').replaceAll(suffix, '');
  fixture.put('ann', { ...stored, text });
  for (let count = 0; count < 2; count++) {
    fixture.restart();
    await fixture.send('ann', { type: 'pay' });
  }
  const { view, replayed } = (await fixture.host.serve({ type: 'audit', id: 'ann' })) as any;
  expect(view.context.keys[0]).toMatch(/:\d+$/);
  expect(view.context.keys.at(-1)).toMatch(/:\d+-\w+$/);
  expect(replayed).toEqual(view);
});
