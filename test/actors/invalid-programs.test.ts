import { expect, test } from '@jest/globals';
import { serve } from 'maelstate/service';
import { startActors } from 'maelstate/testing';
import { createMachine } from 'xstate';

const on = { go: { actions: () => {} } };
const order = createMachine({ id: 'order', on });

test.each([
  ['limits', { work: 2 }],
  ['limits', 2],
  ['renamed', new Map()],
  ['migrate', () => {}],
  ['migrate', async () => {}],
  ['redact', 'card'],
  ['redact', [/card/]],
  ['redact', () => ['card']],
  ['createOn', () => 'event'],
])('the %s export %p prevents startup', (name, value) => {
  expect(() => startActors({ default: order, [name]: value })).toThrow(`Invalid ${name} export`);
});

test.each([[{ token: 'secret' }, 'needs port']])(
  'the options %p prevent startup',
  async (options, text) => {
    await expect(serve(order, options)).rejects.toThrow(text);
  },
);

test('a machine with a version prevents startup without its module', async () => {
  const machine = createMachine({ id: 'order', version: '2' });
  for (const source of [machine, { order: machine }])
    await expect(serve(source as never)).rejects.toThrow('Pass the whole module');
});

const defaults = { input: '' };

test.each<[(args: any) => object, boolean]>([
  [({ input }) => ({ name: input?.name }), true],
  [(args) => ({ name: args.input?.name }), true],
  [({ self }) => ({ id: self.id, input: '' }), false],
  [() => ({ text: defaults.input }), false],
])('whether an actor with the context %s needs an input is %s', async (context, needsInput) => {
  const machine = createMachine({ context, on });
  const send = (module: object) =>
    startActors({ default: machine, ...module })
      .send('1', { type: 'go' })
      .then(
        ({ taken }) => taken,
        ({ code }) => code,
      );
  expect([await send({}), await send({ createOn: 'event' })]).toEqual([
    needsInput ? 20 : true,
    true,
  ]);
});

test('a running service rejects a test request', async () => {
  const orders = await serve(order, { log() {} });
  const body = JSON.stringify({ id: 'a', hasJournal: true });
  const request = new Request('http://localhost/start', { method: 'POST', body });
  const reply = await (await orders.fetch(request, () => true)).json();
  await orders.close();
  expect(reply).toMatchObject({ code: 10 });
});
