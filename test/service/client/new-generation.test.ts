import { expect, test } from '@jest/globals';
import { RpcError } from 'maelstate';
import { formatExpiry } from '../../../src/replication/raft/state/session-generations.ts';
import { ServiceClient } from '../../../src/service/client/service-client.ts';
import type { ClientTransport } from '../../../src/service/client/transports/client-transport.ts';

test('a client with no time for retries still switches to the current generation', async () => {
  const call: ClientTransport['call'] = async (_body, _msgId, _timeoutMs, _signal, suffix) => {
    if (suffix === '--generation-7') return { total: 1 };
    throw new RpcError('timeout', formatExpiry(0, { generation: 7, ageMs: 1000 }));
  };
  const transport = { call, engine: async () => 4, close: async () => {} };
  const client = new ServiceClient(transport, { totalTimeoutMs: 0 });
  expect(await client.ask({ type: 'add' })).toEqual({ total: 1 });
});
