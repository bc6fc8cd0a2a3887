import { expect, it } from '@jest/globals';
import { defineNode, defineProtocol, message } from 'maelstate';
import { setup } from 'xstate';
import { SimulatedClock } from '../../../../src/harness/cluster/time/simulated-clock.ts';
import { NodeHost } from '../../../../src/node/runtime/host/node-host.ts';

const DAY_MS = 86_400_000;

it('a 60-day timer fires on time, and can be restarted after 30 days', () => {
  const clock = new SimulatedClock();
  const days: number[] = [];
  const machine = setup({ schemas: defineProtocol({ reset: message() }) }).createMachine({
    initial: 'waiting',
    states: {
      waiting: {
        after: { [60 * DAY_MS]: { actions: () => days.push(clock.now() / 1e6 / DAY_MS) } },
        on: { reset: { target: 'waiting', reenter: true } },
      },
    },
  });
  const host = new NodeHost(defineNode({ machine }).create({}), {
    clock,
    isRealTime: true,
    now: () => 0,
    soon() {},
    generateSeed: () => 1,
    send() {},
    log() {},
    onEnd() {},
  });
  const init = { type: 'init', msg_id: 1, node_id: 'n0', node_ids: ['n0', 'n1'] };
  host.receive({ src: 'c0', dest: 'n0', body: init });
  clock.advance(30 * DAY_MS);
  host.receive({ src: 'n1', dest: 'n0', body: { type: 'reset' } });
  clock.advance(70 * DAY_MS);
  expect(days).toEqual([90]);
});
