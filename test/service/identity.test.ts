import { afterAll, afterEach, beforeAll, describe, expect, test } from '@jest/globals';
import { request } from 'maelstate';
import { counter, defineReplicated } from 'maelstate/gossip';
import { defineService } from 'maelstate/raft';
import { serve } from 'maelstate/service';
import cart from '../support/actors/cart.ts';
import { describeOnNats, NatsServer } from '../support/nats/nats-server.ts';

const quiet = { log() {} };
const requests = { like: request() };
const engines = {
  Raft: (fields: object) =>
    defineService({
      ...fields,
      requests,
      initial: 0,
      apply: { like: (state) => ({ state: state + 1, reply: {} }) },
    }),
  gossip: (fields: object) =>
    defineReplicated({
      ...fields,
      requests,
      value: counter,
      answer: { like: () => ({ change: 1, reply: {} }) },
    }),
};

describe('MAELSTATE_SEED', () => {
  afterEach(() => void delete process.env['MAELSTATE_SEED']);

  test.each([
    ['a Raft service', engines.Raft({})],
    ['a gossip service', engines.gossip({})],
    ['durable actors', cart],
  ])('prevents the startup of %s', async (_, service) => {
    process.env['MAELSTATE_SEED'] = '1';
    await expect(serve(service, quiet)).rejects.toThrow('cannot start with MAELSTATE_SEED');
  });
});

describeOnNats('a service on NATS', () => {
  let server: NatsServer;
  beforeAll(async () => void (server = await NatsServer.start()));
  afterAll(() => server.stop());

  test.each(Object.entries(engines))('needs a name with %s', async (cluster, define) => {
    const options = { ...quiet, nats: server.url, nodes: ['n0'], cluster, inMemory: true };
    await expect(serve(define({}), options)).rejects.toThrow("use name: 'service'");
    await expect(serve({ likes: define({}) }, options)).rejects.toThrow('needs a name');
    const named = await serve(define({ name: 'service' }), options);
    expect(await named.like()).toEqual({});
    await named.close();
  });
});
