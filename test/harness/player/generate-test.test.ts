import { describe, expect, it } from '@jest/globals';
import * as gossip from '../../support/nodes/flood.ts';
import { generateScenarioTest } from '../../../src/harness/player/generate-test.ts';
import { runGeneratedTest } from '../../support/pages/run-generated-test.ts';

describe('generateScenarioTest', () => {
  const choices = ['start 3 line', 'ask n0 broadcast "a b"', 'pass 100', 'kill n1'];
  const text = generateScenarioTest(
    { file: 'simple-gossip.ts', workload: 'broadcast' },
    choices,
    'vitest',
  );

  it('generates a test that passes for a correct node', async () => {
    expect(text).toContain("from 'vitest'");
    await runGeneratedTest(text, gossip.default);
  });

  it('imports a custom workload that is given as a path', () => {
    const customTest = generateScenarioTest(
      { file: 'n.ts', workload: '../locks.ts' },
      ['start 2'],
      '@jest/globals',
    );
    expect(customTest).toContain("import workload from '../locks.ts';");
    expect(customTest).toContain('play({ node, workload, choices, skipMissing: true })');
  });

  it('generates a test that fails for a node that never gossips', async () => {
    const silentNode = gossip.default.provide({ actions: { tellNeighbours: () => {} } });
    await expect(runGeneratedTest(text, silentNode)).rejects.toThrow('lost');
  });
});
