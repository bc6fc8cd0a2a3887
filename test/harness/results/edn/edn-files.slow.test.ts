// The files in samples/ are results of the real Maelstrom.
import { execFileSync } from 'node:child_process';
import { readFileSync } from 'node:fs';
import { join } from 'node:path';
import { describe, expect, it } from '@jest/globals';
import type { Results } from '../../../../src/harness/checkers/checker.ts';
import { parseEdn } from '../../../../src/harness/history/edn.ts';
import type { HistoryEvent } from '../../../../src/harness/history/history.ts';
import { checkHistory } from '../../../../src/harness/results/check-history.ts';
import { formatEventAsEdn } from '../../../../src/harness/results/edn/history-edn.ts';
import { formatResultsAsEdn } from '../../../../src/harness/results/edn/results-edn.ts';
import { findEvents } from '../../../../src/harness/results/read-journal.ts';
import { completeOptions } from '../../../../src/harness/runner/test-options.ts';
import { findWorkload } from '../../../../src/harness/workloads/find-workload.ts';
import { parseExact } from '../../../../src/node/wire/json/exact-json.ts';
import { recordedTests } from '../../../support/histories/recorded.ts';
import { createCommandLine } from '../../../support/processes/command-line.ts';

const { folder, run } = createCommandLine();

const readSample = (name: string) =>
  readFileSync(join(import.meta.dirname, `samples/${name}.edn`), 'utf8');
const readLatest = (name: string) => readFileSync(join(folder, 'store/latest', name), 'utf8');

function simulate(node: string, workload: string, options = '') {
  const bin = join(import.meta.dirname, '../../../../bin', node);
  return run(
    `test --simulate --seed 1 -w ${workload} --bin ${bin} --node-count 3 --time-limit 3 --rate 30 ${options}`.trim(),
  );
}

/** Returns the path of every value in nested maps, in order, such as `net servers msg-count`. */
function listKeyPaths(value: unknown, path: string[] = []): string[] {
  const isMap = typeof value === 'object' && value?.constructor === Object;
  const entries = isMap ? Object.entries(value) : [];
  if (entries.length === 0) return [path.join(' ')];
  return entries.flatMap(([key, item]) => listKeyPaths(item, [...path, key]));
}

/** The keys under `:workload` that Maelstrom writes and we omit. */
const OMITTED_KEYS = {
  broadcast: [],
  echo: ['errors'],
  kafka: [
    'worst-realtime-lag time',
    'worst-realtime-lag process',
    'worst-realtime-lag key',
    'worst-realtime-lag lag',
    'error-types',
    'info-txn-causes',
  ],
  'lin-kv': [
    'results 0 linearizable configs',
    'results 0 linearizable final-paths',
    'results 0 timeline valid?',
  ],
  'txn-list-append': [],
};

