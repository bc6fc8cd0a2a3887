import { expect, test } from '@jest/globals';
import { createMachine, emit, fromPromise } from 'xstate';
import { ActorReader } from '../../../src/actors/backend/actor-reader.ts';
import { pack } from '../../../src/actors/values/serialization.ts';
import { deserializeActorState } from '../../../src/actors/state/persisted-actor.ts';
import { ActorHostFixture } from '../../support/actors/actor-host-fixture.ts';

const USER_INFO = 'shop:made-up-password';
const message = `Cannot reach https://${USER_INFO}@pay.example/?order=1`;
const waits = `${message}. Add renamed = { authorization: 'NEW' }.`;

/** Returns a reader for records as earlier releases stored them, with the user info of URLs. */
async function createReader() {
  const src = fromPromise(() => Promise.reject(new Error(message)));
  const actions = emit(({ event }: any) => ({ type: 'failed', error: event.error }));
  const machine = createMachine({
    initial: 'first',
    states: {
      first: { invoke: { src, onError: { target: 'last', actions } } },
      last: { invoke: { src } },
    },
  } as never);
  const fixture = new ActorHostFixture(machine);
  await fixture.start('failed');
  await fixture.pass(1);
  const changes: any[] = JSON.parse(
    JSON.stringify(fixture.changes).replaceAll('(hidden)', USER_INFO),
  );
  const event = pack({ type: 'report', error: new Error(message) });
  const from = deserializeActorState(machine, changes[0].actor.text).snapshot.sessionId;
  const sent = [
    {
      key: 'k',
      type: 'report',
      from,
      to: { machine: 'm', id: 'b' },
      at: 0,
      event,
      problem: message,
    },
  ];
  const records = changes.map(({ actor, happened, emitted }) => ({
    actor,
    events: happened,
    emitted,
    sent,
  }));
  const events = JSON.stringify({ events: [{ type: 'maelstate.undelivered', reason: message }] });
  const actors = new Map([
    ['failed', changes.at(-1).actor],
    ['waiting', { ...changes[0].actor, waits }],
  ]);
  const state = { actors, sent: new Map([['failed', sent]]) };
  const store = {
    state,
    now: () => 0,
    latest: async () => state,
    list: () => actors.entries(),
    readHistory: async () => [...records, { ...records.at(-1), events }],
  };
  const settings = { name: 'm', machine, module: {}, history: { events: 100 } };
  const owner = { execute: async () => ({}), getDispatcher: () => undefined };
  return new ActorReader(settings as never, store as never, owner, () => {});
}

test.each([
  { type: 'get', id: 'failed' },
  { type: 'get', id: 'waiting' },
  { type: 'watch', id: 'failed' },
  { type: 'watch', id: 'waiting' },
  { type: 'list' },
  { type: 'history', id: 'failed' },
  { type: 'history', id: 'failed', as: 'test' },
])('the response to %j masks errors that were stored unmasked', async (request) => {
  const text = JSON.stringify(await (await createReader()).handle(request as never));
  expect(text).toContain('https://(hidden)@pay.example/?(hidden)');
  expect(text).not.toContain(USER_INFO);
});

test('the advice for a waiting actor keeps a state that is named like a header', async () => {
  expect(
    await (await createReader()).handle({ type: 'get', id: 'waiting' } as never),
  ).toMatchObject({
    waits: waits.replace(USER_INFO, '(hidden)').replace('order=1', '(hidden)'),
  });
});
