import { expect, it } from '@jest/globals';
import { readdirSync, readFileSync } from 'node:fs';
import { join } from 'node:path';
import { simulate } from 'maelstate/testing';
import { createCommandLine } from '../../support/processes/command-line.ts';
import { KeyRecorder } from './key-recorder.ts';

const { run, folder } = createCommandLine();
const root = join(import.meta.dirname, '../../..');

const FAULTS = 'partition,one-way,loss,duplicate,reorder,slow,pause,kill,clock,slow-disk,full-disk';

it('saved runs keep every known file and key', async () => {
  const keys = new KeyRecorder();
  const faults = `--nemesis ${FAULTS} --nemesis-interval 1`;
  for (const [node, options, status] of [
    // The run is too short for every fault to have an effect, so its verdict is unknown.
    ['g-set', `-w g-set --node-count 3 --disk keep --time-limit 5 ${faults}`, 2],
    // This node has no disk, so a restart loses values and the run is invalid.
    [
      'simple-gossip',
      '-w broadcast --node-count 1 --time-limit 10 --rate 20 --nemesis kill --nemesis-interval 1',
      1,
    ],
    [
      'broadcast',
      '-w broadcast --node-count 3 --time-limit 4 --nemesis partition,kill --no-heal',
      0,
    ],
  ] as const) {
    const bin = join(root, 'bin', node);
    const args = ['test', '--bin', bin, '--simulate', '--seed', '1', ...options.split(' ')];
    const { status: actual, stderr } = await run(args);
    expect({ status: actual, stderr }).toEqual({ status, stderr: expect.any(String) });
    const directory = join(folder, 'store/latest');
    for (const file of readdirSync(directory)) {
      keys.add(`file=${file}`);
      if (!file.endsWith('json')) continue;
      const text = readFileSync(join(directory, file), 'utf8').trim();
      for (const json of file.endsWith('.ndjson') ? text.split('\n') : [text]) {
        // Message bodies belong to the node, not to the file format.
        keys.record(
          file,
          JSON.parse(json, (key, value) => (key === 'body' ? null : value)),
        );
      }
    }
  }
  expect(keys.compareWithList('saved-runs')).toBeUndefined();
});

it('the results of each workload keep every known key', async () => {
  const keys = new KeyRecorder();
  const workloads = 'broadcast g-counter kafka lin-kv txn-list-append txn-rw-register unique-ids';
  for (const workload of workloads.split(' ')) {
    const node = (await import(join(root, 'machines', workload, `${workload}.ts`))).default;
    const { results } = await simulate({
      node,
      workload,
      nodeCount: 2,
      concurrency: '2n',
      timeLimit: 3,
    });
    keys.record(workload, JSON.parse(JSON.stringify(results.workload)));
  }
  expect(keys.compareWithList('workload-results')).toBeUndefined();
});
