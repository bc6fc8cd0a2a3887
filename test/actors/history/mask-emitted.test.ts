import { expect, test } from '@jest/globals';
import { startActors } from 'maelstate/testing';
import { assign, createMachine, emit, fromPromise } from 'xstate';

const SECRET = 'made-up-key';

class Box {
  content: unknown;
  constructor(content: unknown) {
    this.content = content;
  }
}

const createError = (fields = {}) =>
  Object.assign(new Error(`declined, sent Authorization: ${SECRET}`), fields);

/** Returns what the history shows for `describe(error)`, which a machine emits when its promise rejects. */
async function getEmitted(reason: unknown, describe: (error: any) => unknown) {
  const actions = emit(({ event }: any) => ({ type: 'failed', detail: describe(event.error) }));
  const src = fromPromise(() => Promise.reject(reason));
  const machine = createMachine({ invoke: { src, onError: { actions: actions as never } } });
  const orders = startActors(machine, { redact: ['x-api-key'] });
  await orders.start('a');
  await orders.pass(100);
  return (await orders.history('a')).entries.at(-1)?.emitted?.[0] as { detail?: unknown };
}

const url = new URL(`https://pay.example/declined?key=${SECRET}`);
const config = { reason: 'declined', headers: new Box({ 'X-Api-Key': SECRET }) };

test.each<[string, unknown, (error: any) => unknown]>([
  ['an error', createError(), (error) => error],
  ['the message of an error', createError(), (error) => error.message],
  ['a text that quotes an error', createError(), (error) => `Sorry. ${error}`],
  ['an error in a class instance', createError(), (error) => new Box(new Box(error))],
  ['a new error', 'failed', () => createError()],
  ['a part of an error', createError({ config }), (error) => error.config],
  ['a rejection value that is a string', `declined, Cookie: ${SECRET}`, (error) => error],
  ['a rejection value that is an object', { config, url }, (error) => new Map([[1, error]])],
  ['a rejection value that is a URL', url, (error) => error],
  ['a text that quotes a URL', url, (error) => `Cannot reach ${error}`],
])('the history masks %s in an emitted event', async (_, reason, describe) => {
  const text = JSON.stringify(await getEmitted(reason, describe));
  expect(text).toContain('declined');
  expect(text).not.toContain(SECRET);
});

test('the history masks an error that is emitted from the context in a later step', async () => {
  const actions = emit(({ context }) => ({ type: 'failed', error: context['error'] }));
  const entry = assign({ error: () => createError() });
  const orders = startActors(createMachine({ entry, on: { report: { actions } } } as never));
  await orders.start('a');
  await orders.send('a', { type: 'report' });
  expect((await orders.history('a')).entries.at(-1)?.emitted).toEqual([
    { type: 'failed', error: 'declined, sent Authorization: (hidden)' },
  ]);
});

test('the history does not mask emitted values that are unrelated to an error', async () => {
  const detail = { note: 'A fortune cookie: yes', page: new URL('https://shop.example/?page=2') };
  expect(await getEmitted(createError(), () => detail)).toEqual({
    type: 'failed',
    detail: { note: detail.note, page: detail.page.href },
  });
});

test('the history shows only the type of an emitted event if an error cannot be read', async () => {
  const get = () => {
    throw new Error('unreadable');
  };
  const reason = Object.defineProperty({ cookie: SECRET }, 'body', { get, enumerable: true });
  expect(await getEmitted(reason, (error) => error.cookie)).toEqual({ type: 'failed' });
});
