import { expect, jest, test } from '@jest/globals';
import { createMachine } from 'xstate';
import { ActorHostFixture, createDeferred } from '../../support/actors/actor-host-fixture.ts';
import cart from '../../support/actors/cart.ts';
import { useServices } from '../../support/actors/use-services.ts';

const start = useServices();

test('DELETE with onlyIfActive stops an active actor, and retains a stopped one', async () => {
  const carts = await start(cart);
  await carts.start('1');
  const url = 'http://localhost/cart/1?onlyIfActive=true';
  const stop = async () =>
    (await carts.fetch(new Request(url, { method: 'DELETE' }), () => true)).status;
  expect([await stop(), await stop()]).toEqual([200, 412]);
  expect((await carts.get('1')).status).toBe('stopped');
});

test('a stop with onlyIfActive retains an actor that an expired timer fails first', async () => {
  const fixture = new ActorHostFixture(
    createMachine({ after: { 5: { guard: () => JSON.parse('') } } }),
  );
  await fixture.start('1');
  fixture.stall(5);
  const stopping = fixture.host.serve({ type: 'end', id: '1', onlyIfActive: true });
  await expect(stopping).rejects.toMatchObject({ reason: 'precondition-failed' });
  expect(fixture.view('1').status).toBe('error');
});

test.each(['cached', 'evicted'])(
  'a late self.stop() is stored if its actor is %s',
  async (place) => {
    let stop = () => {};
    const fixture = new ActorHostFixture(
      createMachine({ entry: ({ self }) => void (stop = () => self.stop()) }),
    );
    await fixture.start('1');
    if (place === 'evicted') fixture.host.evict('1', Infinity);
    stop();
    await fixture.pass(0);
    expect(fixture.view('1').status).toBe('stopped');
  },
);

test('an actor that expired during downtime is deleted after its restarted final action finishes', async () => {
  const rerun = createDeferred<void>();
  const entry = jest.fn(() => rerun.promise).mockReturnValueOnce(new Promise(() => {}));
  const done = { type: 'final', entry: () => entry() } as const;
  const fixture = new ActorHostFixture(createMachine({ initial: 'done', states: { done } }));
  await fixture.start('1');
  fixture.stall(48 * 3600 * 1000);
  fixture.restart();
  await fixture.pass(1000);
  expect(entry).toHaveBeenCalledTimes(2);
  expect(fixture.view('1').status).toBe('done');
  rerun.resolve();
  await fixture.pass(0);
  expect(fixture.disk.size).toBe(0);
});
