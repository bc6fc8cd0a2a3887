import { spawnSync } from 'node:child_process';
import { copyFileSync, rmSync } from 'node:fs';
import { join } from 'node:path';
import { afterAll, describe, expect, it } from '@jest/globals';
import { copyNodesWithEngines, mutate } from '../support/mutation.ts';
import { some } from '../support/runs.ts';
import { findGuaranteeViolation } from './guarantees.ts';
import { models } from './models.ts';
import { faults } from './mutations.ts';

const root = join(import.meta.dirname, '../..');
const mutants = join(import.meta.dirname, '.mutants', String(process.pid));

afterAll(() => rmSync(mutants, { recursive: true, force: true }));

/** Copies the nodes, injects the fault into the copy, and returns the copy's directory. */
function createMutant(fault: (typeof faults)[number], test: string): string {
  const copy = join(mutants, `${test} ${fault.feature}`.replaceAll(/\W+/g, '-'));
  copyNodesWithEngines(copy);
  mutate(copy, fault);
  return copy;
}

async function loadMutant(fault: (typeof faults)[number], test: string): Promise<any> {
  const copy = createMutant(fault, test);
  return (await import(join(copy, 'machines', fault.breaks, `${fault.breaks}.ts`))).default;
}

describe('the guarantee tests', () => {
  it.each(faults)('detect the injected bug "$feature" in $breaks', async (fault) => {
    const { breaks, nodeCount, expectedMessage } = fault;
    const node = await loadMutant(fault, 'cluster');
    const violation = await findGuaranteeViolation(breaks, node, nodeCount);
    expect(violation).toMatch(expectedMessage);
    // A mutation that uses a stale name crashes the node instead of injecting the bug.
    expect(violation).not.toMatch(/ReferenceError|is not a function/);
  });
});

describe('the node models', () => {
  const modeled = faults.filter(({ isInModel, breaks }) => isInModel && breaks in models);

  it.each(modeled)('detect the injected bug "$feature" in $breaks', async (fault) => {
    const node = await loadMutant(fault, 'model');
    await expect(models[fault.breaks as keyof typeof models](node)).rejects.toThrow(/expect|limit/);
  });
});

describe('the model test next to a node', () => {
  const modeled = faults.filter(({ isInModel, breaks }) => isInModel && !(breaks in models));

  it.each(some(modeled, 1))('detects the injected bug "$feature" in $breaks', (fault) => {
    const directory = join('machines', fault.breaks);
    // The copy has no `.test.ts` suffix, so only the Jest process below collects it.
    const testFile = join(createMutant(fault, 'model'), directory, 'model.ts');
    copyFileSync(join(root, directory, 'model.test.ts'), testFile);

    const jestArgs = ['--json', '--testMatch', testFile, '--testNamePattern', 'matches the model'];
    const { stdout } = spawnSync('npm', ['run', '--silent', 'jest', '--', ...jestArgs], {
      cwd: root,
      encoding: 'utf8',
      maxBuffer: 2 ** 28,
    });

    // Match the reason, so that a copy that fails to load doesn't count as a detected bug.
    const [result] = JSON.parse(stdout).testResults;
    expect(result.status).toBe('failed');
    expect(result.message).toMatch(/toEqual|toMatchObject|Traversal limit exceeded/);
  });
});
