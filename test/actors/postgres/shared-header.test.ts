import { expect, test } from '@jest/globals';
import { registerMachineVersion } from '../../../src/actors/postgres/tables/shared-header.ts';

const renamed = '{"open":"active"}';
const [oldest, previous] = ['"a"', '"b"'].map((chart) => ({ chart, renamed: '' }));
const marker = { chart: '"c"', renamed: `${renamed} ` };
const latest = { chart: '"c"', renamed };

test.each([
  ['renames', [oldest, previous, latest], ['2', '3']],
  ['renames and a marker', [oldest, previous, marker, latest], ['2', '3', '4']],
  ['no renames', [oldest, previous], ['2']],
])(
  'a version with %s keeps what a rollback needs after all actors migrate',
  (_, versions, kept) => {
    const all = Object.fromEntries(
      versions.map((version, after) => [after + 1, { ...version!, after }]),
    );
    const current = versions.length;
    const storage = { machineVersion: versions.at(-1) } as never;
    expect(Object.keys(registerMachineVersion(storage, { current, all }, [current]).all)).toEqual(
      kept,
    );
  },
);
