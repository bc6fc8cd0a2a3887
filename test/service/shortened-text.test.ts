import { describe, expect, test } from '@jest/globals';
import { RpcError } from 'maelstate';
import { serve } from 'maelstate/service';
import { startActors } from 'maelstate/testing';
import { assign, createMachine, sendTo } from 'xstate';
import { truncateWithLength } from '../../src/harness/report/truncate.ts';
import {
  cacheReply,
  emptyClientSessions,
  findCachedReply,
} from '../../src/replication/raft/state/sessions/client-sessions.ts';
import { ValueError } from '../../src/actors/values/properties.ts';

/** Matches a shortened text that has only whole characters. */
const WHOLE_CHARACTERS = /^(?=.*🙂)\P{Surrogate}{1,2400}$/su;

// Whatever precedes it, one of these texts has the middle of a character at the limit.
describe.each(['', 'a'])('long text that starts with %j is cut between characters', (prefix) => {
  const text = prefix + '🙂'.repeat(2500);

  test('in the excerpt of a context', async () => {
    const chats = await serve(createMachine({ id: 'chat', context: { text } }), { log() {} });
    try {
      await chats.start('1');
      const response = await chats.fetch(
        new Request('http://localhost/chat?with=excerpt'),
        () => true,
      );
      const { actors } = (await response.json()) as { actors: { excerpt: string }[] };
      expect(actors[0]?.excerpt).toMatch(WHOLE_CHARACTERS);
    } finally {
      await chats.close();
    }
  });

  test('in the reason of a dead letter', async () => {
    const refuse = assign(() => {
      throw new Error(text);
    });
    const entry = sendTo(() => ({ machine: 'shop', id: '1' }) as any, { type: 'buy' });
    const { buyer } = startActors({
      buyer: createMachine({ id: 'buyer', entry }),
      shop: createMachine({ id: 'shop', on: { buy: { actions: refuse } } }),
    });
    await buyer.start('1');
    await buyer.pass(1000);
    const [letter] = await buyer.undelivered();
    expect(letter?.problem).toMatch(WHOLE_CHARACTERS);
  });

  test('in the path of a value that cannot be stored', () => {
    expect(ValueError.at(text, new Error()).shortPath).toMatch(WHOLE_CHARACTERS);
  });

  test('in the cached error for a retry', () => {
    const request = { id: 'c1', msgId: 1, firstIncomplete: 1 };
    const sessions = cacheReply(emptyClientSessions, request, new RpcError('abort', text), 0);
    expect((findCachedReply(sessions, request, 0) as RpcError).message).toMatch(WHOLE_CHARACTERS);
  });

  test('in a report', () => {
    expect(truncateWithLength(text, 100)).toMatch(WHOLE_CHARACTERS);
  });
});
