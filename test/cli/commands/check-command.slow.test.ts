import { cpSync, mkdirSync, readFileSync, symlinkSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { describe, expect, it } from '@jest/globals';
import { eventToEdn } from '../../support/histories/to-edn.ts';
import { createCommandLine } from '../../support/processes/command-line.ts';

const { folder, run } = createCommandLine();

const getHistoryPath = (name: string) =>
  join(import.meta.dirname, '../../harness/conformance', name, 'history.ndjson');

const checkLines = (lines: string[], workload = 'broadcast') => {
  writeFileSync(join(folder, 'lines.ndjson'), lines.map((line) => `${line}\n`).join(''));
  return run(`check -w ${workload} lines.ndjson`);
};

// test/harness/checkers/conformance.slow.test.ts checks every recorded history.
describe('maelstate check on histories recorded by Maelstrom', () => {
  it.each([
    ['partition-recovers', 'broadcast', 0, /^VALID[^]*\n\nEverything looks good!/],
    ['drops-every-7th-value', 'broadcast', 1, /^INVALID[^]*\n\nAnalysis invalid!/],
    ['drops-every-7th-value', 'broadcast --json', 1, /"valid\?": false/],
    [
      'reads-repeat-values',
      'broadcast',
      0,
      /^VALID[^]+repeated .*This alone does not fail the test\./,
    ],
    ['reads-repeat-values', 'broadcast --strict', 1, /^INVALID/],
    ['one-broadcast-crashes', 'broadcast --availability 0.98', 0, /^VALID/],
    ['one-broadcast-crashes', 'broadcast --availability total', 1, /succeeded 98\.8 %, asked for/],
    ['lin-kv/many-unanswered', 'lin-kv', 0, /^VALID/],
    ['lin-kv/many-unanswered', 'lin-kv --checker-time-limit 0.000001', 2, /undecided .* key 0/],
  ])('checks %s with -w %s and exits with code %i', async (name, args, expected, text) => {
    const { status, stdout } = await run(`check ${getHistoryPath(name)} -w ${args}`);
    expect(stdout).toMatch(text);
    expect(status).toBe(expected);
  });
});

describe('maelstate check on the history of an interrupted test', () => {
  const lines = readFileSync(getHistoryPath('partition-recovers'), 'utf8').trimEnd().split('\n');

  it('reports UNKNOWN and no lost values when the final reads are missing', async () => {
    const before = lines.slice(
      0,
      lines.findIndex((line) => line.includes('"final?":true')),
    );
    // Append an empty read, so that earlier values would look lost if it counted as a final read.
    const { time } = JSON.parse(before.at(-1) as string);
    const read = { time, process: 999, f: 'read' };
    const readEvents = [
      JSON.stringify({ ...read, index: 1e6, type: 'invoke', value: null }),
      JSON.stringify({ ...read, index: 1e6 + 1, type: 'ok', value: [] }),
    ];
    const { status, stdout } = await checkLines([...before, ...readEvents]);
    expect(stdout).toMatch(/^UNKNOWN[^]*stopped {2}the history ends before the final operations/);
    expect(stdout).not.toMatch(/lost {2}|Analysis invalid/);
    expect(status).toBe(2);
  });

  it('reports UNKNOWN and the number of pending operations when a final read is incomplete', async () => {
    const lastOk = lines.findLastIndex((line) => line.includes('"ok"'));
    const { status, stdout } = await checkLines(lines.toSpliced(lastOk, 1));
    expect(stdout).toMatch(/stopped {2}the history ends with 1 pending operation/);
    expect(status).toBe(2);
  });

  it('reports no verdict for an empty history', async () => {
    const { status, stdout } = await checkLines([]);
    expect(stdout).toMatch(/No verdict: the history file is empty/);
    expect(status).toBe(2);
  });
});

const createEvent = (fields: object) =>
  JSON.stringify({
    index: 0,
    time: 0,
    type: 'invoke',
    process: 0,
    f: 'read',
    value: null,
    ...fields,
  });
const createCompletion = (fields: object) => createEvent({ type: 'ok', ...fields });
const txn = (value: unknown, fields: object = {}) => createEvent({ f: 'txn', value, ...fields });
const deeplyNestedEvent = createEvent({ value: 'X' }).replace(
  '"X"',
  '['.repeat(20_000) + ']'.repeat(20_000),
);

describe('maelstate check on histories in other common formats', () => {
  const events = (list: string) => [
    `{:type :invoke, :value [[:append :x 1]]}`,
    `{:type :ok, :value [[:append :x 1]]}`,
    `{:type :invoke, :process 1, :value [[:r :x nil]]}`,
    `{:type :ok, :process 1, :value [[:r :x ${list}]]}`,
  ];
  const asJson = [
    { index: 0, type: 'invoke', process: 0, value: [['append', 1, 1]] },
    { index: 1, type: 'ok', process: 0, value: [['append', 1, 1]] },
    { index: 2, type: 'invoke', process: 0, value: [['r', 1, null]] },
    { index: 3, type: 'ok', process: 0, value: [['r', 1, [1]]] },
  ];

  it.each([
    ['events without index, time, or f', events('[1]'), 0],
    ['events without index, time, or f that contain a stale read', events('nil'), 1],
    ['one EDN vector with comments', ['; "a {', `[${events('[1]').join('\n ')}]`, '; end'], 0],
    [
      'one EDN list of multiline events',
      [`(${events('[1]').join(' ').replaceAll(', ', ',\n  ')})`],
      0,
    ],
    ['tagged EDN events', events('[1]').map((line) => `#jepsen.history.Op${line}`), 0],
    ['one JSON array', [JSON.stringify(asJson)], 0],
    ['one multiline JSON array', [JSON.stringify(asJson, null, 2)], 0],
  ])('reads %s', async (_description, lines, expected) => {
    const { status, stdout, stderr } = await checkLines(lines, 'txn-list-append');
    expect(stderr).toBe('');
    expect(stdout).toMatch(expected === 0 ? /^VALID/ : /^INVALID[^]*G-single-realtime/);
    expect(status).toBe(expected);
  });

  it.each([
    [2, 1],
    [1, 0],
  ])(
    'checks a register without a key when a write of 1 is followed by a read of %i',
    async (read, expected) => {
      const { status, stdout } = await checkLines(
        [
          `{:process 0, :type :invoke, :f :write, :value 1}`,
          `{:process 0, :type :ok, :f :write, :value 1}`,
          `{:process 1, :type :invoke, :f :cas, :value [1 1]}`,
          `{:process 1, :type :ok, :f :cas, :value [1 1], :node #object[java.lang.Thread 0x7b "a"]}`,
          `{:process 0, :type :invoke, :f :read}`,
          `{:process 0, :type :ok, :f :read, :value ${read}}`,
        ],
        'lin-kv',
      );
      expect([status, stdout]).toEqual([expected, expect.stringMatching(/^(IN)?VALID/)]);
    },
  );

  it.each([
    [
      'an unterminated event',
      ['[{:type :invoke, :value []}', '{:type :ok'],
      /line 2: the event that starts on this line has no closing brace/,
    ],
    [
      'text between events',
      ['[{:type :invoke, :value []}', 'and', ']'],
      /line 2: expected a history event, found "and"/,
    ],
    [
      'a map that is not an event',
      ['[', '{:type :invoke, :value []}', '{:a 1}]'],
      /line 3: invalid history event/,
    ],
  ])('reports the line number of %s', async (_description, lines, text) => {
    const { status, stderr } = await checkLines(lines, 'txn-list-append');
    expect(stderr).toMatch(text);
    expect(status).toBe(254);
  });
});

describe('maelstate check on an invalid history', () => {
  it.each([
    ['broadcast', 'invalid JSON', [createEvent({}), 'nonsense'], /line 2: .*not valid JSON/],
    [
      'broadcast',
      'unrelated JSON',
      ['{"valid?": true}'],
      /invalid history event: the value must have req/,
    ],
    ['broadcast', 'a null event', ['null'], /invalid history event: the value must be object/],
    ['broadcast', 'an invalid type', [createEvent({ type: 'done' })], /line 1: .*: \/type must be/],
    [
      'broadcast',
      'an invalid event after blank lines',
      ['', '', '{}'],
      /line 3: invalid history event/,
    ],
    [
      'broadcast',
      'a read that returns a string',
      [createCompletion({ value: 'x' })],
      /invalid value in read completion.*must be array/,
    ],
    [
      'broadcast',
      'values nested too deeply',
      [deeplyNestedEvent],
      /line 1: .*must not be nested more than/,
    ],
    [
      'broadcast',
      'an unknown operation',
      [createEvent({ f: 'echo' })],
      /unknown operation "echo" for workload broadcast/,
    ],
    [
      'broadcast',
      'a completion without an invocation',
      [createCompletion({ value: [] })],
      /line 1: .*without invoking it/,
    ],
    [
      'broadcast',
      'decreasing indices',
      [createEvent({ index: 5 }), createEvent({ index: 4 })],
      /line 2: event 4 follows event 5/,
    ],
    [
      'g-set',
      'a read that returns a number',
      [createCompletion({ value: 3 })],
      /invalid value in read completion/,
    ],
    [
      'pn-counter',
      'an add of a string',
      [createEvent({ f: 'add', value: 'x' })],
      /invalid value in add invocation/,
    ],
    [
      'lin-kv',
      'a read without a key after a read with a key',
      [createEvent({ value: [1, null] }), createEvent({ index: 1, process: 1 })],
      /line 2: invalid value in read invocation/,
    ],
    [
      'kafka',
      'a non-numeric offset',
      [createCompletion({ f: 'send', value: [['send', '1', ['a', 1]]] })],
      /invalid value in send completion/,
    ],
    [
      'txn-rw-register',
      'a write without a value',
      [txn([['w', 1]])],
      /invalid value in txn invocation/,
    ],
    [
      'txn-list-append',
      'a write to a list',
      [txn([['w', 1, 2]])],
      /invalid value in txn invocation/,
    ],
    [
      'echo',
      'a reply without a payload',
      [createCompletion({ f: 'echo' })],
      /invalid value in echo completion.*must be object/,
    ],
  ])(
    'reports the file, line, and reason for a %s history with %s',
    async (workload, _description, lines, text) => {
      const { status, stdout, stderr } = await checkLines(lines, workload);
      expect(stderr).toMatch(text);
      expect(stderr).toMatch(/^\w+: lines\.ndjson, line \d: .*\n$/);
      expect([status, stdout]).toEqual([254, '']);
    },
  );

  it('reports a missing file and a directory without a history', async () => {
    mkdirSync(join(folder, 'a-folder'));
    expect((await run('check missing.ndjson')).stderr).toMatch(/missing.ndjson does not exist/);
    expect(await run('check a-folder')).toMatchObject({
      status: 254,
      stderr: expect.stringMatching(/No history file found in a-folder\. .* such as store\/latest/),
    });
  });
});

describe('maelstate check on a run directory', () => {
  it('uses the workload that was saved with the run', async () => {
    const bin = join(import.meta.dirname, '../../../bin/lin-kv');
    const test = [
      'test',
      '--simulate',
      '-w',
      'lin-kv',
      '--rate',
      '50',
      '--time-limit',
      '2',
      '--bin',
      bin,
    ];
    expect((await run(test)).status).toBe(0);
    for (const path of ['store/latest', 'store/latest/history.ndjson']) {
      expect((await run(`check ${path}`)).stdout).toMatch(
        /^VALID {2}lin-kv: store.*history.ndjson/,
      );
    }
    const { stderr } = await run('check store/latest --key-count 3');
    expect(stderr).toMatch(
      /lin-kv workload does not support --key-count\. Its options are: --checker-time-limit/,
    );
  });

  it('infers the workload from the path of a Maelstrom run directory', async () => {
    const path = join(folder, 'maelstrom/store/kafka/20261220T120000.000Z');
    mkdirSync(path, { recursive: true });
    const send = (fields: object) =>
      eventToEdn({ index: 0, time: 1, process: 0, f: 'send', ...fields });
    const value = [['send', '9', 1]];
    const lines = [
      send({ type: 'invoke', value }),
      send({ type: 'info', index: 1, value, error: 'net-timeout' }),
    ];
    writeFileSync(join(path, 'history.edn'), lines.join('\n'));
    symlinkSync('kafka/20261220T120000.000Z', join(folder, 'maelstrom/store/latest'));
    const { status, stdout } = await run('check maelstrom/store/latest');
    // The history counts as complete, because Maelstrom saves a history only after the test
    // finishes.
    expect(stdout).toMatch(/^INVALID {2}kafka: [^]*No send operation succeeded/);
    expect(status).toBe(1);
  });

  it.each([
    [':consistency-models (:read-committed)', 0],
    [':consistency-models [:strict-serializable]', 1],
    [':consistency-models (:read-committed) :availability :total', 1],
  ])("applies the options in Maelstrom's log: %s", async (args, expected) => {
    const path = join(folder, `store/txn-list-append/${args.length}`);
    mkdirSync(path, { recursive: true });
    writeFileSync(
      join(path, 'history.edn'),
      `{:type :invoke, :value [[:append 1 1]]} {:type :ok, :value [[:append 1 1]]}
       {:type :invoke, :value [[:r 1 nil]]} {:type :ok, :value [[:r 1 nil]]}
       {:type :invoke, :value [[:r 1 nil]]} {:type :fail, :value [[:r 1 nil]], :error [:abort ""]}`,
    );
    writeFileSync(join(path, 'jepsen.log'), `Running test:\n{:name "txn"\n ${args}}\n`);
    expect((await run(`check ${path}`)).status).toBe(expected);

    const copy = join(folder, `copy-${args.length}`);
    cpSync(path, copy, { recursive: true });
    expect((await run(`check ${copy} -w txn-list-append`)).status).toBe(expected);
    writeFileSync(
      join(copy, 'jepsen.log'),
      `Running test:\n{:workload :txn-list-append\n ${args}}\n`,
    );
    expect((await run(`check ${copy}`)).status).toBe(expected);
    expect((await run(`check ${copy}/history.edn`)).status).toBe(expected);
  });
});
