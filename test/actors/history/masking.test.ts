import { expect, test } from '@jest/globals';
import { maskRecordedErrors } from '../../../src/actors/masking/mask-errors.ts';
import { maskCredentials, maskText } from '../../../src/actors/masking/mask-text.ts';
import { pack, unpack } from '../../../src/actors/values/serialization.ts';
import fc from '../../support/fast-check.ts';

const SECRET = 'made-up-key';

/** Returns the stored form of a part of an error that the machine passes to an action. */
function recordPart(part: unknown) {
  const event = { type: 'xstate.error.actor.charge', error: { part } };
  const tasks = [{ exec: 'mail', args: { event }, params: { part } }];
  return unpack(maskRecordedErrors(pack({ tasks }))).tasks[0].params.part;
}

test('maskCredentials, maskText masks an object that is indented by 40,000 spaces', () => {
  const indent = ' '.repeat(40_000);
  const text = `\n${indent}card: {\n${indent}  number: ${SECRET}\n${indent}}\nnext`;
  expect(maskText(text, ['card'])).toBe(`\n${indent}card: (hidden)\nnext`);
});

test('maskText hides a string that it cannot search', () => {
  expect(maskText(`declined, cookie: "${'x'.repeat(20_000_000)}"`)).toBe('(hidden)');
});

test.each([
  [
    `https://ann:${SECRET}@pay.example/a?key=${SECRET}#top`,
    'https://(hidden):(hidden)@pay.example/a?(hidden)#top',
  ],
  ['https://pay.example/a', 'https://pay.example/a'],
])('the URL %s is recorded as the URL %s', (href, expected) => {
  expect(recordPart(new URL(href))).toEqual(new URL(expected));
});

test('each long string of an error is masked, in any order and however often it occurs', () => {
  const padding = 'x'.repeat(200);
  const pair = fc.constantFrom(
    [`${padding} a cookie: ${SECRET}`, `${padding} a cookie: (hidden)`],
    [`${padding} b cookie: ${SECRET}`, `${padding} b cookie: (hidden)`],
    [`${padding} a muffin: ${SECRET}`, `${padding} a muffin: ${SECRET}`],
    ['short', 'short'],
  );
  fc.assert(
    fc.property(fc.array(pair), (pairs) => {
      const error = pairs.map(([text]) => text);
      expect(recordPart(error)).toEqual(pairs.map(([, masked]) => masked));
    }),
  );
});

test.each([1200, 20_000])(
  'a rejection value that shares a chain of %i objects with the context is summarized',
  (length) => {
    // The context lists the end of the chain first, so its stored form is shallow.
    const chain: object[] = [{ cookie: SECRET }];
    while (chain.length < length) chain.push({ next: chain.at(-1) });
    const params = { type: 'xstate.error.actor.charge', error: chain.at(-1) };
    const stored = {
      snapshot: { status: 'error', context: chain, error: chain.at(-1) },
      tasks: [{ args: { event: { type: 'report', chain: chain.at(-1) } }, params }],
    };
    const { snapshot, tasks } = unpack(maskRecordedErrors(pack(stored)));
    expect([snapshot.context.length, snapshot.context[0]]).toEqual([length, { cookie: SECRET }]);
    expect([tasks[0].args.event.type, tasks[0].params.type]).toEqual(['report', params.type]);
    expect(snapshot.error).toEqual({});
  },
);

test('maskText masks the user info of any URL, and nothing around it', () => {
  const word = (characters: string) => fc.string({ unit: fc.constantFrom(...characters) });
  const userInfo = fc.oneof(
    word('aZ0._%-').map((token) => `t${token}`),
    fc
      .tuple(word("aZ0é.%@!&'\\"), word("aZ0é%@:/?#!&'()<[\\"))
      .map(([user, password]) => `${user && `u${user}`}:p${password}`)
      .filter((text) => !text.includes('://')),
  );
  const url = fc.tuple(
    fc.constantFrom('https://', 'See <redis://', '{"url":"mongodb+srv://'),
    userInfo,
    fc.constantFrom('@a.example', '@[::1]:80/b?c=d#e', '@a:1,b:2/c"}', '@a for ann@b.example'),
  );
  fc.assert(
    fc.property(fc.array(url), (urls) => {
      const error = urls.map((parts) => parts.join('')).join(' ');
      const expected = urls.map(([before, , after]) => `${before}(hidden)${after}`).join(' ');
      expect([maskCredentials(error), maskCredentials(expected)]).toEqual([expected, expected]);
      expect(
        unpack(maskRecordedErrors(pack({ snapshot: { status: 'error', error } }))).snapshot.error,
      ).toBe(expected.replaceAll('?c=d#e', '?(hidden)'));
    }),
  );
});

test.each([
  'https://docs.example:8443?from=ann@mail.example',
  'https://docs.example/@shop/errors',
  'http://[::1]:80/@shop',
  'https://a.example/?next=https://b.example&to=ann@mail.example',
  'file:///app/node_modules/@shop/pay.js:1:2',
  '{"shop":"https://shop.example:8443","email":"ann@mail.example"}',
  "{shop:'https://shop.example',email:'ann@mail.example'}",
  "{shop:'https://shop.example:8443',email:'ann@mail.example'}",
])('maskCredentials keeps %s, which has no user info', (text) => {
  expect(maskCredentials(text)).toBe(text);
});

// Quadratic work on these inputs would take far longer than the test's timeout.
test.each(['a', 'a:', ':1', '://', 'a://b:', 'a://b:c/', '@', 'a://b:c@d ', '?', '://?.', '?.'])(
  'an error is masked after two megabytes of %j',
  (unit) => {
    const error = `https://${unit.repeat(2_000_000 / unit.length)} https://ann:${SECRET}@pay.example`;
    const { snapshot } = JSON.parse(
      maskRecordedErrors(JSON.stringify({ snapshot: { status: 'error', error } })),
    );
    expect(snapshot.error.slice(-28)).toBe('https://(hidden)@pay.example');
  },
);

test("an action's parameter keeps a string of an error only if the action's context has it", () => {
  const urls = { known: 'ssh://git@code.example', other: `https://${SECRET}@code.example` };
  const masked = { known: 'ssh://(hidden)@code.example', other: 'https://(hidden)@code.example' };
  const event = { type: 'xstate.error.actor.clone', error: urls };
  const task = {
    exec: 'mail',
    args: { context: { urls: [urls.known] }, event },
    params: { ...urls },
  };
  const [{ args, params }] = unpack(maskRecordedErrors(pack({ tasks: [task] }))).tasks;
  expect([args.event.error, params]).toEqual([{}, { ...masked, known: urls.known }]);
});

test.each(['url', 'baseURL'])('auth is masked next to a %s, but not in a response', (name) => {
  const data = { auth: { username: 'is taken', password: 'is too short' } };
  const error = { config: { [name]: '/', auth: { username: SECRET } }, data };
  expect(recordPart(error)).toEqual({ config: { [name]: '/', auth: '(hidden)' }, data });
});