describe('the EDN files of a run', () => {
  it.each(Object.entries(OMITTED_KEYS))(
    "%s: results.edn has Maelstrom's key paths in order, and history.edn equals history.ndjson",
    async (workload, omitted) => {
      expect(await simulate(workload, workload, '--concurrency 2n')).toMatchObject({ status: 0 });

      const omittedPaths = new Set(omitted.map((path) => `workload ${path}`));
      const expected = listKeyPaths(parseEdn(readSample(workload))).filter(
        (path) => !omittedPaths.has(path),
      );
      expect(listKeyPaths(parseEdn(readLatest('results.edn')))).toEqual(expected);

      const readLines = (name: string) => readLatest(name).trimEnd().split('\n');
      expect(readLines('history.edn').map(parseEdn)).toEqual(
        readLines('history.ndjson').map(parseExact),
      );
    },
  );

  it('lets a shell script find the verdict, the messages per operation, and the latencies', async () => {
    await simulate('simple-gossip', 'broadcast', '--nemesis partition --nemesis-interval 1');
    const { net, workload } = JSON.parse(readLatest('results.json'));
    const shell = (command: string) =>
      execFileSync('sh', ['-c', `< store/latest/results.edn ${command} | xargs`], {
        cwd: folder,
        encoding: 'utf8',
      });

    expect(shell('tail -n 1')).toBe(':valid? true}\n');
    const [, perOperation] = /^:msgs-per-op ([\d.]+)},$/m.exec(shell('sed -n 30p')) ?? [];
    expect(Number(perOperation)).toBeCloseTo(net.servers['msgs-per-op'], 5);
    const latencies = [0, 0.5, 0.95, 0.99, 1].map((q) => `${q} ${workload['stable-latencies'][q]}`);
    expect(shell('grep -A 4 :stable-latencies')).toContain(`{${latencies.join(', ')}},`);
  });

  it('quotes the history in :worst-stale, with the highest latency first', async () => {
    await simulate('simple-gossip', 'broadcast', '--latency 100');
    const { workload } = parseEdn(readLatest('results.edn')) as any;
    const history = readLatest('history.edn').trimEnd().split('\n').map(parseEdn) as any[];
    const worst: any[] = workload['worst-stale'];
    const latencies = worst.map((stale) => stale['stable-latency']);
    expect(worst).toHaveLength(8);
    expect(latencies[0]).toBe(workload['stable-latencies'][1]);
    expect(latencies).toEqual(latencies.toSorted((a, b) => b - a));
    for (const { element, known, 'last-absent': lastAbsent } of worst) {
      expect(known).toEqual({ ...history[known.index], f: 'add', value: element });
      expect(lastAbsent).toEqual({ ...history[lastAbsent.index], type: 'invoke', f: 'read' });
    }
  });

  it('counts messages that a partition dropped as sent but not received', async () => {
    await simulate('simple-gossip', 'broadcast', '--nemesis partition --nemesis-interval 1');
    const dropped = JSON.parse(readLatest('results.json')).nemesis.affected.partition;
    const { servers } = (parseEdn(readLatest('results.edn')) as any).net;
    expect(dropped).toBeGreaterThan(0);
    expect(servers['send-count'] - servers['recv-count']).toBe(dropped);
  });

  it('ends results.edn with a false verdict when the run is invalid', async () => {
    expect(await simulate('echo', 'broadcast')).toMatchObject({ status: 1 });
    expect(readLatest('results.edn')).toMatch(/\n :valid\? false}\n$/);
  });
});

