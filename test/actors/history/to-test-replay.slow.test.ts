import { spawnSync } from 'node:child_process';
import { mkdirSync, mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { fileURLToPath } from 'node:url';
import { afterAll, expect, test } from '@jest/globals';
import { serve } from 'maelstate/service';
import { frozen, type Scenario, scenarios } from './replayed-machines.ts';

const repository = fileURLToPath(new URL('../../../', import.meta.url));
mkdirSync(join(repository, 'store'), { recursive: true });
// Inside the package, so that `maelstate` resolves.
const directory = mkdtempSync(join(repository, 'store/replay-'));
afterAll(() => rmSync(directory, { recursive: true }));

async function generateTest({ machine, run, history = 100 }: Scenario): Promise<string> {
  const orders = await serve(machine, { log: () => {}, history });
  try {
    await orders.start('1');
    await orders.send('1', { type: 'pay', sentAt: Date.now() });
    await (run ? run(orders) : orders.waitFor('1', 'paid'));
    const url = 'http://a.example/order/1/history?as=test';
    return await (await orders.fetch(new Request(url), () => true)).text();
  } finally {
    await orders.close();
  }
}

/** Runs generated tests in one process. Each comes with the expression for its machine. */
function runTests(tests: [source: string, machine: string][]): string {
  const module = JSON.stringify(fileURLToPath(new URL('./replayed-machines.ts', import.meta.url)));
  const imports = tests.map(([source, machine], index) => {
    const line = `import * as all from ${module}; const machine = all.${machine};`;
    writeFileSync(join(directory, `${index}.ts`), source.replace(/^import machine .*/m, line));
    return `import './${index}.ts';`;
  });
  const report = `import { calls } from ${module}; process.on('exit', () => console.log('calls: ' + calls + ';'));`;
  writeFileSync(join(directory, 'all.ts'), [...imports, report].join('\n'));
  const args = ['--import', 'maelstate/typescript', '--test-reporter=tap', 'all.ts'];
  return spawnSync(process.execPath, args, { cwd: directory, encoding: 'utf8' }).stdout;
}

const getMachine = (title: string) => `scenarios[${JSON.stringify(title)}].machine`;

// The oracle is the recorded actor: each generated test expects the state that it ended with.
test('generated tests pass, and run actions and callbacks but no real promise', async () => {
  const tests: [string, string][] = [];
  for (const [title, scenario] of Object.entries(scenarios)) {
    const source = await generateTest(scenario);
    tests.push([source.replace('"order 1"', JSON.stringify(title)), getMachine(title)]);
  }
  const output = runTests(tests);
  expect(output).toContain(`# pass ${tests.length}\n`);
  expect(output).toContain('calls: action,callback;');
});

test('a generated test fails without calling a promise that is frozen or was added later', async () => {
  const output = runTests([
    [await generateTest({ machine: frozen }), 'frozen'],
    [
      await generateTest(scenarios['a calendar timer'] as Scenario),
      getMachine('an inline promise'),
    ],
  ]);
  expect(output).toContain('Cannot replace the promise machine.config.states.paying.invoke.src');
  expect(output).toContain('# fail 2\n');
  expect(output).toContain('calls: ;');
});
