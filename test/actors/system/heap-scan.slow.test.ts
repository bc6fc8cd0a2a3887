import { afterEach, expect, jest, test } from '@jest/globals';
import { assign, createMachine } from 'xstate';

afterEach(() => void Reflect.deleteProperty(Error, Symbol.hasInstance));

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

test('an error in a request causes no heap scan, and gets the nearest known class', async () => {
  jest.resetModules();
  const { serve } = await import('maelstate/service');
  const { pack } = await import('../../../src/actors/values/serialization.ts');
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

test.each(['its request', 'a step after a restart'])(
  'instanceof finds the unexported class of a sent error in %s, without a heap scan',
  async (moment) => {
    jest.resetModules();
    const client = await import('../../../src/actors/values/serialization.ts');
    jest.resetModules(); // The service must not learn the classes from the client.
    const { ActorHostFixture } = await import('../../support/actors/actor-host-fixture.ts');
    const { logHeapScans } = await import('../../../src/actors/values/error-classes.ts');
    const scans: string[] = [];
    logHeapScans((text) => scans.push(text));
    class HttpError extends TypeError {}
    class OtherError extends HttpError {}
    class DeclinedError extends HttpError {
      code = 7;
      explain() {
        return `Code ${this.code}`;
      }
    }
    const library = { DeclinedError: class extends HttpError {} };
    const classify = (error: unknown) => [
      error instanceof library.DeclinedError,
      error instanceof OtherError,
      error instanceof HttpError,
      error instanceof RangeError,
      error instanceof DeclinedError && error.explain(),
    ];
    const store = assign(({ event }) => ({ error: event['error'] }));
    const look = assign(({ context }) => ({ seen: classify(context['error']) }));
    const isLater = moment !== 'its request';
    const on = { put: { actions: isLater ? store : [store, look] }, look: { actions: look } };
    const boxes = new ActorHostFixture(createMachine({ context: {}, on } as never));
    const packed = client.pack({ type: 'put', error: new DeclinedError() });
    await boxes.host.serve({ type: 'send', id: '1', packed });
    if (isLater) {
      boxes.restart();
      await boxes.send('1', { type: 'look' });
    }
    expect(boxes.view('1').context).toMatchObject({ seen: [false, false, true, false, 'Code 7'] });
    expect(scans).toEqual([]);
  },
);

test.each(['its request', 'a step after a restart'])(
  'a sent error has the getters of its unexported class in %s',
  async (moment) => {
    jest.resetModules();
    const { encodePayload } = await import('../../../src/actors/values/serialization.ts');
    jest.resetModules();
    const { ActorHostFixture } = await import('../../support/actors/actor-host-fixture.ts');
    class DeclinedError extends Error {
      status = 503;
      get isTemporary() {
        return this.status >= 500;
      }
      get codes() {
        return [this.status];
      }
      get wrapped() {
        return new DeclinedError('Wrapped');
      }
    }
    const read = (error: any) => {
      const before = [error.isTemporary, error.codes, error.wrapped?.message, Object.keys(error)];
      const isDeclined = error instanceof DeclinedError;
      error.status = 400;
      return [...before, isDeclined, error.isTemporary];
    };
    const store = assign(({ event }) => ({ error: event['error'] }));
    const look = assign(({ context }) => ({ seen: read(context['error']) }));
    const isLater = moment !== 'its request';
    const on = { put: { actions: isLater ? store : [store, look] }, look: { actions: look } };
    const boxes = new ActorHostFixture(createMachine({ context: {}, on } as never));
    const event = { type: 'put', error: new DeclinedError() };
    await boxes.host.serve({ type: 'send', id: '1', ...encodePayload('event', event) });
    if (isLater) {
      boxes.restart();
      await boxes.send('1', { type: 'look' });
    }
    const seen = [true, [503], 'Wrapped', ['status'], true, false];
    expect(boxes.view('1').context).toMatchObject({ seen });
  },
);
