import nodeCrypto from 'node:crypto';
import { expect, test } from '@jest/globals';
import { assign, createMachine } from 'xstate';
import { ActorHostFixture } from '../../support/actors/actor-host-fixture.ts';
import { allowTestRequests } from '../../support/actors/allow-test-requests.ts';

allowTestRequests();

/** Audits an actor that stored the result of `generate` twice, one second apart. */
async function auditActor(generate: () => unknown) {
  const machine = createMachine({
    context: { drawn: [] as unknown[] },
    initial: 'open',
    states: {
      open: { on: { close: 'closed' }, after: { 1000: 'late' } },
      closed: { after: { 5000: 'open' } },
      late: {},
    },
    on: { draw: { actions: assign({ drawn: ({ context }) => [...context.drawn, generate()] }) } },
  });
  const fixture = new ActorHostFixture(machine);
  await fixture.host.serve({ type: 'start', id: '1', hasJournal: true });
  await fixture.send('1', { type: 'draw' });
  await fixture.pass(1000);
  await fixture.send('1', { type: 'draw' });
  return (await fixture.host.serve({ type: 'audit', id: '1' })) as Record<string, unknown>;
}

test('an audit replays the same times and random values', async () => {
  const { view, replayed } = await auditActor(() => [
    Date.now(),
    new Date(),
    Math.random(),
    crypto.randomUUID(),
    nodeCrypto.randomBytes(4).toString('hex'),
  ]);
  expect(replayed).toEqual(view);
  const [first, second] = (view as { context: { drawn: unknown[][] } }).context.drawn;
  expect(first?.[3]).toMatch(/^[\da-f]{8}-[\da-f]{4}-4[\da-f]{3}-8[\da-f]{3}-[\da-f]{12}$/);
  for (const [index, value] of (first ?? []).entries()) expect(value).not.toEqual(second?.[index]);
});

test('Date keeps its name and length in a journaled step', async () => {
  const { view } = await auditActor(() => `${Date.name} ${Date.length}`);
  expect(view).toMatchObject({ context: { drawn: ['Date 7', 'Date 7'] } });
});

test('an audit shows a different replayed state if the machine depends on an outside variable', async () => {
  let last = 0;
  const { view, replayed } = await auditActor(() => ++last);
  expect(view).toMatchObject({ context: { drawn: [1, 2] } });
  expect(replayed).toMatchObject({ context: { drawn: [3, 4] } });
});

test('an audit reports which states and timers of the machine the actor reached', async () => {
  const { places, reached } = await auditActor(() => 0);
  expect(places).toEqual(['open', 'after 1 s in open', 'closed', 'after 5 s in closed', 'late']);
  expect(reached).toEqual(['open', 'after 1 s in open', 'late']);
});
