import { expect, test } from '@jest/globals';
import { assign, createMachine, fromCallback, fromPromise, log } from 'xstate';
import { ActorHostFixture } from '../../support/actors/actor-host-fixture.ts';

const SECRET = 'made-up-key';
const details = { code: 'E_BUSY', config: { 'X-API-Key': SECRET }, token: SECRET };

class HttpError extends Error {}
class Failure {
  message = 'busy';
}

const errors: Record<string, () => unknown> = {
  'an error': () => Object.assign(new HttpError('busy'), details),
  'a cause': () => Object.assign(new Error('busy', { cause: details }), { code: 'E_BUSY' }),
  'a plain object': () => ({ message: 'busy', ...details }),
  'a class instance': () => Object.assign(new Failure(), details),
};

const hang = () => new Promise(() => {});
const invoke = (fail: () => never, onError?: object) => ({
  invoke: { src: fromPromise(async () => fail()), ...(onError && { onError }) },
});

const places: Record<string, (fail: () => never) => object> = {
  'a promise with onError': (fail) => invoke(fail, { actions: assign({}) }),
  'a promise without onError': (fail) => invoke(fail),
  'an unfinished action': (fail) => invoke(fail, { actions: hang }),
  'the log action': (fail) => invoke(fail, { actions: log() }),
  'a callback': (fail) => ({ invoke: { src: fromCallback(fail) } }),
  'an action': (fail) => ({ entry: fail }),
  'an async action': (fail) => ({ entry: async () => fail() }),
  'a child machine': (fail) => ({
    invoke: { src: createMachine(invoke(fail)), onError: { actions: hang } },
  }),
};

async function run(config: object) {
  const fixture = new ActorHostFixture(createMachine(config));
  await fixture.start('a');
  await fixture.pass(0);
  return fixture;
}

const throwing = (create: () => unknown) => () => {
  throw create();
};

test.each(Object.keys(places).flatMap((place) => Object.keys(errors).map((kind) => [place, kind])))(
  '%s records only the summary of %s',
  async (place, kind) => {
    const { changes, logs } = await run(places[place]!(throwing(errors[kind]!)));
    const recorded = JSON.stringify([changes, logs]);
    expect(recorded).not.toContain(SECRET);
    // An actor that fails with a class instance gets an error that says it can't be stored.
    const isInstance = kind === 'a class instance';
    expect(recorded).toMatch(isInstance ? /E_BUSY|Cannot persist/ : /busy.*E_BUSY|E_BUSY.*busy/);
  },
);

test.each([true, false])(
  'a restarted action gets the class of an error, and its details if the context has it: %s',
  async (isStored) => {
    const seen: unknown[] = [];
    const report = ({ event: { error } }: any) => {
      seen.push([error instanceof HttpError, error.message, error.code, error.token]);
      return hang();
    };
    const store = assign(({ event }) => (isStored ? { error: event['error'] } : {}));
    const fixture = await run(invoke(throwing(errors['an error']!), { actions: [report, store] }));
    fixture.restart();
    await fixture.pass(0);
    expect(seen).toEqual([
      [true, 'busy', 'E_BUSY', SECRET],
      [true, 'busy', 'E_BUSY', isStored ? SECRET : undefined],
    ]);
  },
);