describe('formatResultsAsEdn', () => {
  /** Formats the values of a sample again. */
  function reformat(workload: string, figures: object = {}): string {
    const sample = JSON.parse(
      JSON.stringify(parseEdn(readSample(workload).replaceAll(/\.0\b/g, ''))),
    );
    const { clients, servers } = sample.net;
    for (const counts of [clients, servers])
      counts['msgs-per-op'] = counts['msg-count'] / sample.stats.count;
    sample.availability['ok-fraction'] = sample.stats['ok-count'] / sample.stats.count;
    const results: Results = { ...sample, workload: { ...sample.workload, ...figures } };
    const received = { clients: clients['recv-count'], servers: servers['recv-count'] };
    const events: HistoryEvent[] = (sample.workload['worst-stale'] ?? []).flatMap((stale: any) => [
      { ...stale.known, f: 'broadcast' },
      stale['last-absent'],
    ]);
    return formatResultsAsEdn({
      workload,
      validity: true,
      results,
      received,
      findEvents: () => new Map(events.map((event) => [event.index, event])),
    });
  }

  it.each(['broadcast', 'txn-list-append'])(
    "reproduces Maelstrom's %s sample byte for byte",
    (workload) => expect(reformat(workload)).toBe(readSample(workload)),
  );

  it("uses Elle's names for anomalies, in Elle's order", () => {
    const types = [
      'G-nonadjacent-process',
      'G-single',
      'G-single-realtime',
      'G2-item',
      'undecided',
    ];
    const text = reformat('txn-list-append', { 'valid?': false, 'anomaly-types': types });
    expect((parseEdn(text) as any).workload['anomaly-types']).toEqual([
      'G-nonadjacent-item-process',
      'G-single-item',
      'G-single-item-realtime',
      'G2-item',
      'cycle-search-timeout',
    ]);
  });

  it('writes an unknown transaction verdict that has no anomaly types', () => {
    expect(reformat('txn-list-append', { 'valid?': 'unknown' })).toContain(':anomaly-types ()');
  });

  it.each(['echo', 'kafka'])(
    "reproduces Maelstrom's %s sample byte for byte up to :workload",
    (workload) => {
      const head = (text: string) => text.slice(0, text.indexOf('\n :workload'));
      expect(head(reformat(workload))).toBe(head(readSample(workload)));
    },
  );

  // Both layouts appear in Maelstrom's tutorial, and they differ by one character in width.
  it.each([
    [86, '{0 0, 0.5 86, 0.95 170, 0.99 193, 1 224},\n'],
    [100, ['{0 0', '0.5 100', '0.95 170', '0.99 193', '1 224},\n'].join(`,\n${' '.repeat(31)}`)],
  ])('breaks :stable-latencies where Maelstrom does when the median is %i', (median, expected) => {
    const latencies = { 0: 0, 0.5: median, 0.95: 170, 0.99: 193, 1: 224 };
    expect(reformat('broadcast', { 'stable-latencies': latencies })).toContain(
      `\n            :stable-latencies ${expected}`,
    );
  });

  const onePerVerdict = new Map(
    recordedTests.map((test) => [`${test.workload} ${test.recorded['valid?']}`, test]),
  );

  it.each([...onePerVerdict])(
    'writes the verdicts of a recorded history: %s',
    (_, { workload, file }) => {
      const { settings } = completeOptions({ workload });
      const results = checkHistory(file, findWorkload(workload), settings);
      const validity = results['valid?'];
      const text = formatResultsAsEdn({
        workload,
        validity,
        results,
        received: { clients: 0, servers: 0 },
        findEvents: (indices) => findEvents(file, indices),
      });
      expect(text.split('\n').at(-2)).toBe(
        ` :valid? ${validity === 'unknown' ? ':unknown' : validity}}`,
      );
      expect(parseEdn(text)).toMatchObject({ workload: { 'valid?': results.workload['valid?'] } });
    },
  );
});

describe('formatEventAsEdn', () => {
  it.each([
    [
      'txn-list-append',
      '"type":"ok","process":0,"f":"txn","value":[["append",9,1],["r",8,null]]',
      ':type :ok, :process 0, :f :txn, :value [[:append 9 1] [:r 8 nil]]',
    ],
    [
      'kafka',
      '"type":"ok","process":0,"f":"poll","value":[["poll",{"a":[[0,1]]}]]',
      ':type :ok, :process 0, :f :poll, :value [[:poll {"a" [[0 1]]}]]',
    ],
    [
      'kafka',
      '"type":"info","process":0,"f":"assign","value":["a"],"error":"net-timeout"',
      ':type :info, :process 0, :f :assign, :value ["a"], :error :net-timeout',
    ],
    [
      'echo',
      '"type":"ok","process":0,"f":"echo","value":{"echo":"a\\"\\n","msg_id":9007199254740993}',
      ':type :ok, :process 0, :f :echo, :value {:echo "a\\"\\n", :msg_id 9007199254740993}',
    ],
    [
      'lin-kv',
      '"type":"info","process":"nemesis","f":"start-partition","value":["isolated",{"n0":["n1"]}]',
      ':type :info, :process :nemesis, :f :start-partition, :value [:isolated {"n0" #{"n1"}}]',
    ],
    [
      undefined,
      '"type":"fail","process":0,"f":"take lock","value":"a","error":["abort","no"]',
      ':type :fail, :process 0, :f "take lock", :value "a", :error [:abort "no"]',
    ],
  ])('formats the %s event %s', (workload, json, edn) => {
    const event = parseExact(`{"index":1,"time":2,${json}}`) as HistoryEvent;
    expect(formatEventAsEdn(event, workload)).toBe(`{:index 1, :time 2, ${edn}}`);
  });
});
