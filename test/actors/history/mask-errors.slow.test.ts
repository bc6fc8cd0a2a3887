import { mkdtempSync, readdirSync, readFileSync, rmSync } from 'node:fs';
import { request } from 'node:http';
import { Socket } from 'node:net';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { inspect } from 'node:util';
import { afterAll, expect, test } from '@jest/globals';
import { serve } from 'maelstate/service';
import { type AnyStateMachine, assign, createMachine, fromCallback, fromPromise } from 'xstate';
import { maskRecordedErrors } from '../../../src/actors/masking/mask-errors.ts';
import { maskText } from '../../../src/actors/masking/mask-text.ts';
import { pack, unpack } from '../../../src/actors/values/serialization.ts';
import { isThorough } from '../../support/runs.ts';

const SECRET = 'made-up-key';
const redact = ['x-api-key'];
const directory = mkdtempSync(join(tmpdir(), 'masking-'));
afterAll(() => rmSync(directory, { recursive: true }));

const withFields = (fields: object) => Object.assign(new Error('declined'), fields);

/** Returns a request whose socket is never connected. */
function createRequest(headers: Record<string, string>) {
  const outgoing = request({ headers, createConnection: () => new Socket() });
  outgoing.on('error', () => {}).end();
  return outgoing.destroy();
}

class HeaderBag {
  readonly accept = '*/*';
}

/** The ways in which a thrown value can hold a header. Each value also has the text "declined". */
const shapes: Record<string, (name: string, value: string) => unknown> = {
  property: (name, value) => withFields({ [name]: value }),
  config: (name, value) => withFields({ config: { headers: { [name]: value } } }),
  list: (name, value) => withFields({ [name]: [value.repeat(9), value.repeat(9)] }),
  instance: (name, value) =>
    withFields({ headers: Object.assign(new HeaderBag(), { [name]: value }) }),
  headers: (name, value) => withFields({ headers: new Headers({ [name]: value }) }),
  map: (name, value) => withFields({ headers: new Map([[name, value]]) }),
  rawHeaders: (name, value) => withFields({ rawHeaders: ['Host', 'a', name, value] }),
  pair: (name, value) => withFields({ header: { name, value } }),
  raw: (name, value) => withFields({ raw: `GET / HTTP/1.1\r\n${name}: ${value}\r\nHost: a\r\n` }),
  request: (name, value) => withFields({ request: createRequest({ [name]: value }) }),
  message: (name, value) => new Error(`declined, sent ${name}: ${value}`),
  json: (name, value) => new Error(`declined ${JSON.stringify({ [name]: value })}`),
  nestedJson: (name, value) =>
    new Error(`declined ${JSON.stringify(JSON.stringify({ [name]: value }))}`),
  cause: (name, value) => new Error('declined', { cause: withFields({ [name]: value }) }),
  aggregate: (name, value) => new AggregateError([withFields({ [name]: value })], 'declined'),
  object: (name, value) => ({ message: 'declined', headers: { [name]: value } }),
  string: (name, value) => `declined\n${name}: ${value}`,
};
const names = ['Authorization', 'proxy-authorization', 'Cookie', 'set-cookie', 'X-Api-Key'];
const headerCases = Object.entries(shapes).flatMap(([shape, create], row) =>
  names
    .filter((_, column) => isThorough || column === row % 4 || column === 4)
    .map((name) => ({ id: `${shape}-${name}-0`, create: () => create(name, `A ${SECRET}`) })),
);

const HREF = `https://${SECRET}:${SECRET}@pay.example/declined?key=${SECRET}&${SECRET}`;
class ApiUrl extends URL {}

/** The ways in which a thrown value can hold a URL. */
const urlShapes: Record<string, () => unknown> = {
  urlProperty: () => withFields({ url: new URL(HREF) }),
  urlCause: () => new Error('declined', { cause: new URL(HREF) }),
  urlInObject: () => ({ message: 'declined', url: new URL(HREF) }),
  urlInList: () => withFields({ urls: [new URL(HREF), { request: { url: new URL(HREF) } }] }),
  urlSubclass: () => withFields({ url: new ApiUrl(HREF) }),
  query: () => withFields({ query: new URL(HREF).searchParams }),
  queryInObject: () => ({ message: 'declined', query: new URL(HREF).searchParams }),
};
const cases = [
  ...headerCases,
  ...Object.entries(urlShapes).map(([id, create]) => ({ id, create })),
];

function fail(id: string): never {
  throw cases.find((candidate) => candidate.id === id)?.create();
}

const charge = fromPromise<never, string>(async ({ input }) => fail(input));
const input = ({ context }: { context: { id: string } }) => context.id;
const invoking = (config: object, actors = {}) =>
  createMachine(
    {
      id: 'order',
      context: ({ input: id }: { input: string }) => ({ id }),
      initial: 'paying',
      states: { paying: config, declined: {} },
    } as never,
    { actors: { charge, ...actors } },
  );

