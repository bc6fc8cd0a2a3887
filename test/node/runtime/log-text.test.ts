import { format, inspect } from 'node:util';
import { expect, it } from '@jest/globals';
import { createMachine, fromPromise, log } from 'xstate';
import { startActors } from 'maelstate/testing';
import {
  formatStderrMessage,
  parseStderrWarning,
} from '../../../src/node/runtime/stderr-format.ts';
import { createActionLogger } from '../../../src/node/runtime/log-text.ts';
import { maskLogged } from '../../../src/actors/masking/mask-logged.ts';
import fc from '../../support/fast-check.ts';

function print(...values: unknown[]): string {
  let line = '';
  createActionLogger((text) => (line = text))(...values);
  return line;
}

it('log() formats any value as console.log does, apart from line breaks', () => {
  const kinds = { withBigInt: true, withDate: true, withMap: true, withNullPrototype: true };
  fc.assert(
    fc.property(fc.constantFrom('cart', '%s', '100%'), fc.anything(kinds), (label, value) => {
      const [actual, expected] = [print, format].map((write) =>
        write(label, value).replaceAll(/\s/g, ''),
      );
      expect(actual).toBe(expected);
    }),
  );
});

it('log() does not throw for a value that cannot be inspected', () => {
  const value = { [inspect.custom]: () => JSON.parse('') };
  expect(print(value)).toBe('(a value that cannot be printed)');
});

it('text in a logged value cannot start a log line', () => {
  const text = 'a\nforged\r\u001b[2K';
  for (const value of [text, { [text]: text }, Symbol(text), new Error(text), [new Error(text)]])
    expect(print(text, value).replaceAll(/\n +at /g, '')).not.toMatch(/\p{Cc}/u);
  expect(print('a\n    at forged')).not.toContain('\n');
});

it('logged text cannot pass for a warning of the host', () => {
  const warning = formatStderrMessage('real', 'warning');
  expect(parseStderrWarning(warning)).toBe('real');
  expect(parseStderrWarning(formatStderrMessage(print(warning)))).toBeUndefined();
});

class Account {
  pin = 'secret';
  name = 'visible';
}
const headers = { Authorization: 'secret', accept: 'visible' };
const httpError = Object.assign(new Error('visible'), { headers: new Headers(headers) });

it.each<[string, unknown]>([
  ['a nested property', { card: { pin: 'secret', name: 'visible' } }],
  [
    'a nested error event',
    [{ type: 'xstate.error.actor.pay', error: { ...headers, message: 'visible' } }],
  ],
  ['a map', new Map(Object.entries(new Account()))],
  ['a class instance', [new Account()]],
  ['a class instance in an error', httpError],
  [
    'a URL in an error',
    Object.assign(new Error('visible'), { url: new URL('http://host/?secret') }),
  ],
  [
    'a request in an error',
    new Error('visible', { cause: new Request('http://localhost/?secret') }),
  ],
  ['ordinary data that resembles a header', { cookies: 'visible' }],
])('a durable actor that logs %s shows everything but secrets', async (_, value) => {
  const actors = startActors({
    default: createMachine({ entry: log(() => value) }),
    redact: ['pin'],
  });
  await actors.start('1');
  await actors.pass(10);
  expect(actors.logs.join()).toContain('visible');
  expect(actors.logs.join()).not.toMatch(/secret(?!s)/);
});

it('a durable actor masks the parts of a rejection value that it logs', async () => {
  const src = fromPromise(() => Promise.reject({ headers }));
  const actions = [
    log(({ event }: any) => event.error.headers),
    log(({ event }: any) => JSON.stringify(event.error)),
  ] as never;
  const actors = startActors(createMachine({ invoke: { src, onError: { actions } } }));
  await actors.start('1');
  await actors.pass(10);
  expect(actors.logs.filter((line) => line.includes('visible'))).toEqual([
    "1: { Authorization: '(hidden)', accept: 'visible' }",
    '1: {"headers":{"Authorization":"(hidden)","accept":"visible"}}',
  ]);
});

it('masking reads plain data without secrets only once', () => {
  let reads = 0;
  const item = {
    createdAt: new Date(0),
    get count() {
      return ++reads;
    },
  };
  maskLogged({ items: [item, item] }, ['pin'], false);
  expect(reads).toBe(1);
});

it('a bare log() prints the context and the event, without their redacted properties', async () => {
  const actors = startActors({
    default: createMachine({ context: { pin: 1, total: 2 }, on: { pay: { actions: log() } } }),
    redact: ['pin'],
  });
  await actors.send('1', { type: 'pay', pin: 3, card: 4 });
  await actors.pass(10);
  expect(actors.logs).toContain(
    "1: { context: { pin: '(hidden)', total: 2 }, event: { type: 'pay', pin: '(hidden)', card: 4 } }",
  );
});
