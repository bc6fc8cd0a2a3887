import { readFileSync } from 'node:fs';
import { join } from 'node:path';
import { expect, it } from '@jest/globals';
import { convertFailureToScenario } from '../../../src/harness/fuzzer/to-scenario.ts';
import { completeOptions } from '../../../src/harness/runner/test-options.ts';
import { createCommandLine } from '../../support/processes/command-line.ts';
import { createMachineProgram } from '../../support/simulated-test.ts';

const { folder, run } = createCommandLine();

const readLatest = (name: string) => readFileSync(join(folder, 'store/latest', name), 'utf8');
const getBin = (name: string) => join(import.meta.dirname, '../../../bin', name);

/** Returns the nodes that received a message in the latest run. */
function listRecipients(): string[] {
  const ids = readLatest('messages.ndjson').match(/(?<="dest":")[^c"][^"]*/g);
  return [...new Set(ids)].toSorted();
}

it.each(['broadcast', 'lin-kv'])(
  '%s passes with custom node names, partitions, and kills',
  async (workload) => {
    const { status, stdout } = await run(
      `test --simulate --seed 1 -w ${workload} --bin ${getBin(workload)} --nodes n1,west,db-2.eu ` +
        '--time-limit 5 --rate 30 --concurrency 2n --nemesis partition,kill --nemesis-interval 1 --disk keep',
    );
    expect(stdout).toMatch(/^VALID/);
    expect(stdout).not.toMatch(/\bn0\b|report {2}none/);
    expect(status).toBe(0);
    expect(listRecipients()).toEqual(['db-2.eu', 'n1', 'west']);
  },
);

it('rerun reuses the node names unless --node-count overrides them', async () => {
  await run(`test --simulate -w echo --bin ${getBin('echo')} --nodes n1,n2 --time-limit 1`);
  await run('rerun');
  expect(listRecipients()).toEqual(['n1', 'n2']);
  await run('rerun --node-count 2');
  expect(listRecipients()).toEqual(['n0', 'n1']);
});

it('a failure with custom node names converts to a scenario with the default names', async () => {
  const options = completeOptions({
    workload: 'broadcast',
    nodes: ['n1', 'west'],
    timeLimit: 1,
    quietTime: 1,
    seed: 1,
    operations: [{ time: 1e6, worker: 1, f: 'broadcast', value: 7 }],
    schedule: [{ kind: 'kill', from: 0.002, to: 0.5, nodes: ['west'] }],
  });
  expect(await convertFailureToScenario(options, createMachineProgram())).toEqual(
    expect.arrayContaining(['ask n1 broadcast 7', 'kill n1']),
  );
});