/** The ways in which the service comes to record an error. */
const machines: Record<string, AnyStateMachine> = {
  'fails the actor': invoking({ invoke: { src: 'charge', input } }),
  'is handled': invoking({ invoke: { src: 'charge', input, onError: 'declined' } }),
  'is passed to an action': invoking({
    invoke: {
      src: 'charge',
      input,
      onError: {
        target: 'declined',
        actions: { type: 'report', params: ({ event }: any) => ({ error: event.error }) },
      },
    },
  }).provide({ actions: { report: (_: unknown, { error }: any) => Promise.reject(error) } }),
  'fails a child machine': invoking(
    { invoke: { src: 'child', input } },
    { child: invoking({ invoke: { src: 'charge', input } }) },
  ),
  'is thrown by a callback': invoking(
    { invoke: { src: 'listen', input } },
    { listen: fromCallback(({ input: id }) => fail(id as string)) },
  ),
  'is thrown after a delay': invoking({
    after: { 1: { actions: assign(({ context }) => fail(context['id'])) } },
  }),
};

const readFiles = (root: string) =>
  readdirSync(root, { recursive: true, withFileTypes: true })
    .filter((entry) => entry.isFile())
    .map(({ parentPath, name }) => readFileSync(join(parentPath, name), 'utf8'))
    .join('\n');

/** Returns the surroundings of each occurrence of the secret. */
const findLeaks = (text: string) => text.match(new RegExp(`.{0,80}${SECRET}`, 'gs')) ?? [];

test.each(Object.keys(machines))(
  'no credential reaches the log, the history, a backup, or the disk when an error %s',
  async (title) => {
    const dataDir = mkdtempSync(join(directory, 'data-'));
    let log = '';
    const orders = await serve(
      { default: machines[title] as AnyStateMachine, redact },
      { dataDir, log: (text) => void (log += `${text}\n`), totalTimeoutMs: 60_000 },
    );
    const read = async (path: string) =>
      (await orders.fetch(new Request(`http://a.example${path}`), () => true)).text();
    const responses = await Promise.all(
      cases.map(async ({ id }) => {
        await orders.start(id, id);
        for await (const { status, value } of orders.watch(id))
          if (status === 'error' || value === 'declined') break;
        return (await read(`/order/${id}/history`)) + (await read(`/order/${id}/history?as=test`));
      }),
    );
    const backup = await read('/backup');
    await orders.close();
    expect(responses.filter((text) => !text.includes('declined'))).toEqual([]);
    expect([log, backup, readFiles(dataDir), ...responses].flatMap(findLeaks)).toEqual([]);
  },
  120_000,
);

test('the machine sees the original error, and an error in the context is stored unchanged', async () => {
  const store = assign({ error: ({ event }) => event['error'] });
  const onError = { target: 'declined', actions: [store, () => {}] };
  const machine = invoking({ invoke: { src: 'charge', input, onError } });
  const dataDir = join(directory, 'context');
  const id = 'message-Cookie-0';
  for (let run = 0; run < 2; run++) {
    const orders = await serve({ default: machine, redact }, { dataDir, log: () => {} });
    await orders.start(id, id as never);
    const { context } = await orders.waitFor(id, 'declined' as never);
    await orders.close();
    expect(context).toEqual({ id, error: `declined, sent Cookie: A ${SECRET}` });
  }
});

test('a failed actor has only the summary of an error that its context has whole', () => {
  const error = Object.assign(new RangeError('declined'), {
    status: 402,
    packet: Buffer.from(`Set-Cookie: ${SECRET}\r\nAge: 1`),
  });
  const context = { error: Object.assign(error, { self: error }) };
  const { snapshot } = unpack(
    maskRecordedErrors(pack({ snapshot: { status: 'error', context, error } })),
  );
  expect(snapshot.error).toMatchObject({ name: 'RangeError', message: 'declined' });
  expect(Object.keys(snapshot.error)).toEqual([]);
  expect(String(snapshot.context.error.packet)).toContain(SECRET);
});

test.each([
  ['Cookie: a=1; b=2\r\nHost: a', 'Cookie: (hidden)\r\nHost: a'],
  ['{"authorization":"A \\"b","status":402}', '{"authorization":"(hidden)","status":402}'],
  [inspect({ card: 'a\n'.repeat(60), n: 1 }), "{\n  card: '(hidden)',\n  n: 1\n}"],
  [inspect({ card: { a: 'x'.repeat(80) }, n: 1 }), '{\n  card: (hidden),\n  n: 1\n}'],
  ['Authorization failed, discard: 1', 'Authorization failed, discard: 1'],
])('maskText masks only the secret value in %j', (text, expected) => {
  expect(maskText(text, ['card'])).toBe(expected);
});
