import { expect, it } from '@jest/globals';
import { defineNode, defineProtocol, Json, reply, request } from 'maelstate';
import { setup } from 'xstate';
import { DEFAULT_BOUNDS } from '../../../src/harness/model-checker/bounds.ts';
import { verifyCluster } from '../../../src/harness/model-checker/verify.ts';
import { resolveTestWorkload } from '../../../src/harness/runner/test-options.ts';
import { QUICK } from './model-check-machine.ts';

it.each([true, false])('verify warns only if view.node uses instanceof: %s', async (usesClass) => {
  const load = (): any => {
    class Leader {
      name = 'leader';
    }
    const schemas = defineProtocol({ echo: request({ echo: Json }, { echo: Json }) });
    const machine = setup({ schemas }).createMachine({
      context: () => ({ role: new Leader() }),
      on: { echo: { actions: reply(({ event }: any) => ({ echo: event.body.echo })) as never } },
    });
    const node = ({ context: { role } }: any) => ({
      isLeader: usesClass ? role instanceof Leader : role.name === 'leader',
    });
    return { ...defineNode({ machine }).create({}), view: { node, invariant() {} }, another: load };
  };
  const workload = resolveTestWorkload({ workload: 'echo' });
  const bounds = { ...DEFAULT_BOUNDS, nodeCount: 1 };
  const { end, warnings } = await verifyCluster(load(), workload, bounds, QUICK);
  expect(end).toBe('complete');
  expect(warnings.join().includes('view.node depends on')).toBe(usesClass);
});
