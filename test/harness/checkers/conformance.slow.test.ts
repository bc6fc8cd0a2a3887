import { mkdtempSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { gunzipSync } from 'node:zlib';
import { afterAll, describe, expect, it } from '@jest/globals';
import { checkHistory } from '../../../src/harness/results/check-history.ts';
import {
  type Settings,
  resolveWorkloadSettings,
} from '../../../src/harness/workloads/generators/settings.ts';
import { findWorkload } from '../../../src/harness/workloads/find-workload.ts';
import { parseExact, stringifyExact } from '../../../src/node/wire/json/exact-json.ts';
import { eventToEdn } from '../../support/histories/to-edn.ts';
import { isThorough, some } from '../../support/runs.ts';
import { type RecordedTest, recordedTests } from '../../support/histories/recorded.ts';

/** Returns the result of the `check` command for a recorded history, as `--json` prints it. */
function check({ workload, file, recorded }: RecordedTest, settings: Settings = {}) {
  const definition = findWorkload(workload);
  const goal = recorded.test?.availability ?? undefined;
  const results = checkHistory(
    file,
    definition,
    resolveWorkloadSettings(definition, settings),
    goal,
  );
  return JSON.parse(stringifyExact(results)) as Record<string, any>;
}

/** Expected warnings by test: anomalies that Maelstrom accepts or cannot decide. */
const warnings: Record<string, string[]> = {
  'broadcast: one-node-forgets-now-and-then': ['hidden'],
  'broadcast: reads-refused-by-one-node': ['mute'],
  'g-counter: final-string-at-all': ['mute'],
  'pn-counter: no-final-reads': ['mute'],
  'pn-counter: wild-until-the-end': ['impossible sum'],
  'broadcast: reads-repeat-values': ['repeated'],
  'broadcast: reads-return-strings': ['invented'],
  'broadcast: reads-return-values-never-sent': ['invented'],
  'g-set: never-added': ['invented'],
  'kafka: messages-never-sent': [
    'duplicate',
    'inconsistent-offsets',
    'int-poll-skip',
    'nonmonotonic-poll',
    'invented-message',
  ],
  'lin-kv: cas-refused-though-matching': ['not linearizable'],
  'txn-list-append: element-never-appended-now-and-then': ['thin-air-read'],
  'txn-list-append: elements-never-appended': ['incompatible-order', 'thin-air-read'],
  'txn-rw-register: snapshot-isolation': ['G2-item-realtime'],
  'txn-rw-register: values-never-written': [
    'thin-air-read',
    'G-single-realtime',
    'G-nonadjacent-realtime',
    'G2-item-realtime',
  ],
};

/** An assertion in Maelstrom failed for this test, so the recording contains only the verdict. */
const UNCHECKED_TEST = 'txn-list-append: elements-never-appended';

/** Size limit for a test's diagrams, so that the report opens quickly even after a long test. */
const MAX_DIAGRAM_BYTES = 200_000;

const titledTests = recordedTests.map((test) => [`${test.workload}: ${test.name}`, test] as const);

describe('check returns the same result as Maelstrom for a recorded test', () => {
  it('finds all 98 recorded tests', () => expect(titledTests).toHaveLength(98));

  it.each(titledTests)('%s', (title, test) => {
    const { recorded } = test;
    const ours = check(test);
    expect(ours['valid?']).toBe(recorded['valid?']);
    const expected =
      title === UNCHECKED_TEST ? { workload: { 'valid?': 'unknown' } } : getExpectedResults(test);
    const actual = { ...ours, workload: pick(toRecordedFormat(ours.workload), expected.workload) };
    expect(pick(actual, expected)).toEqual(expected);
    // For registers, Maelstrom's version order hides some cycles. They occur alongside cycles that
    // it reports, so they are compared only for the tests listed in `warnings`.
    const isCounted = title in warnings || test.workload !== 'txn-rw-register';
    const strictOnlyFindings = ours.findings.filter(
      (finding: any) => isCounted && finding.maelstrom === true,
    );
    expect(strictOnlyFindings.map(({ type }: any) => type)).toEqual(warnings[title] ?? []);
    const diagrams = ours.findings.flatMap(({ evidence }: any) =>
      evidence.flatMap(({ picture }: any) => picture ?? []),
    );
    expect(JSON.stringify(diagrams).length).toBeLessThan(MAX_DIAGRAM_BYTES);
  });
});

describe('check returns the same result for the EDN and JSON forms of a history', () => {
  const directory = mkdtempSync(join(tmpdir(), 'edn-'));
  afterAll(() => rmSync(directory, { recursive: true }));
  // One valid and one invalid test for each workload.
  const kinds = new Map(
    titledTests.map(
      (entry) => [`${entry[1].workload} ${entry[1].recorded['valid?']}`, entry] as const,
    ),
  );

  it.each(isThorough ? titledTests : [...kinds.values()])('%s', (title, test) => {
    const file = join(directory, `${title.replaceAll(/\W+/g, '-')}.edn`);
    const events = readFileSync(test.file, 'utf8').trimEnd().split('\n').map(parseExact);
    writeFileSync(file, events.map((event) => eventToEdn(event as object)).join('\n'));
    expect(check({ ...test, file })).toEqual(check(test));
  });
});

describe("check returns Maelstrom's verdict for each consistency model", () => {
  const testsWithModels = titledTests.filter(([, { recorded }]) => recorded['by-model']);

  it.each(some(testsWithModels, 3))('%s', (_title, test) => {
    for (const [model, recorded] of Object.entries<any>(test.recorded['by-model'])) {
      // This model now prohibits more anomalies than when it was recorded, so only INVALID must stay.
      if (model === 'read-atomic' && recorded['valid?'] !== false) continue;
      const { workload } = check(test, { consistencyModels: [model] });
      expect([model, workload['valid?']]).toEqual([model, recorded['valid?']]);
    }
  });
});

describe('check on small histories recorded with Maelstrom 0.2.5', () => {
  const directory = mkdtempSync(join(tmpdir(), 'small-'));
  afterAll(() => rmSync(directory, { recursive: true }));
  const read = (name: string) =>
    readFileSync(join(import.meta.dirname, '../conformance', name), 'utf8');
  const histories = read('small.ndjson')
    .trimEnd()
    .split('\n')
    .map((line) => JSON.parse(line));

  it("returns Maelstrom's verdict except for intentional differences", () => {
    const file = join(directory, 'history.ndjson');
    const differing = histories.flatMap(
      ({ workload, availability, consistencyModel, ...entry }) => {
        // A history can also be saved as a single JSON array.
        writeFileSync(file, entry.history.length > 0 ? JSON.stringify(entry.history) : '\n');
        const settings = consistencyModel && { consistencyModels: [consistencyModel] };
        const results = check(
          { ...entry, workload, file, recorded: { test: { availability } } },
          settings,
        );
        return results['valid?'] === entry.valid ? [] : { ...entry, ours: results['valid?'] };
      },
    );
    expect(histories).toHaveLength(245);
    // Maelstrom accepts a history without events, but a failed export looks the same.
    const unintended = differing.filter(({ moot, history }) => !moot && history.length > 0);
    expect(unintended.map(({ name }) => name)).toEqual([]);
    expect(Object.fromEntries(differing.map(({ name, ours }) => [name, ours]))).toEqual(
      JSON.parse(read('small-differences.json')),
    );
  });
});

describe('check on generated histories', () => {
  const directory = mkdtempSync(join(tmpdir(), 'corpus-'));
  afterAll(() => rmSync(directory, { recursive: true }));

  it('returns the verdicts of Maelstrom 0.2.4', () => {
    const corpus = readFileSync(join(import.meta.dirname, '../conformance/corpus.ndjson.gz'));
    const entries = gunzipSync(corpus).toString().trimEnd().split('\n');
    const file = join(directory, 'history.ndjson');
    const differing = entries.flatMap((entry) => {
      const { id, workload, models, events, valid, stats } = JSON.parse(entry);
      let time = 0;
      const lines = events.map(([type, process, f, value, others]: any[], index: number) => {
        time = others?.time ?? time + 1e6;
        return JSON.stringify({ index, time, type, process, f, value, ...others });
      });
      writeFileSync(file, lines.join('\n'));
      const settings = models ? { consistencyModels: models } : {};
      const ours = check({ name: id, workload, file, recorded: {} }, settings);
      return ours.workload['valid?'] === valid && ours.stats['valid?'] === stats ? [] : id;
    });
    expect(entries).toHaveLength(1017);
    expect(differing).toEqual([]);
  });
});

/** Recorded numbers have six decimal places. */
const closeTo = (value: number) => expect.closeTo(value, 6);

/** These fields depend on which cycle the search finds first. */
const cycleFields = ['anomaly-types', 'anomaly-counts', 'not', 'also-not'];

/** The recorded fields that we don't report, or that can't be compared. All others must be equal. */
const skippedFields: Record<string, string[]> = {
  broadcast: ['duplicated', 'duplicated-count'],
  echo: ['errors'],
  'g-counter': ['errors'],
  'g-set': ['duplicated', 'duplicated-count'],
  kafka: ['counts', 'error', 'error-types', 'info-txn-causes', 'unseen', 'worst-realtime-lag'],
  'pn-counter': ['errors'],
  'txn-list-append': cycleFields,
  'txn-rw-register': cycleFields,
  'unique-ids': ['error', 'range'],
};

function getExpectedResults(test: RecordedTest) {
  const { stats, availability, workload } = test.recorded;
  const fields = Object.entries(workload).filter(
    ([name]) => !skippedFields[test.workload]?.includes(name),
  );
  return {
    stats,
    availability: {
      'valid?': availability['valid?'],
      'ok-fraction': closeTo(availability['ok-fraction']),
    },
    workload: Object.fromEntries(fields),
  };
}

/** Returns the fields of `ours` that `expected` has. */
const pick = (ours: Record<string, unknown>, expected: object) =>
  mapEntries(expected, (name) => [name, ours[name]]);

function toRecordedFormat(workload: Record<string, any>): Record<string, any> {
  const stats = { ...workload };
  const { results, duplicated } = stats;
  if (results) stats.results = mapEntries(results, (key, result) => [key, result['valid?']]);
  // Maelstrom prints an array ID with a space after each comma.
  if (duplicated) {
    stats.duplicated = mapEntries(duplicated, (id, times) => [id.replaceAll(',', ', '), times]);
  }
  return stats;
}

function mapEntries(object: object, change: (key: string, value: any) => [string, unknown]) {
  return Object.fromEntries(Object.entries(object).map(([key, value]) => change(key, value)));
}
