import { describe, expect, it } from '@jest/globals';
import { defineProtocol, Json, reply, request } from 'maelstate';
import { play, simulate, verify } from 'maelstate/testing';
import { emit, setup } from 'xstate';
import { selectDistinctWarnings } from '../../../src/harness/cluster/node-warnings.ts';
import { escapeLogMessage } from '../../../src/node/runtime/log-text.ts';
import { formatStderrMessage } from '../../../src/node/runtime/stderr-format.ts';

describe.each([7, undefined, { count: 1 }])('a log event whose text is %j', (text) => {
  const node: any = setup({
    schemas: defineProtocol({ echo: request({ echo: Json }, { echo: Json }) }),
  }).createMachine({
    id: 'echo',
    on: {
      echo: {
        actions: [
          ...['info', 'warning'].map((level) => emit({ type: 'log', text, level })),
          reply(({ event }: any) => ({ echo: event.body.echo })),
        ],
      },
    },
  } as never);

  it('does not stop a simulated node', async () => {
    const test = { node, workload: 'echo', nodeCount: 1 } as const;
    const { valid, logs } = await simulate({ ...test, timeLimit: 1, rate: 20, seed: 1 });
    expect([valid, logs[0]]).toEqual([true, { node: 'n0', text }]);
    expect((await verify({ ...test, operations: 1 })).complete).toBe(true);
    expect(play({ node, workload: 'echo', choices: 'start 1\nask n0 echo 1' })).toEqual([]);
  });

  it('is converted to a string for stderr and for the player', () => {
    expect(selectDistinctWarnings([text as never])).toEqual([`${text}`]);
    expect([formatStderrMessage(text), escapeLogMessage(text)]).toEqual([`${text}`, `${text}`]);
  });
});
