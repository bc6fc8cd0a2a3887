import { expect, test } from '@jest/globals';
import { sender } from '../../support/actors/note-machines.ts';
import { onBackEnds } from '../../support/actors/on-back-ends.ts';
import { waitUntil } from '../../support/wait-until.ts';

const asUser = (id?: string): boolean => id === '1';
const asOperator = () => true;
const getTexts = (events: { event: { text: string } }[]) => events.map(({ event }) => event.text);

onBackEnds(({ start }) => {
  test("only an operator reaches a deleted actor's events after its ID is reused", async () => {
    const senders = await start(sender);
    const sendDeadLetter = (text: string) =>
      senders.send('1', { type: 'tell', to: { machine: 'sender', id: '2' }, text });
    const waitForDeadLetters = () =>
      waitUntil(async () => (await senders.undelivered({ status: 'refused' })).length === 2);
    const post = async (type: string, authorize: typeof asUser) => {
      const request = new Request(`http://localhost/${type}`, {
        method: 'POST',
        body: '{"id":"1"}',
      });
      return (await senders.fetch(request, authorize)).json();
    };
    await sendDeadLetter('from Ann');
    await senders.end('1');
    await senders.end('1');
    expect((await post('undelivered', asUser)).events).toEqual([]);
    await sendDeadLetter('from Bob');
    await waitForDeadLetters();

    expect(getTexts((await post('get', asUser)).undelivered)).toEqual(['from Bob']);
    expect(getTexts((await post('undelivered', asUser)).events)).toEqual(['from Bob']);
    expect((await post('resend', asUser)).events).toBe(1);
    await waitForDeadLetters();
    expect((await post('drop', asUser)).events).toBe(1);
    expect(getTexts((await post('undelivered', asOperator)).events)).toEqual(['from Ann']);
    expect((await post('drop', asOperator)).events).toBe(1);
  });
});
