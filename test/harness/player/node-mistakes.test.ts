import { expect, it } from '@jest/globals';
import { emit, setup } from 'xstate';
import { Playback } from '../../../src/harness/player/playback.ts';
import { predictFailure } from '../../../src/harness/player/predict-failure.ts';
import { createMachineTarget } from '../../../src/harness/stepper/machine-target.ts';
import { drainGenerator } from '../../../src/harness/stepper/turns.ts';
import { findWorkload } from '../../../src/harness/workloads/find-workload.ts';
import { defineNode, defineProtocol } from '../../../src/index.ts';

function createTarget(entry: unknown) {
  const machine = setup({ schemas: defineProtocol({}) }).createMachine({ entry: entry as never });
  return createMachineTarget(defineNode({ machine }).create({}), findWorkload('echo'));
}

it('the player shows a warning from startup once, in every frame', async () => {
  const frames = await new Playback(
    createTarget(emit({ type: 'log', level: 'warning', text: 'low on space' })),
  ).getFrames(['start 2', 'kill n0']);
  const expected = { warnings: [expect.stringContaining('low on space')] };
  expect(frames).toMatchObject([expected, expected]);
});

it('the player reports why nodes crash during startup', () => {
  const target = createTarget(() => JSON.parse(''));
  expect(drainGenerator(predictFailure(target, ['start 2']))?.text).toContain('SyntaxError');
});
