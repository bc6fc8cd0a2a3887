import { expect, test } from '@jest/globals';
import { Json, request } from 'maelstate';
import { connect } from 'maelstate/client';
import { defineService } from 'maelstate/raft';
import { serve } from 'maelstate/service';
import { findFreePort } from '../support/free-port.ts';
import { describeOnNats, NatsServer } from '../support/nats/nats-server.ts';

const tags = defineService({
  name: 'tags',
  requests: { list: request({}, { tags: Json }), count: request({}, { count: Json }) },
  initial: ['red'],
  isRead: () => true,
  apply: {
    list: (state) => ({ state, reply: { tags: new Set(state) as never } }),
    count: (state) => ({ state, reply: { count: state.length } }),
  },
});

describeOnNats('a reply that contains a Set', () => {
  test('fails its request on every transport, and the service keeps running', async () => {
    const [server, port] = [await NatsServer.start(), await findFreePort()];
    const served = await serve(tags, {
      nats: server.url,
      nodes: ['n0'],
      inMemory: true,
      port,
      log() {},
    });
    const remotes = [
      await connect(tags, { nats: server.url, totalTimeoutMs: 2000 }),
      await connect(tags, { address: `http://127.0.0.1:${port}`, totalTimeoutMs: 2000 }),
    ];
    try {
      for (const client of [served, ...remotes]) {
        await expect(client.list()).rejects.toThrow('contains a Set at /tags');
        expect(await client.count()).toEqual({ count: 1 });
      }
    } finally {
      for (const client of [...remotes, served]) await client.close();
      await server.stop();
    }
  });
});
