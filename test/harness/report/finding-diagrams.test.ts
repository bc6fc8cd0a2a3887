import { expect, it } from '@jest/globals';
import { buildFindingDiagrams } from '../../../src/harness/report/finding-diagrams.ts';
import { checkWorkloadHistory, readRecorded } from '../../support/histories/recorded.ts';

it.each([
  ['kafka', 'poll-skips-one'],
  ['txn-list-append', 'no-isolation'],
])(
  'buildFindingDiagrams gives each diagram of a finding a unique name: %s, %s',
  (workload, name) => {
    const { findings } = checkWorkloadHistory(workload, readRecorded(workload, name));
    const names = buildFindingDiagrams(findings, 'maelstrom', undefined, () => undefined).map(
      (diagram) => `${diagram.finding} ${diagram.name}`,
    );
    expect(names.length).toBeGreaterThan(1);
    expect(new Set(names).size).toBe(names.length);
  },
);
