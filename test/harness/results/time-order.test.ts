import { mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { afterAll, describe, expect, it } from '@jest/globals';
import type { Rules } from '../../../src/harness/checkers/finding.ts';
import { checkHistory } from '../../../src/harness/results/check-history.ts';
import { formatEventAsEdn } from '../../../src/harness/results/edn/history-edn.ts';
import { findWorkload } from '../../../src/harness/workloads/find-workload.ts';
import { resolveWorkloadSettings } from '../../../src/harness/workloads/generators/settings.ts';

const directory = mkdtempSync(join(tmpdir(), 'time-order-'));
afterAll(() => rmSync(directory, { recursive: true }));

const operation = (process: number, time: number | undefined, f: string, value: number) => [
  { time, type: 'invoke', process, f, value: [0, f === 'read' ? null : value] },
  { time: time && time + 10, type: 'ok', process, f, value: [0, value] },
];

const formats = {
  JSON: (event: object) => JSON.stringify(event),
  'JSON with indices': (event: object, index: number) => JSON.stringify({ ...event, index }),
  EDN: (event: object, index: number) =>
    formatEventAsEdn({ time: -1, ...JSON.parse(JSON.stringify(event)), index }, 'lin-kv'),
};

describe.each(Object.entries(formats))('checkHistory, given %s,', (name, format) => {
  function check(events: object[], rules: Rules = 'default') {
    const file = join(directory, 'history');
    writeFileSync(file, events.map(format).join('\n'));
    const workload = findWorkload('lin-kv');
    const settings = resolveWorkloadSettings(workload);
    return checkHistory(file, workload, settings, undefined, undefined, rules)['valid?'];
  }
  /** The logs of a writer and a reader, one after the other. */
  const concatenate = (readAt: number | undefined, value: number) => [
    ...operation(0, 100, 'write', 1),
    ...operation(0, 300, 'write', 2),
    ...operation(1, readAt, 'read', value),
  ];

  it('rejects a history that is valid only in the order of its lines', () => {
    expect(() => check(concatenate(200, 2))).toThrow(
      /not in time order: event 4 .* is valid in the order of its lines, but invalid/,
    );
  });

  it('rejects a history that is valid only in the order of its times', () => {
    expect(() => check(concatenate(200, 1))).toThrow(
      'is invalid in the order of its lines, but valid',
    );
  });

  it('accepts disordered or missing times that do not change the verdict', () => {
    const histories = [
      concatenate(305, 2),
      concatenate(305, 3),
      concatenate(undefined, 2),
      concatenate(undefined, 1),
    ];
    expect(histories.map((events) => check(events))).toEqual([true, false, true, false]);
  });

  if (name === 'EDN') {
    it("goes by the lines under Maelstrom's rules", () => {
      expect(check(concatenate(200, 2), 'maelstrom')).toBe(true);
    });
  }
});
