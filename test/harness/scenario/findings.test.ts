import { expect, it } from '@jest/globals';
import { Suspicion } from '../../../src/harness/checkers/finding.ts';
import { summarizeFinding } from '../../../src/harness/scenario/findings.ts';
import { play } from '../../../src/testing.ts';
import flood from '../../support/nodes/flood.ts';

it.each([
  [
    'Jobs never ran.',
    [{ value: 7 }, { value: 'a' }],
    undefined,
    'Jobs never ran: 7 and "a" (late)',
  ],
  ['Jobs never ran.', [{ process: 1 }], undefined, 'Jobs never ran (late)'],
  ['Jobs never ran.', [{ value: 7 }], 'Job 7 was late.', 'Job 7 was late'],
  ['', [{}], undefined, 'The checker found a violation (late)'],
])('a custom finding with %j and %j is a sentence', (problem, evidence, sentence, expected) => {
  const finding = new Suspicion('late', problem);
  for (const item of evidence) finding.add(item, sentence);
  expect(summarizeFinding(finding)).toBe(expected);
});

it('play() describes a value that only the last read returns in a sentence', () => {
  const node = flood.provide({ actions: { tellNeighbours: () => {} } });
  expect(play({ node, workload: 'broadcast', choices: 'start 2\nask n1 broadcast 0' })).toEqual([
    'A value is missing on some nodes: 0 (hidden)',
  ]);
});
