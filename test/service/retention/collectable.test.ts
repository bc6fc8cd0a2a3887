import { setTimeout as delay } from 'node:timers/promises';
import { setFlagsFromString } from 'node:v8';
import { runInNewContext } from 'node:vm';
import { expect, jest, test } from '@jest/globals';
import { createMachine, fromCallback, fromPromise } from 'xstate';
import { ActorHostFixture, flushPromises } from '../../support/actors/actor-host-fixture.ts';

setFlagsFromString('--expose-gc');
const collectGarbage = runInNewContext('gc') as () => void;

/** The objects that the current test expects to be freed. */
const tracked: WeakRef<object>[] = [];

function createTracked(): object {
  const data = { rows: [1, 2, 3] };
  tracked.push(new WeakRef(data));
  return data;
}

/** Returns each tracked object, or `undefined` in its place if it was freed. */
async function takeTracked(): Promise<unknown[]> {
  await flushPromises();
  // V8 can hold an unreachable object briefly, such as while it optimizes a closure. A leak stays.
  for (let attempt = 0; attempt < 10 && tracked.some((reference) => reference.deref()); attempt++) {
    await delay(10 * attempt);
    collectGarbage();
  }
  return tracked.splice(0).map((reference) => reference.deref());
}

test.each<[string, object]>([
  [
    'result of a promise',
    { invoke: { src: fromPromise(async () => createTracked()), onDone: 'resting' } },
  ],
  [
    'event of a callback',
    {
      invoke: {
        src: fromCallback(({ sendBack }) => sendBack({ type: 'loaded', data: createTracked() })),
      },
    },
  ],
  [
    'result of an action',
    {
      entry: async ({ self }: any) => {
        self.send({ type: 'loaded' });
        return createTracked();
      },
    },
  ],
])('an actor that waits for a timer does not hold the %s', async (_, loading) => {
  const states = { loading, resting: { after: { 1000: 'loading' } } };
  const fixture = new ActorHostFixture(
    createMachine({ initial: 'loading', on: { loaded: '.resting' }, states }),
  );
  await fixture.start('1');
  expect(await takeTracked()).toEqual([undefined]);
  expect(fixture.view('1').value).toBe('resting');
});

const DAY_MS = 24 * 3600 * 1000;

test.each<[string, (fixture: ActorHostFixture) => Promise<unknown>]>([
  ['by a request', (fixture) => fixture.end('1')],
  ['after its retention period', (fixture) => fixture.pass(DAY_MS)],
])('an actor that is deleted %s leaves no context or timer in memory', async (_, remove) => {
  const fixture = new ActorHostFixture(
    createMachine({ context: () => ({ data: createTracked() }) }),
  );
  await fixture.start('1');
  await fixture.end('1');
  await remove(fixture);
  expect(await takeTracked()).toEqual([undefined]);
  const wake = jest.spyOn(fixture.host, 'wake');
  await fixture.pass(DAY_MS);
  expect(wake).not.toHaveBeenCalled();
});
