import { join } from 'node:path';
import { expect, test } from '@jest/globals';
import { createMachine } from 'xstate';
import { createRandomMachine } from '../node/interpreter/find-difference.ts';
import { buildMachines } from '../actors/differential/build-machine.ts';
import { generateCase } from '../actors/differential/generate-case.ts';
import { CURRENT_RELEASE, PREVIOUS_RELEASE, withReleases } from '../support/releases.ts';
import { runs } from '../support/runs.ts';

/** Returns a function that computes everything that a build stores about a machine's definition. */
async function loadDescriber(actorsDirectory: string) {
  const load = (file: string) => import(join(actorsDirectory, file));
  const { getMachineOutline } = await load('migration/outline/machine-outline.ts');
  const { getDefinitionDigest } = await load('migration/outline/definition-digest.ts');
  const { getBehaviorDigest } = await load('history/behavior-digest.ts');
  return (machine: unknown) =>
    [getMachineOutline, getDefinitionDigest, getBehaviorDigest].map((describe) =>
      JSON.stringify(describe(machine)),
    );
}

const ambiguousNames = createMachine({
  initial: 'a',
  states: {
    a: { initial: 'b', states: { b: {} }, after: { 1: 'a\\.b' } },
    'a.b': { always: 'a.b' },
  },
});

withReleases()('compared with the previous release', () => {
  test('random machines have the same outlines and digests', async () => {
    const earlier = await loadDescriber(join(PREVIOUS_RELEASE, 'src/service/actors'));
    const current = await loadDescriber(join(CURRENT_RELEASE, 'src/actors'));
    expect(current(ambiguousNames)).toEqual(earlier(ambiguousNames));
    for (let seed = 1; seed <= runs(150, 1000); seed++) {
      for (const machine of [
        buildMachines(generateCase(seed)).durable,
        createRandomMachine(seed, 12)([]),
      ])
        expect([seed, current(machine)]).toEqual([seed, earlier(machine)]);
    }
  });
});
