import { expect, jest, test } from '@jest/globals';
import { assign, createMachine } from 'xstate';
import { SENT_ERROR } from '../../support/actors/sent-error.ts';

test('a heap scan logs a warning that names the error class to export', async () => {
  jest.resetModules(); // A process scans only a few times, so other tests must not use them up.
  const { serve } = await import('maelstate/service');
  const { pack, unpack } = await import('../../../src/actors/values/serialization.ts');
  class KnownError extends Error {}
  const packed = pack(new KnownError()).replaceAll('KnownError', 'DeclinedError');
  const machine = createMachine({ id: 'box' });
  const logs: string[] = [];
  const boxes = await serve(machine, { log: (text, level) => logs.push(`${level}: ${text}`) });
  unpack(packed);
  await boxes.close();
  expect(logs).toContainEqual(
    expect.stringMatching(/^warning: .*export DeclinedError from.*plain data/),
  );
});

test.each([
  ['an event', 'send', (error: Error) => ({ type: 'put', error })],
  ['a cause', 'send', (cause: Error) => ({ type: 'put', error: new Error('Failed', { cause }) })],
  ['an input', 'start', (error: Error) => new Map([['error', error]])],
])(
  'a request with an unknown error class in %s is rejected without a heap scan, until the class is exported',
  async (_, type, wrap) => {
    jest.resetModules();
    const { pack } = await import('../../../src/actors/values/serialization.ts');
    jest.resetModules(); // The service must not learn the classes from the client.
    const { serve } = await import('maelstate/service');
    class HttpError extends TypeError {}
    class DeclinedError extends HttpError {}
    const keep = assign(({ event: { error } }) => ({ error: error.cause ?? error }));
    const look = assign(({ context }) => ({ seen: context['error'] instanceof DeclinedError }));
    const machine = createMachine({
      id: 'box',
      context: ({ input }: any) => ({ error: input?.get('error') }),
      on: { put: { actions: keep }, look: { actions: look } },
    } as never);
    const logs: string[] = [];
    const log = (text: string) => void logs.push(text);
    const body = JSON.stringify({ id: '1', packed: pack(wrap(new DeclinedError())) });
    const createRequest = () => new Request(`http://a.example/${type}`, { method: 'POST', body });

    const before = await serve({ default: machine, HttpError, createOn: 'event' }, { log });
    const rejection = await (await before.fetch(createRequest(), () => true)).json();
    await before.close();
    expect(rejection).toMatchObject({
      code: 12,
      text: expect.stringMatching(/Unknown error class "DeclinedError".* Export that class/),
    });

    const after = await serve({ default: machine, DeclinedError, createOn: 'event' }, { log });
    await after.fetch(createRequest(), () => true);
    const { context } = await after.send('1', { type: 'look' } as never);
    await after.close();
    expect(context).toMatchObject({ seen: true });
    expect(logs.filter((text) => text.includes('heap'))).toEqual([]);
    expect(Object.hasOwn(Error, Symbol.hasInstance)).toBe(false);
  },
);

test('a process rejects an unexported error class even if it has seen it, as its peers do', async () => {
  const { serve } = await import('maelstate/service');
  class LocalError extends Error {}
  const boxes = await serve(createMachine({ id: 'box', on: { put: { actions: assign({}) } } }));
  const sent = boxes.send('1', { type: 'put', error: new LocalError() } as never);
  await expect(sent).rejects.toMatchObject({ code: 12 });
  await boxes.close();
});

test("validation accepts another actor's event with an error of an unknown class", async () => {
  jest.resetModules();
  const { checkPackedValues } = await import('../../../src/actors/requests/validate-request.ts');
  expect(() => checkPackedValues({ type: 'send', packed: SENT_ERROR })).toThrow('Unknown error');
  expect(() => checkPackedValues({ type: 'receive', packed: SENT_ERROR })).not.toThrow();
});

test('a sent error that the last release stored causes a scan for its class, and keeps the values of its getters', async () => {
  jest.resetModules();
  const { pack, unpack } = await import('../../../src/actors/values/serialization.ts');
  const { logHeapScans } = await import('../../../src/actors/values/error-classes.ts');
  const scans: string[] = [];
  logHeapScans((text) => scans.push(text));
  const { error } = unpack(pack(unpack(SENT_ERROR)));
  expect([error.digits, error.status]).toEqual(['ade-up-number', 402]);
  expect(scans).toEqual([expect.stringContaining('ExpiredCardError')]);
});
