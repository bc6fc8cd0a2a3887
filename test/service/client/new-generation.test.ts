import { expect, test } from '@jest/globals';
import { unwrapReply } from '../../../src/node/api/rpc/unwrap-reply.ts';
import { formatExpiry } from '../../../src/replication/raft/state/sessions/session-generations.ts';
import { ServiceClient } from '../../../src/service/client/service-client.ts';
import type { ClientTransport } from '../../../src/service/client/transports/client-transport.ts';

test.each([
  ['details', { text: '', details: { expired_generation: 0, generation: 7, age_ms: 1000 } }],
  ['text of the last release', { text: formatExpiry(0, { generation: 7, ageMs: 1000 }) }],
])(
  'a client with no time for retries still switches to the generation in the %s',
  async (_, fields) => {
    const call: ClientTransport['call'] = async (_body, _msgId, _timeoutMs, _signal, suffix) => {
      if (suffix === '--generation-7') return { total: 1 };
      return unwrapReply({ type: 'error', code: 0, ...fields });
    };
    const transport = { call, engine: async () => 4, close: async () => {} };
    const client = new ServiceClient(transport, { totalTimeoutMs: 0 });
    expect(await client.ask({ type: 'add' })).toEqual({ total: 1 });
  },
);
