import { expect, it } from '@jest/globals';
import { createActor, createMachine, sendTo } from 'xstate';
import { defineProtocol, message, request } from 'maelstate';
import { startActors } from 'maelstate/testing';
import { getAwaitedSender } from '../../../src/harness/stepper/deadlock.ts';
import { machineDefinesEvent } from '../../../src/node/statechart/events.ts';
import { buildSampleRequests } from '../../../src/actors/queries/describe-machine.ts';

const types = ['a', 'ab', 'a.b', 'a.bc', 'a.b.c', 'b.a', 'a.', 'a*'];
const descriptors = ['*', ...types, ...types.map((type) => `${type}.*`)];

it.each(descriptors)('the descriptor %s matches the types that it matches in XState', (key) => {
  const machine = createMachine({ initial: 'idle', states: { idle: { on: { [key]: 'idle' } } } });
  const snapshot = createActor(machine).getSnapshot();
  for (const type of types) {
    const isTaken = snapshot.can({ type });
    const protocol = { specs: { [type]: request({}) } } as never;
    expect([type, machineDefinesEvent(machine, type)]).toEqual([type, isTaken]);
    expect(getAwaitedSender(protocol, snapshot)).toBe(isTaken ? 'clients' : 'nothing');
  }
});

it('a node that takes requests with a partial wildcard does not wait for a peer', () => {
  const protocol = defineProtocol({ echo: request({}), hello: message({}) });
  const machine = createMachine({ on: { 'echo.*': { actions: 'a' }, hello: { actions: 'b' } } });
  expect(getAwaitedSender(protocol, createActor(machine).getSnapshot())).toBe('clients');
});

it('a durable actor can send itself the bare prefix of a wildcard', async () => {
  const go = { actions: sendTo(({ self }) => self, { type: 'order' }) };
  const states = { open: { on: { go, 'order.*': 'ordered' } }, ordered: {} };
  const shops = startActors(createMachine({ id: 'shop', initial: 'open', states }));
  expect((await shops.send('1', { type: 'go' })).value).toBe('ordered');
  await expect(shops.send('1', { type: 'unknown' })).rejects.toMatchObject({ code: 12 });
});

it('the actors workload sends no wildcard and no reserved type', () => {
  const keys = ['scan', 'order.*', 'maelstate', 'maelstate.*', 'maelstate.undelivered', 'xstate.a'];
  const machine = createMachine({ on: Object.fromEntries(keys.map((key) => [key, {}])) });
  expect(buildSampleRequests(machine).types).toEqual(['scan']);
});
