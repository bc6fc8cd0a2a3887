import { expect, jest, test } from '@jest/globals';
import { assign, createMachine } from 'xstate';

test('a heap scan logs a warning that names the error class to export', async () => {
  jest.resetModules(); // A process scans only a few times, so other tests must not use them up.
  const { serve } = await import('maelstate/service');
  const { pack, unpack } = await import('../../../../src/service/actors/values/serialization.ts');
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

test('an error in a request causes no heap scan, and gets the nearest known class', async () => {
  jest.resetModules();
  const { serve } = await import('maelstate/service');
  const { pack } = await import('../../../../src/service/actors/values/serialization.ts');
  class ExportedError extends Error {}
  class KnownError extends ExportedError {}
  const sent = Object.assign(new KnownError('See https://a.example/?b'), { name: 'Declined' });
  const packed = pack({ type: 'put', error: sent }).replaceAll('KnownError', 'UnknownError');
  const keep = assign(({ event: { error } }) => ({
    error,
    seen: [error.name, error instanceof ExportedError],
  }));
  const machine = createMachine({ id: 'box', on: { put: { actions: keep } } });
  const logs: string[] = [];
  const module = { default: machine, ExportedError };
  const boxes = await serve(module, { log: (text) => logs.push(text) });
  const init = { method: 'POST', body: JSON.stringify({ id: '1', packed }) };
  for (const isAllowed of [false, true]) {
    const response = await boxes.fetch(new Request('http://a.example/send', init), () => isAllowed);
    expect(response.status).toBe(isAllowed ? 200 : 403);
  }
  await boxes.history('1');
  expect((await boxes.get('1')).context).toMatchObject({ seen: ['Declined', true] });
  await boxes.close();
  expect(logs.filter((text) => text.includes('heap'))).toEqual([]);
});
