import { expect, it, jest } from '@jest/globals';
import { defineNode, defineProtocol, Json, reply, request } from 'maelstate';
import { play } from 'maelstate/testing';
import { setup } from 'xstate';
import { convertFailureToScenario } from '../../../src/harness/fuzzer/to-scenario.ts';
import { completeOptions } from '../../../src/harness/runner/test-options.ts';

const schemas = defineProtocol({ generate: request({}, { id: Json }) });
const machine = setup({ schemas }).createMachine({
  on: { generate: { actions: reply(() => ({ id: 1 })) as never } },
});
const workload = 'unique-ids';
const options = completeOptions({ workload, nodeCount: 1, timeLimit: 1, rate: 20, seed: 1 });
const program = defineNode({ machine }).create({});

it('convertFailureToScenario keeps a failing scenario if no time is left to shrink it', async () => {
  const onTimeout = jest.fn();
  const steps =
    (await convertFailureToScenario(options, program, { shrinkSeconds: 0, onTimeout })) ?? [];
  expect(onTimeout).toHaveBeenCalledTimes(1);
  expect(steps.length).toBeGreaterThan(10);
  expect(play({ node: machine, workload, choices: steps.join('\n') })).toHaveLength(1);
  expect(await convertFailureToScenario(options, program)).toHaveLength(3);
});

it('convertFailureToScenario gives up if no time is left to replay the failure', async () => {
  expect(await convertFailureToScenario(options, program, { replaySeconds: 0 })).toBeUndefined();
});
