import { spawnSync } from 'node:child_process';
import { mkdirSync, mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { fileURLToPath } from 'node:url';
import { afterAll, expect, test } from '@jest/globals';
import { serve } from 'maelstate/service';
import { assign, createMachine, fromPromise } from 'xstate';
import fc from '../../support/fast-check.ts';
import { type Reader, rejectWith } from './rejections.ts';

const repository = fileURLToPath(new URL('../../../', import.meta.url));
mkdirSync(join(repository, 'store'), { recursive: true });
// Inside the package, so that `maelstate` resolves.
const directory = mkdtempSync(join(repository, 'store/rejections-'));
afterAll(() => rmSync(directory, { recursive: true }));

async function generateTest(reason: unknown, reader: Reader): Promise<string> {
  const calls = await serve({ default: rejectWith(reason), redact: ['card'] }, { log: () => {} });
  try {
    await calls.start('7', reader);
    await calls.waitFor('7', 'failed');
    const response = await calls.fetch(
      new Request('http://a.example/call/7/history?as=test'),
      () => true,
    );
    expect(response.status).toBe(200);
    return await response.text();
  } finally {
    await calls.close();
  }
}

const anyJsonOrError = fc.oneof(
  fc
    .json({ maxDepth: 2 })
    .map((text) => JSON.parse(text))
    .filter((value) => !Array.isArray(value)),
  fc.record({ message: fc.string(), code: fc.nat() }, { noNullPrototype: true }),
  fc.string().map((message) => new Error(message)),
);

// The history has only the name, message, code, and stack of an object.
const reasons: Record<Reader, unknown[]> = {
  value: [null, 0, '', ...fc.sample(anyJsonOrError, 30)],
  text: [undefined, new TypeError('a'), { cause: new Error('a') }],
  status: [
    new Response('', { status: 500 }),
    { status: 500, retry() {} },
    Object.create(null),
    [{ toString: 1, at: new Date(0) }],
  ],
  whole: [new RangeError(), Object.assign(new AggregateError([]), { code: 'ECONNREFUSED' })],
};

// The oracle is the recorded actor: each generated test expects the context that it ended with.
test.each(Object.keys(reasons) as Reader[])(
  'a generated test passes for a machine that reads the %s of a rejection',
  async (reader) => {
    const machine = fileURLToPath(new URL('./rejections.ts', import.meta.url));
    const imports: string[] = [];
    for (const [index, reason] of reasons[reader].entries()) {
      const text = await generateTest(reason, reader);
      writeFileSync(join(directory, `${index}.ts`), text.replace('./call.ts', machine));
      imports.push(`import './${index}.ts';`);
    }
    writeFileSync(join(directory, 'all.test.ts'), imports.join('\n'));
    const args = ['--import', 'maelstate/typescript', '--test', 'all.test.ts'];
    const { stdout } = spawnSync(process.execPath, args, { cwd: directory, encoding: 'utf8' });
    expect(stdout).toContain(`pass ${imports.length}\n`);
  },
  120_000,
);

test.each([
  ['a redacted property', { card: 'SECRET' }, 'SECRET'],
  ['form data', { body: new URLSearchParams({ card: 'SECRET' }) }, 'SECRET'],
  ['a URL', new URL('https://ann:SECRET@pay.example/?key=SECRET'), 'SECRET'],
  ['a query', new URLSearchParams({ key: 'SECRET' }), 'SECRET'],
  ['binary data', { body: new Uint8Array([201, 202, 203]).buffer }, '201,202'],
  ['a stack', { cause: new Error('internal') }, 'to-test-rejections'],
])('a generated test does not reveal %s in a rejection value', async (_, reason, hidden) => {
  expect(await generateTest(reason, 'status')).not.toContain(hidden);
});

test('a generated test expects a URL from the input unmasked, and its copy from an error masked', async () => {
  const url = 'https://shop:pw@pay.example/charge';
  const src = fromPromise(() => Promise.reject({ message: url }));
  const machine = createMachine({
    id: 'order',
    context: ({ input }) => input as object,
    initial: 'paying',
    states: {
      paying: {
        invoke: {
          src,
          onError: {
            target: 'failed',
            actions: assign(({ event }) => ({ failedUrl: Object(event.error).message })),
          },
        },
      },
      failed: {},
    },
  });
  const orders = await serve(machine, { log: () => {} });
  try {
    await orders.start('7', { url });
    await orders.waitFor('7', 'failed');
    const response = await orders.fetch(
      new Request('http://a.example/order/7/history?as=test'),
      () => true,
    );
    expect(await response.text()).toMatch(
      /url\W+https:..shop:pw@\S+\s*"?failedUrl\W+https:..\(hidden\)@/,
    );
  } finally {
    await orders.close();
  }
});
