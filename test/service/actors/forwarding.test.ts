import { expect, test } from '@jest/globals';
import { createMachine } from 'xstate';
import { errorCodes, type ErrorName } from '../../../src/node/wire/error-codes.ts';
import { ActorRequestHandler } from '../../../src/service/actors/actor-request-handler.ts';
import type { ServiceSettings } from '../../../src/service/actors/owner-session.ts';

/** Returns the error code that a client gets if the owner responds to successive attempts with these errors. */
async function forward(...reasons: ErrorName[]): Promise<unknown> {
  const machine = createMachine({ id: 'order', on: { pay: { actions: () => {} } } });
  const settings = { name: 'order', machine, module: {} } as unknown as ServiceSettings;
  const handler = new ActorRequestHandler(settings, {
    log: () => {},
    now: () => 0,
    isPeer: () => false,
    shard: { index: 1, route: async () => ({}) },
    forward: async () => ({
      type: 'error',
      code: errorCodes[reasons.shift() as ErrorName],
      text: '',
    }),
  });
  handler.setOwner({ node: 'n1', token: 1 });
  return (await handler.handle('c1', { type: 'send', id: '1', event: { type: 'pay' } }))['code'];
}

test.each<[ErrorName, ErrorName]>([
  ['malformed-request', 'timeout'],
  ['not-supported', 'timeout'],
  ['key-does-not-exist', 'timeout'],
  ['abort', 'abort'],
  ['key-already-exists', 'key-already-exists'],
])(
  'if a forwarded command times out and its retry gets %s, the client gets %s',
  async (later, expected) => {
    expect(await forward(later)).toBe(errorCodes[later]);
    expect(await forward('timeout', 'temporarily-unavailable', later)).toBe(errorCodes[expected]);
  },
);
