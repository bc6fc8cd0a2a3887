import { expect, it } from '@jest/globals';
import { generateScenarioTest } from '../../../../src/harness/player/generate-test.ts';
import { play } from '../../../../src/testing.ts';

it('the regression test for a built node refers to the file instead of importing it', () => {
  const subject = { file: 'n.js', isBuilt: true, hasView: true, workload: 'echo' };
  const text = generateScenarioTest(subject, ['start 1'], 'node:test');
  expect(text).toContain("const node = new URL('./n.js', import.meta.url);");
  expect(text).not.toMatch(/import node|view/);
});

it('play replays a scenario on a built node', async () => {
  const node = new URL('../../../../bin/simple-gossip', import.meta.url);
  const run = { node, workload: 'broadcast' };
  const choices = 'start 2\nask n0 broadcast 7';
  expect(await play({ ...run, choices })).toEqual([]);
  expect(await play({ ...run, choices: `${choices}\nkill n0` })).toEqual(['A value was lost: 7']);
});
