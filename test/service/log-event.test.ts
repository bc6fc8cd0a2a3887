import { expect, test } from '@jest/globals';
import { defineProtocol, reply, request } from 'maelstate';
import { serve } from 'maelstate/service';
import { emit, setup } from 'xstate';
import { toNodeDefinition } from '../../src/node/api/define-node.ts';

test('a log event whose text is a number does not stop a service', async () => {
  const requests = { ping: request({}) };
  const machine = setup({ schemas: defineProtocol(requests) }).createMachine({
    id: 'pinger',
    on: { ping: { actions: [emit({ type: 'log', text: 7 }), reply()] } },
  } as never);
  const definition: any = Object.assign(toNodeDefinition(machine)!, {
    kind: 'raft',
    requests,
    status() {},
  });
  const lines: string[] = [];
  const service: any = await serve(definition, { log: (line) => void lines.push(line) });
  await service.ping().finally(() => service.close());
  expect(lines).toContain('pinger: 7');
});
