import { expect, test } from '@jest/globals';
import { assign, createMachine } from 'xstate';
import actorStore from '../../src/actors/store/actors.ts';
import type { HostedActorsState } from '../../src/actors/state/stored-state.ts';
import { encodePayload } from '../../src/actors/values/serialization.ts';
import cart from '../support/actors/cart.ts';
import { ActorHostFixture } from '../support/actors/actor-host-fixture.ts';
import plan, { createOn } from '../examples/plan.ts';

const add = (item: string) => ({ type: 'add', item });

test('reusing an idempotency key for a different request is rejected, even after a restart', async () => {
  const fixture = new ActorHostFixture(cart);
  await fixture.send('1', add('tea'), 'k1');
  const milk = () => fixture.send('1', add('milk'), 'k1');
  await expect(milk()).rejects.toMatchObject({ reason: 'key-already-exists' });
  fixture.restart();
  await expect(milk()).rejects.toThrow(
    'Idempotency key "k1" was already used for a different request to actor "1"',
  );
  await expect(fixture.end('1', 'k1')).rejects.toThrow('already used for a different request');
  expect(await fixture.send('1', add('tea'), 'k1')).toMatchObject({ context: { items: ['tea'] } });
});

test('idempotency keys are stored without a request digest while the cluster is at store version 1', () => {
  const { apply, initial } = actorStore.service;
  const command = { type: 'keep', token: 0, changes: [{ id: '1', key: 'k1', asked: 'digest' }] };
  const getKeyAtVersion = (version: number) =>
    (apply(initial, command, { now: 0, version }).state as HostedActorsState).keys.get('k1');
  expect([getKeyAtVersion(1), getKeyAtVersion(2)]).toEqual([true, 'digest']);
});

test('an event does not create an actor if the module or the request forbids it', async () => {
  const fixture = new ActorHostFixture(plan);
  fixture.module = { createOn };
  fixture.restart();
  await expect(fixture.send('anm', { type: 'renew' })).rejects.toThrow('create the actor with PUT');
  expect(fixture.disk.size).toBe(0);
  await fixture.start('ann', { customer: 'ann' });
  expect(await fixture.send('ann', { type: 'renew' })).toMatchObject({ taken: true });

  const open = new ActorHostFixture(cart);
  const existingOnly = { type: 'send', id: '1', event: add('tea'), onlyIfThere: true } as const;
  await expect(open.host.serve(existingOnly)).rejects.toMatchObject({
    reason: 'precondition-failed',
  });
  await open.start('1');
  expect(await open.host.serve(existingOnly)).toMatchObject({ taken: true });
});

test('events and inputs preserve non-JSON values when they are encoded in a request', async () => {
  const context = ({ input }: { input: unknown }) => ({ seen: [input] });
  const note = assign({ seen: ({ context: { seen }, event }) => [...seen, event['value']] });
  const fixture = new ActorHostFixture(createMachine({ context, on: { take: { actions: note } } }));
  const values = [new Date(0), new Set(['a']), new Map([[1, 2n]]), Number.NaN, 'text'];
  const send = (fields: object) => fixture.host.serve(JSON.parse(JSON.stringify(fields)));
  await send({ type: 'start', id: '1', ...encodePayload('input', values[0]) });
  for (const value of values) {
    await send({ type: 'send', id: '1', ...encodePayload('event', { type: 'take', value }) });
  }
  fixture.restart();
  expect(fixture.snapshot('1').context).toEqual({ seen: [values[0], ...values] });
  expect(() => encodePayload('event', { type: 'take', value: () => {} })).toThrow('function');
});
