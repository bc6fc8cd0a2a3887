import { join } from 'node:path';
import { describe, expect, it } from '@jest/globals';
import { simulate } from 'maelstate/testing';
import type { AnyStateMachine } from 'xstate';
import keptMessage from '../../support/charts/impure/kept-message.ts';
import lateAnswer from '../../support/charts/impure/late-answer.ts';
import nowAndThen from '../../support/charts/impure/now-and-then.ts';
import { createCliRunner } from '../../support/processes/cli-runner.ts';
import { isThorough, runs } from '../../support/runs.ts';

const cli = createCliRunner();
const charts = join(import.meta.dirname, '../../support/charts/impure');
const listSeeds = (count: number) => Array.from({ length: count }, (_, index) => index + 1);

/**
 * Simulates a test twice, asserts that both runs send the same messages, and returns whether the
 * test is valid.
 */
async function isValidInSimulation(
  node: AnyStateMachine,
  workload: string,
  seed: number,
): Promise<boolean> {
  const test = { node, workload, nodeCount: 3, timeLimit: 2, quietTime: 1, seed };
  const [first, second] = [await simulate(test), await simulate(test)];
  expect(first.messages.length).toBeGreaterThan(20);
  expect(JSON.stringify(second.messages)).toBe(JSON.stringify(first.messages));
  return first.valid === true;
}

/** Runs the same test with real processes and returns whether it is valid. */
async function isValidAsProcesses({ id }: AnyStateMachine, workload: string, seed: number) {
  const command = `test -w ${workload} --node-count 3 --time-limit 2 --rate 10 --seed ${seed}`;
  const quiet = workload === 'echo' ? [] : ['--quiet-time', '1'];
  const args = [...command.split(' '), ...quiet, '--bin', join(charts, `${id}.ts`)];
  const { stdout, stderr } = await cli.run(args, `${id}-${seed}`);
  const [, verdict] = /^(VALID|INVALID)\b/m.exec(stdout) ?? [];
  if (!verdict) throw new Error(`The output has no verdict:\n${stdout}${stderr}`);
  return verdict === 'VALID';
}

describe('nodes with impure code', () => {
  it.each([
    [keptMessage, 'g-set', false],
    [lateAnswer, 'echo', true],
  ] as const)(
    '$id gets the same verdict in simulation and as processes',
    async (node, workload, isValid) => {
      for (const seed of listSeeds(runs(1, 20))) {
        expect([seed, await isValidInSimulation(node, workload, seed)]).toEqual([seed, isValid]);
        expect([seed, await isValidAsProcesses(node, workload, seed)]).toEqual([seed, isValid]);
      }
    },
    600_000,
  );

  it('a node that uses randomness gets both verdicts, in simulation and as processes', async () => {
    const verdicts = new Set<boolean>();
    for (const seed of listSeeds(20))
      verdicts.add(await isValidInSimulation(nowAndThen, 'g-set', seed));
    expect(verdicts.size).toBe(2);
    // Processes are not seeded, so seeing both verdicts takes many slow runs.
    if (!isThorough) return;
    const processVerdicts = new Set<boolean>();
    for (const seed of listSeeds(20))
      processVerdicts.add(await isValidAsProcesses(nowAndThen, 'g-set', seed));
    expect(processVerdicts.size).toBe(2);
  }, 600_000);
});
