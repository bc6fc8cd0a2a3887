import { expect, jest, test } from '@jest/globals';
import { createMachine } from 'xstate';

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
