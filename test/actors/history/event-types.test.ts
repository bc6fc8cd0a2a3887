import { describe, expect, test } from '@jest/globals';
import { actorRef } from 'maelstate/client';
import { serve } from 'maelstate/service';
import { startActors } from 'maelstate/testing';
import { createMachine, emit, fromCallback, raise, sendTo } from 'xstate';

const hideType = (event: object) => Object.defineProperty(event, 'type', { value: 'pay' });

const events: Record<string, () => any> = {
  'an error': () => hideType(Object.assign(new Error('text'), { amount: 5 })),
  'a plain object': () => hideType({ amount: 5 }),
};

const on = { pay: { actions: () => {} } };
const shown = { type: 'pay', amount: 5 };

async function getEntries(config: object) {
  const accounts = startActors(createMachine({ id: 'account', on, ...config }));
  await accounts.start('a');
  await accounts.pass(100);
  return (await accounts.history('a')).entries;
}

describe.each(Object.entries(events))('if the type of %s is not enumerable', (name, create) => {
  test('the history shows the type of an event from a callback', async () => {
    const src = fromCallback(({ sendBack }) => sendBack(create()));
    const entries = await getEntries({ invoke: { src } });
    expect(entries.at(-1)?.events).toEqual([name === 'an error' ? { type: 'pay' } : shown]);
  });

  test('the history shows the type of an emitted event', async () => {
    const [first] = await getEntries({ entry: emit(create) });
    expect(first?.emitted).toEqual([expect.objectContaining(shown)]);
  });

  test('the history shows the type of an event that a callback sends to a child', async () => {
    const src = fromCallback(({ system }) => system.get('ledger').send(create()));
    const ledger = { id: 'ledger', systemId: 'ledger', src: createMachine({ on }) };
    const entries = await getEntries({ invoke: [ledger, { src }] });
    expect(entries.at(-1)?.events).toEqual([{ ...shown, to: 'ledger' }]);
  });
});

test('the history shows the type of an error that is delayed or sent to another actor', async () => {
  const create = events['an error'] as () => never;
  const entry = [raise(create, { delay: 10 }), sendTo(actorRef('other', 'b'), create)];
  const [first, second] = await getEntries({ entry });
  expect(first?.sent?.[0]?.event).toEqual({ type: 'pay', message: 'text' });
  expect(second?.events).toEqual([shown]);
});

test('a request whose event is such an error is accepted, shown, and replayed with its type', async () => {
  const accounts = await serve(createMachine({ id: 'account', on }), { log: () => {} });
  try {
    expect(await accounts.send('a', events['an error']?.())).toMatchObject({ taken: true });
    expect((await accounts.history('a')).entries[0]?.events.at(-1)).toEqual({ type: 'pay' });
    const url = 'http://a.example/account/a/history?as=test';
    const source = await (await accounts.fetch(new Request(url), () => true)).text();
    expect(source).toContain('actors.send("a", {type:"pay"})');
  } finally {
    await accounts.close();
  }
});

test.each(['constructor', 'toString', '__proto__'])(
  'the history shows an event named %s that a callback sends to a child',
  async (type) => {
    const src = fromCallback(({ system }) => system.get('ledger').send({ type }));
    const ledger = {
      id: 'ledger',
      systemId: 'ledger',
      src: createMachine({ on: { '*': on.pay } }),
    };
    const entries = await getEntries({ invoke: [ledger, { src }] });
    expect(entries.at(-1)?.events).toEqual([{ type, to: 'ledger' }]);
  },
);
