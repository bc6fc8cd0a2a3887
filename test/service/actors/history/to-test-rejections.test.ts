import { spawnSync } from 'node:child_process';
import { mkdirSync, mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { fileURLToPath } from 'node:url';
import { afterAll, expect, test } from '@jest/globals';
import { serve } from 'maelstate/service';
import fc from '../../../support/fast-check.ts';
import { rejectWith } from './rejections.ts';

const repository = fileURLToPath(new URL('../../../../', import.meta.url));
mkdirSync(join(repository, 'store'), { recursive: true });
// Inside the package, so that `maelstate` resolves.
const directory = mkdtempSync(join(repository, 'store/rejections-'));
afterAll(() => rmSync(directory, { recursive: true }));

async function generateTest(reason: unknown): Promise<string> {
  const calls = await serve(rejectWith(reason), { log: () => {} });
  try {
    await calls.start('7');
    await calls.waitFor('7', 'failed');
    const response = await calls.fetch(new Request('http://a.example/call/7/history?as=test'));
    expect(response.status).toBe(200);
    return await response.text();
  } finally {
    await calls.close();
  }
}

const examples = [
  undefined,
  null,
  0,
  'declined',
  ['declined'],
  { message: 'declined', code: 402 },
  Object.assign(Object.create(null), { code: 7 }),
  { toString: 1 },
  [{ toString: 1 }],
  { cause: new Error('internal') },
];
const reasons = fc.oneof(
  fc.jsonValue({ maxDepth: 2 }),
  fc.record({ message: fc.string(), code: fc.oneof(fc.string(), fc.nat()) }),
  fc.string().map((message) => new Error(message)),
);

// The oracle is the recorded actor: each generated test expects the context that it ended with.
test('a generated test passes for any plain rejection value or error', async () => {
  const machine = fileURLToPath(new URL('./rejections.ts', import.meta.url));
  const values = [...examples, ...fc.sample(reasons, 30)];
  const imports: string[] = [];
  for (const [index, reason] of values.entries()) {
    const text = await generateTest(reason);
    writeFileSync(join(directory, `${index}.ts`), text.replace('./call.ts', machine));
    imports.push(`import './${index}.ts';`);
  }
  writeFileSync(join(directory, 'all.test.ts'), imports.join('\n'));
  const args = ['--import', 'maelstate/typescript', '--test', 'all.test.ts'];
  const { stdout } = spawnSync(process.execPath, args, { cwd: directory, encoding: 'utf8' });
  expect(stdout).toContain(`pass ${values.length}\n`);
}, 120_000);

test('a generated test omits the stack of an error within a rejection value', async () => {
  const text = await generateTest({ cause: new Error('internal') });
  expect(text).toContain('internal');
  expect(text).not.toContain('to-test-rejections');
});
