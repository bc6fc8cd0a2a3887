import { join } from 'node:path';
import { afterAll, expect, test } from '@jest/globals';
import { connect } from 'maelstate/client';
import { serve } from 'maelstate/service';
import { startActors } from 'maelstate/testing';
import box, { unserializableValues, values } from '../../support/actors/values.ts';
import { ServiceProcess } from '../../support/nats/service-process.ts';

const file = join(import.meta.dirname, '../../support/actors/values.ts');
const node = new ServiceProcess(file, ['--port', '0']);
afterAll(() => node.end());

type Box = typeof box;
const unchanged = { context: { difference: 'none' } };

test('context values are preserved exactly across restarts', async () => {
  const boxes = startActors(box);
  for (const name of Object.keys(values)) await boxes.send(name, { type: 'make', name });
  await boxes.restart();
  for (const name of Object.keys(values)) {
    expect([name, await boxes.send(name, { type: 'check', name })]).toMatchObject([
      name,
      unchanged,
    ]);
  }
  // The restored values were written again, so check a second round trip.
  await boxes.restart();
  for (const name of Object.keys(values)) {
    expect([name, await boxes.send(name, { type: 'check', name })]).toMatchObject([
      name,
      unchanged,
    ]);
  }
});

test.each(Object.entries(unserializableValues))(
  '%s is rejected in a context and in an event, with its path',
  async (name, [value, path]) => {
    const boxes = startActors(box);
    const make = boxes.send('1', { type: 'make', name });
    await expect(make).rejects.toThrow(`Cannot persist 1.snapshot.context.value${path}: `);
    const put = boxes.send('1', { type: 'put', name, value });
    await expect(put).rejects.toThrow(`Cannot serialize event.value${path}: `);
  },
);

test('event values are preserved exactly by every client transport', async () => {
  const clients = {
    'in simulated time': startActors(box),
    'in the same process': await serve(box, { log: () => {} }),
    'over HTTP': await connect<Box>('box', {
      address: await node.address(),
      totalTimeoutMs: 60_000,
    }),
  };
  for (const [transport, boxes] of Object.entries(clients)) {
    const { 'a huge sparse array': sparse, ...others } = values;
    for (const [name, value] of Object.entries(others)) {
      const result = await boxes.send(name, { type: 'put', name, value });
      expect([transport, name, result]).toMatchObject([transport, name, unchanged]);
    }
    const rejection = boxes.send('sparse', { type: 'put', name: 'sparse', value: sparse });
    await expect(rejection).rejects.toThrow('event.value exceeds a limit');
  }
  await clients['in the same process'].close();
  await clients['over HTTP'].close();
}, 120_000);

test('a plain JSON request preserves -0 and special property names', async () => {
  const address = await node.address();
  for (const name of [
    '-0',
    'a __proto__ property',
    'method names as keys',
    'XState property names',
  ]) {
    const value = name === '-0' ? '-0' : JSON.stringify(values[name]);
    const body = `{"type":"put","name":${JSON.stringify(name)},"value":${value}}`;
    const response = await fetch(`${address}/box/json`, { method: 'POST', body });
    expect([name, await response.json()]).toMatchObject([name, unchanged]);
  }
}, 60_000);
